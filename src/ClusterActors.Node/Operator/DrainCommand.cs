using System.CommandLine;
using ClusterActors.Client;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Messages;
using Spectre.Console;

namespace ClusterActors.Node.Operator;

/// <summary><c>drain NODE [--wait [--timeout 60s] | --over 2m | --rate N]</c> and <c>undrain NODE</c> (actions 10 and 91).</summary>
internal static class DrainCommand
{
    public static Command CreateDrain(OperatorConsole console)
    {
        var node = CommandTarget.Create(ArgumentArity.ExactlyOne);
        var wait = new Option<bool>("--wait", "-w")
        {
            Description = "Wait until the worker has no clients and no outstanding leases. A timeout or Ctrl-C exits with 1, and the worker stays drained.",
        };
        var timeout = DurationOption.Create("--timeout", "Maximum time for --wait, such as 60s, 5m or 1h. Default: no limit.");
        var pace = new MoveOptions("the connected clients", hasDefault: false);
        var command = new Command(
            "drain",
            "Stop sending new clients to a worker. By default, hub clients are told to reconnect, and those of a handler stay.") { node, wait, timeout };
        pace.AddTo(command);
        command.Validators.Add(result =>
        {
            if (result.GetResult(timeout) is { Implicit: false } && !result.GetValue(wait))
                result.AddError("--timeout requires --wait.");
            if (pace.IsGiven(result) && result.GetValue(wait))
                result.AddError("--over and --rate already wait until the clients have moved. Omit --wait.");
        });
        return command.Runs(console, async call =>
        {
            var (name, json) = (call.Get(node)!, call.IsJson);
            if (pace.IsGiven(call.Parsed.CommandResult))
                return await MoveAsync(call.Client, console, name, pace.Read(call.Parsed), json, call.Cancellation);
            var code = await call.SendAsync(name, new ServerCommand.Drain(true));
            return code == ExitCodes.Success && call.Get(wait)
                ? await new DrainWatch(call.Client, console, name, json).RunAsync(call.Get(timeout), call.Cancellation)
                : code;
        }, withTimeout: false);
    }

    public static Command CreateUndrain(OperatorConsole console)
    {
        var node = CommandTarget.Create(ArgumentArity.ExactlyOne);
        var command = new Command("undrain", "Send new clients to a drained worker again.") { node };
        return command.Runs(console, call => call.SendAsync(call.Get(node)!, new ServerCommand.Drain(false)));
    }

    private static async Task<int> MoveAsync(
        ManagerClient client, OperatorConsole console, string node, MovePace pace, bool json, CancellationToken cancellation)
    {
        var undo = $"it stays drained (undo with 'clusteractors undrain {node}')";
        if (WorkerMoves.ExplainMissingCapacity(await client.ViewAsync(cancellation), node) is { } reason)
            return console.Fail($"{reason}. Nothing was changed.");
        var drained = await client.CommandAsync(node, new ServerCommand.Drain(true) { IsPaced = true }, by: console.By, cancellation: cancellation);
        console.WriteLine(json ? ReplyJson.Of(drained) : CommandLines.Of(drained));
        var moves = new WorkerMoves(client, console, WorkerMoves.Printer(console, json));
        try
        {
            var progress = await moves.EmptyAsync(node, drained.Clients ?? 0, pace, cancellation);
            console.WriteLine(json ? JsonLines.Of(node, progress) : CommandLines.Line(node, progress.Words, 0));
            if (progress.IsEmpty)
                return ExitCodes.Success;
            console.WriteError(
                progress.Ended is { } end ? $"{node} {end}." : $"{node} is not empty. Clients may be connecting to it without asking a manager; {undo}.");
        }
        catch (Exception failure) when (failure is OperationCanceledException or OutputClosedException)
        {
            await moves.StopAsync();
            console.WriteError($"Stopped moving the clients of {node}; {undo}.");
        }

        return ExitCodes.Failed;
    }
}

/// <summary>The progress of a drain, according to one view.</summary>
/// <param name="State">The worker's state, or null if the manager does not know the worker.</param>
/// <param name="Clients">Connected clients.</param>
/// <param name="Leases">Clients that were sent to the worker and may still connect.</param>
/// <param name="Undrained">Whether a report after the drain shows that the worker accepts clients.</param>
internal sealed record DrainProgress(ServerState? State, long Clients, long Leases, bool Undrained)
{
    /// <summary>Whether no client is left. The last report of a silent worker does not count.</summary>
    public bool IsEmpty => State == ServerState.Draining && Clients + Leases == 0;

    /// <summary>Why waiting is pointless although the worker is not empty, or null.</summary>
    public string? Ended => State == ServerState.Gone ? "left the fleet before it was empty"
        : Undrained ? "accepts clients again: it was undrained or restarted"
        : null;

    /// <summary>The progress as text that follows the worker's name.</summary>
    public string Words => State switch
    {
        null => "is not known to the manager",
        ServerState.Draining or ServerState.Up => $"{RemainingText} left",
        { } other => $"{RemainingText} left at its last report, now {other.ToString().ToLowerInvariant()}",
    };

