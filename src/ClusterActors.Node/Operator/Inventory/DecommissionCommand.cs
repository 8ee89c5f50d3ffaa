using System.CommandLine;
using ClusterActors.Client;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Operator.Inventory;

/// <summary><c>decommission NODE [--undo] [--no-wait]</c> (action 78), which action 75 follows.</summary>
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
            + "a restart.") { node, undo, noWait };
        return command.Runs(console, async call =>
        {
            var (name, json, on) = (call.Get(node)!, call.IsJson, !call.Get(undo));
            var code = await call.SendAsync(name, new ServerCommand.Decommission(on));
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

    private string Summary => (IsDone, IsVoter) switch
    {
        (true, false) => "holds no data. You can stop it and delete its disk.",
        (true, true) => "holds no data, but it is a voter. Run 'voters remove' before you delete its disk.",
        _ => $"{CommandLines.Counted(Partitions, "partition")} and {CommandLines.Counted(LocalStores, "local store")} left",
    };

    public DecommissionProgress Update(DataView data)
    {
        var left = data.Stores.Where(store => store.Holders.Contains(Node)).ToList();
        var partitions = data.Partitions.Count(left.Contains);

        // The first views may be older than the command.
        var worker = data.Workers.FirstOrDefault(worker => worker.Node == Node);
        var takesData = worker is { IsLive: true, IsLeaving: false };
        var hasStarted = HasStarted || worker is { IsLeaving: true };
        return this with
        {
            Partitions = partitions,
            LocalStores = left.Count - partitions,
            Waits = [.. StoreNotes.Of(left.Where(store => store.Move is null), FleetData.NoteOf)],
            HasStarted = hasStarted,
            IsUndone = hasStarted && takesData,
            IsDone = hasStarted && !takesData && left.Count == 0,
        };
    }

    public string ToJson() => JsonLines.Serialize(new { Node, Partitions, LocalStores, Waiting = Waits, Done = IsDone, Voter = IsVoter ? true : (bool?)null });
}
