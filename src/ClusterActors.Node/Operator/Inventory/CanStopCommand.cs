using System.CommandLine;
using ClusterActors.Client;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Operator.Inventory;

/// <summary><c>can-stop NODE</c>: checks whether the fleet can do without a node (actions 75 and 9).</summary>
internal static class CanStopCommand
{
    public static Command Create(OperatorConsole console)
    {
        var node = CommandTarget.Create(ArgumentArity.ExactlyOne, "Node id of a worker or a voter.");
        var command = new Command(
            "can-stop", "Check that a node can stop for good without costing the quorum or an acknowledged write. Exits with 0 only if it can.") { node };
        return command.Runs(console, async call =>
        {
            var verdict = await StopVerdict.ReadAsync(call.Client, call.Get(node)!, call.Cancellation);
            foreach (var line in call.IsJson ? [verdict.ToJson()] : verdict.Lines)
                console.WriteLine(line);
            return verdict.IsSafe ? ExitCodes.Success : ExitCodes.Failed;
        });
    }
}

/// <summary>Whether a node can stop.</summary>
/// <param name="Node">Its node id.</param>
/// <param name="Reasons">Why it cannot.</param>
/// <param name="Notes">Effects that cost neither the quorum nor a write.</param>
internal sealed record StopVerdict(string Node, IReadOnlyList<string> Reasons, IReadOnlyList<string> Notes)
{
    // The leader's view omits dedicated managers that do not vote, so their names look like mistyped ones.
    private const string Unknown =
        "the leader knows no worker or voter with this name; a manager (clustersRole 2) that neither votes nor leads can stop without this check";

    public bool IsSafe => Reasons.Count == 0;

    public IEnumerable<string> Lines => Reasons.Concat(Notes).Select(line => "  " + line).Prepend(IsSafe ? $"{Node} can stop." : $"{Node} cannot stop safely.");

    /// <exception cref="FleetException">The leader did not reply.</exception>
    public static async Task<StopVerdict> ReadAsync(ManagerClient client, string node, CancellationToken cancellation)
    {
        // The first request leaves the client connected to the leader, whose links to the voters decide the quorum.
        var data = await client.DataAsync(cancellation);
        return Of(node, await client.ViewAsync(cancellation), data);
    }

    /// <summary>Like <see cref="ReadAsync"/>, for a caller that polls: a missing reply is a reason not to stop.</summary>
    public static async Task<StopVerdict> AskAsync(ManagerClient client, string node, CancellationToken cancellation)
    {
        try
        {
            return await ReadAsync(client, node, cancellation);
        }
        catch (FleetException failure)
        {
            return new StopVerdict(node, [failure.Message.TrimEnd('.')], []);
        }
    }

    public static StopVerdict Of(string node, ViewReply view, DataView data)
    {
        if (!view.Voters.Any(voter => voter.Node == node) && !data.Workers.Any(worker => worker.Node == node))
            return new StopVerdict(node, [Unknown], []);
        var others = data.Workers.Where(worker => worker is { IsLive: true, IsLeaving: false } && worker.Node != node)
            .Select(worker => worker.Node)
            .ToHashSet();
        var risks = StoreNotes.Of(data.Stores.Where(store => store.Holders.Contains(node) && !store.IsSafeWith(others.Contains)), store => Risk(store, node));
        var paused = StoreNotes.Of(
            data.LocalStores.Where(store => store.IsServed && store.Primary == node),
            _ => $"this local store is not served while {node} is stopped; 'decommission {node}' moves it");
        return new StopVerdict(node, [.. Quorum(node, view.Voters), .. risks], [.. paused]);
    }

    public string ToJson() => JsonLines.Serialize(new { Node, Safe = IsSafe, Reasons, Notes });

    /// <summary>Returns why the voters cannot do without a node, or nothing.</summary>
    public static IEnumerable<string> Quorum(string node, IReadOnlyList<VoterView> voters)
    {
        var remaining = voters.Count(voter => voter.Node != node && voter is { Linked: true, Admitted: true, Silent: null or 0 });
        var majority = (voters.Count / 2) + 1;
        if (voters.Any(voter => voter.Node == node) && remaining < majority)
            yield return $"quorum: {remaining} of {voters.Count} voters would remain, but a leader needs {majority}";
    }

    private static string Risk(StoreView store, string node) => store switch
    {
        _ when store.Primary != node => $"the primary {store.Primary} is gone, leaving or not ready, and the replica on {node} is needed",
        _ when !store.Holders.Skip(1).Any() => $"{node} has the only copy",
        { Needed: 0 } => $"only {node} is sure to have every acknowledged write (acks = local)",
        _ => "too few in-sync replicas are on workers that stay",
    };
}