    public string RemainingText => $"{CommandLines.Clients(Clients)} and {CommandLines.Counted(Leases, "outstanding lease")}";

    /// <summary>Reads the progress from a view. A report older than <paramref name="drainedFor"/> predates the drain.</summary>
    public static DrainProgress Of(ViewReply view, string node, TimeSpan drainedFor)
    {
        if (view.Nodes.FirstOrDefault(server => server.Node == node) is not { } found)
            return new DrainProgress(null, 0, 0, false);
        var undrained = found.State == ServerState.Up && found.LastReport < drainedFor.TotalMilliseconds;
        return new DrainProgress(found.State, found.Report.ClientCount, found.OutstandingLeases ?? 0, undrained);
    }
}

/// <summary>
/// Waits until a draining worker is empty. Updates the progress in place on a terminal, and otherwise prints a line per change.
/// Retries while the manager is unreachable.
/// </summary>
internal sealed class DrainWatch(ManagerClient client, OperatorConsole console, string node, bool json)
{
    private readonly long _start = console.Time.GetTimestamp();

    private TimeSpan Elapsed => console.Time.GetElapsedTime(_start);

    private string Undo => $"it stays drained (undo with 'clusteractors undrain {node}')";

    /// <summary>Waits up to <paramref name="limit"/>, or until Ctrl-C if that is null. Returns the exit code.</summary>
    public async Task<int> RunAsync(TimeSpan? limit, CancellationToken cancellation)
    {
        string? sentence;
        try
        {
            sentence = await console.FollowAsync(json, show => LoopAsync(show, limit, cancellation));
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            sentence = $"Stopped waiting for {node}; {Undo}.";
        }

        return sentence is null ? ExitCodes.Success : console.Fail(sentence);
    }

    /// <returns>Null if the worker is empty, otherwise why the wait ended.</returns>
    private async Task<string?> LoopAsync(Action<string> show, TimeSpan? limit, CancellationToken cancellation)
    {
        DrainProgress? last = null;
        string? shown = null;
        while (true)
        {
            var (progress, words) = await PollAsync(cancellation);
            last = progress ?? last;
            if (words != shown)
                Show(show, words, isProgress: progress is not null);
            shown = words;
            if (last is { IsEmpty: true })
                return null;
            if (last is { Ended: { } end })
                return $"{node} {end}.";
            if (limit is { } max && Elapsed >= max)
                return $"{node} has {last?.RemainingText ?? "an unknown number of clients"} left after {HumanUnits.Duration(max)}; {Undo}.";
            await console.PauseAsync(Pause(limit), cancellation);
        }
    }

    /// <returns>The progress, or null if no manager replied, and the text to show.</returns>
    private async Task<(DrainProgress? Progress, string Words)> PollAsync(CancellationToken cancellation)
    {
        try
        {
            var progress = DrainProgress.Of(await client.ViewAsync(cancellation), node, Elapsed);
            return (progress, json ? JsonLines.Of(node, progress) : CommandLines.Line(node, progress.Words, 0));
        }
        catch (FleetException failure)
        {
            return (null, failure.Message + " Retrying.");
        }
    }

    private void Show(Action<string> show, string words, bool isProgress)
    {
        // Keep standard output valid JSON.
        if (json && !isProgress)
            console.WriteError(words);
        else
            show(words);
    }

    private TimeSpan Pause(TimeSpan? limit) =>
        limit is { } max && max - Elapsed < console.WatchInterval ? max - Elapsed : console.WatchInterval;
}

/// <summary>Counts results per worker.</summary>
internal static class Tally
{
    /// <summary>Prints the total and one row per worker. <paramref name="what"/> is a plural noun.</summary>
    public static void Write(OperatorConsole console, string what, IEnumerable<string> workers)
    {
        var counts = workers.GroupBy(worker => worker, StringComparer.Ordinal).OrderBy(group => group.Key, StringComparer.Ordinal).ToList();
        var all = counts.Sum(group => group.Count());
        console.WriteLine($"{HumanUnits.Count(all)} {what} to {counts.Count} {(counts.Count == 1 ? "worker" : "workers")}");
        var table = new Table { Border = TableBorder.None, ShowHeaders = false }
            .AddColumn(new TableColumn("") { NoWrap = true, Padding = new Padding(0, 0, 2, 0) })
            .AddColumn(new TableColumn("") { NoWrap = true, Padding = new Padding(0, 0, 2, 0), Alignment = Justify.Right })
            .AddColumn(new TableColumn("") { NoWrap = true, Padding = new Padding(0), Alignment = Justify.Right });
        foreach (var group in counts)
            _ = table.AddRow(
                PlainText.Show(group.Key), PlainText.Show(HumanUnits.Count(group.Count())), PlainText.Show(HumanUnits.Percent(100.0 * group.Count() / all)));
        console.Out.Write(table);
    }
}
