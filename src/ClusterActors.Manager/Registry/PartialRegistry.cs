using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Database;
using ClusterActors.Protocol.Messages;
using static ClusterActors.Manager.Registry.ManagerQueries;

namespace ClusterActors.Manager.Registry;

/// <summary>Makes up for a registry that lacks nodes, because those of a large fleet on PostgreSQL report to few managers (D11).</summary>
internal static class PartialRegistry
{
    // The leader's view must fit into one message on the link to it.
    private const int MaxRelayedNodes = 128;

    /// <summary>Whether a view of the fleet should come from the leader.</summary>
    public static bool NeedsLeader(LeadershipGate gate) =>
        gate.Newest?.State is { Database.View: { Heartbeats.Count: < MaxRelayedNodes } view, Leader: { } leader } state
        && LinkChoice.IsPartial(view)
        && leader.Node != state.Self.Node
        && state.HasLiveLeader(gate.Now)
        && state.Database.Standing.CutOff is null;

    /// <summary>Returns a manager's view with the servers and events of the leader's reply, or unchanged if that is a failure.</summary>
    public static FleetView Complete(FleetView own, Reply reply) => ViewReply.TryRead(reply, out var view, out _)
        ? own with { Servers = [.. view!.Nodes], Events = [.. view.Events] }
        : own;

    /// <summary>Whether this node has just become the leader, and a worker that still writes to the database has not reported to it yet.</summary>
    /// <remarks>The writers include those that have just left, so this also holds for a fleet that was larger a moment ago.</remarks>
    public static bool AwaitsReports(ManagerState state, LeadershipGate gate)
    {
        if (gate.Newest is not { State: { Database: { View: { } view } database, LeaderState: { } leader, Settings: var settings } } newest
            || database.Standing.Writers.Count <= LinkChoice.OldestManagers
            || gate.Now - leader.WonAt >= settings.Lease)
            return false;
        var reporting = state.Registry.Servers.Where(server => server.Presence == Presence.Linked).Select(server => server.Report.Run);
        var withoutWorker = newest.Servers.Values.Where(server => !server.IsWorker).Select(server => server.Status.Run);
        return view.Heartbeats.Keys
            .Where(run => database.Standing.Writers.TryGetValue(run, out var wroteAt) && gate.Now - wroteAt < settings.Validity)
            .Except(reporting.Concat(withoutWorker))
            .Any();
    }
}
