using System.CommandLine;
using ClusterActors.Client;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Operator.Inventory;

/// <summary><c>decommission NODE [--undo] [--no-wait]</c> (action 78, or 87 for a worker that is gone), which action 75 follows.</summary>
internal static class DecommissionCommand
{
    public static Command Create(OperatorConsole console)
    {
        var node = CommandTarget.Create(ArgumentArity.ExactlyOne);
        var undo = new Option<bool>("--undo")
        {
            Description = "Use the worker again. It takes back its local store and its share of the partitions. A local store that was still "
                + "being copied moves anyway; run 'backup restore' then.",
        };
        var noWait = new Option<bool>("--no-wait") { Description = "Return as soon as the worker has started. Run the command again to follow it." };
        var command = new Command(
            "decommission",
            "Drain a worker and move all data off it. Exits with 0 when its disk may be deleted. The move continues after Ctrl-C or "
            + "a restart. If the worker is lost, the others adopt its local store, and 'status' stops reporting it.") { node, undo, noWait };
        return command.Runs(console, async call =>
        {
            var (name, json, on) = (call.Get(node)!, call.IsJson, !call.Get(undo));
            var code = on ? await StartAsync(call, name) : await call.SendAsync(name, new ServerCommand.Decommission(false));
            if (code != ExitCodes.Success || !on || call.Get(noWait))
                return code;
            try
            {
                return await FollowAsync(call.Client, console, name, json, call.Cancellation);
            }
            catch (OperationCanceledException) when (call.Cancellation.IsCancellationRequested)
            {
                return console.Fail($"Stopped waiting. The data keeps moving off {name}; keep its disk until this command has succeeded.");
            }
        });
    }

    private static async Task<int> StartAsync(OperatorCall call, string node)
    {
        var sent = call.Client.CommandAsync(node, new ServerCommand.Decommission(true), seq: null, call.Console.By, call.Cancellation);
        await ((Task)sent).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (sent.Exception?.InnerException is not RequestRefusedException { Code: FailureCode.Unreachable or FailureCode.UnknownNode }
            || !await IsLostAsync(call, node))
            return await call.PrintAsync(node, sent, ReplyJson.Of, outcome => CommandLines.Of(outcome));
        await call.Client.DismissAsync(node, call.Console.By, call.Cancellation);
        if (!call.IsJson)
            call.Console.WriteLine(CommandLines.Line(node, "is gone; decommission: started", 0));
        return ExitCodes.Success;
    }

    // Tells a lost worker from a mistyped name. The leader may not know a worker that the manager on the command line still lists.
    private static async Task<bool> IsLostAsync(OperatorCall call, string node)
    {
        await using var asked = call.Options.Client(call.Parsed, call.Console);
        var view = await asked.ViewAsync(call.Cancellation);
        var data = await call.Client.DataAsync(call.Cancellation);
        return data.Schema is null
            && (data.Dismissed.Contains(node) || DecommissionProgress.InCustody(data, node).Any()
                || FleetServers.Of(view, data).Any(server => server.Node == node && server.IsLost));
    }

    /// <summary>Prints each change of the progress. Retries while there is no leader.</summary>
    public static async Task<int> FollowAsync(ManagerClient client, OperatorConsole console, string node, bool json, CancellationToken cancellation)
    {
        var progress = new DecommissionProgress(node);
        string[] shown = [];
        while (true)
        {
            try
            {
                progress = progress.Update(await client.DataAsync(cancellation));
                if (progress.IsDone)
                    progress = progress with { IsVoter = (await client.ViewAsync(cancellation)).Voters.Any(voter => voter.Node == node) };
                string[] lines = json ? [progress.ToJson()] : [.. progress.Lines];
                foreach (var line in lines.Except(shown))
                    console.WriteLine(line);
                shown = lines;
                if (progress.IsUndone)
                    console.WriteError($"{node} is no longer being decommissioned. Keep its disk.");
                if (progress.IsDone || progress.IsUndone)
                    return progress.IsDone ? ExitCodes.Success : ExitCodes.Failed;
            }
            catch (FleetException failure) when (failure is not RequestRefusedException { Code: FailureCode.UnknownAction or FailureCode.NotAuthorized })
            {
                if (!shown.Contains(failure.Message))
                    console.WriteError($"{failure.Message} Retrying.");
                shown = [failure.Message];
            }

            await console.PauseAsync(console.WatchInterval, cancellation);
        }
    }
}

/// <summary>The progress of a decommission, derived from successive views.</summary>
/// <param name="Node">Node id of the worker.</param>
internal sealed record DecommissionProgress(string Node)
{
    /// <summary>The number of partitions whose primary or in-sync replica is still on the worker.</summary>
    public int Partitions { get; private init; }

    /// <summary>The same for local stores.</summary>
    public int LocalStores { get; private init; }

    /// <summary>Why some of them cannot move now.</summary>
    public IReadOnlyList<string> Waits { get; private init; } = [];

    /// <summary>Whether no store depends on the worker, and it takes no new data.</summary>
    public bool IsDone { get; private init; }

    /// <summary>Whether the worker takes data again.</summary>
    public bool IsUndone { get; private init; }

    /// <summary>Whether the worker also votes, so that its disk has more than data.</summary>
    public bool IsVoter { get; init; }

    public IEnumerable<string> Lines => Waits.Select(wait => $"waiting: {wait}").Prepend(Summary).Select(line => CommandLines.Line(Node, line, 0));

    private bool HasStarted { get; init; }

    private bool IsDismissed { get; init; }

    private string Summary => (IsDone, IsVoter) switch
    {
        (true, false) when IsDismissed => "holds no data, and the fleet no longer expects it.",
        (true, true) when IsDismissed => "holds no data, but it is a voter. Replace it at its address, or run 'voters remove'.",
        (true, false) => "holds no data. You can stop it and delete its disk.",
        (true, true) => "holds no data, but it is a voter. Run 'voters remove' before you delete its disk.",
        _ => $"{CommandLines.Counted(Partitions, "partition")} and {CommandLines.Counted(LocalStores, "local store")} left",
    };

    /// <summary>Returns a worker's own store if a custodian keeps it for that worker.</summary>
    public static IEnumerable<StoreView> InCustody(DataView data, string node) => data.LocalStores.Where(store => store.IsInCustody && store.Name == node);

    public DecommissionProgress Update(DataView data)
    {
        var isDismissed = data.Dismissed.Contains(Node);
        var left = data.Stores.Where(store => store.Holders.Contains(Node)).Union(isDismissed ? InCustody(data, Node) : []).ToList();
        var partitions = data.Partitions.Count(left.Contains);

        // The first views may be older than the command.
        var worker = data.Workers.FirstOrDefault(worker => worker.Node == Node);
        var takesData = worker is { IsLive: true, IsLeaving: false };
        var hasStarted = HasStarted || isDismissed || worker is { IsLeaving: true };
        return this with
        {
            Partitions = partitions,
            LocalStores = left.Count - partitions,
            Waits = [.. StoreNotes.Of(left.Where(store => store.Move is null), FleetData.NoteOf)],
            HasStarted = hasStarted,
            IsDismissed = isDismissed,
            IsUndone = hasStarted && takesData,
            IsDone = hasStarted && !takesData && left.Count == 0,
        };
    }

    public string ToJson() => JsonLines.Serialize(new { Node, Partitions, LocalStores, Waiting = Waits, Done = IsDone, Voter = IsVoter ? true : (bool?)null });
}
