using System.Collections.Immutable;
using ClusterActors.Manager.Leadership;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Registry;

/// <summary>The recent fleet events that this manager saw (PROTOCOL.md section 4.3). They are for display only.</summary>
internal sealed record FleetEvents
{
    public const int MaxEvents = 200;

    public static readonly FleetEvents Empty = new();

    private ImmutableList<FleetEvent> Events { get; init; } = [];

    /// <summary>Adds the events among the notices with a wall-clock time, and drops the oldest beyond the limit.</summary>
    public FleetEvents Add(ImmutableList<ManagerNotice> notices, DateTimeOffset at)
    {
        var events = Events;
        foreach (var notice in notices)
        {
            if (EventOf(notice, at.ToUnixTimeMilliseconds()) is not { } happened)
                continue;
            events = events.Count < MaxEvents ? events.Add(happened) : events.RemoveAt(0).Add(happened);
        }

        return ReferenceEquals(events, Events) ? this : this with { Events = events };
    }

    /// <summary>Returns the last <paramref name="count"/> events, oldest first.</summary>
    public ImmutableArray<FleetEvent> Newest(int count) => [.. Events.Skip(Math.Max(0, Events.Count - count))];

    private static FleetEvent? EventOf(ManagerNotice notice, long time) => notice switch
    {
        ManagerNotice.StateChanged { From: null } added =>
            new FleetEvent(time, FleetEventKind.Came, added.Node, $"{added.Node} reports to this manager: {added.Reason}"),
        ManagerNotice.StateChanged changed => new FleetEvent(time, KindOf(changed.State), changed.Node, Sentence(changed)),
        ManagerNotice.InstanceLost lost => new FleetEvent(time, FleetEventKind.Gone, lost.Node, $"{lost.Node} is gone without a shutdown: {lost.Cause}"),
        ManagerNotice.EventOccurred happened => new FleetEvent(time, happened.Kind, happened.Node, happened.Text) { By = happened.By },
        _ => null,
    };

    private static FleetEventKind KindOf(ServerState state) => state switch
    {
        ServerState.Up => FleetEventKind.Up,
        ServerState.Late => FleetEventKind.Late,
        ServerState.Unreachable => FleetEventKind.Unreachable,
        ServerState.Draining => FleetEventKind.Draining,
        ServerState.Gone => FleetEventKind.Gone,
        _ => throw new ArgumentOutOfRangeException(nameof(state), state, "There is no such state."),
    };

    private static string Sentence(ManagerNotice.StateChanged changed) => changed.State switch
    {
        ServerState.Up when changed.From == ServerState.Draining => $"{changed.Node} accepts clients",
        ServerState.Up => $"{changed.Node} is up again: {changed.Reason}",
        ServerState.Unreachable or ServerState.Gone => $"{changed.Node} is {changed.State.ToString().ToLowerInvariant()}: {changed.Cause}",
        _ => $"{changed.Node} is {changed.Reason}",
    };
}

/// <summary>Derives fleet events from reports: commands, and state changes of stores.</summary>
internal static class ReportedEvents
{
    /// <summary>Records the events between two reports of a server. <paramref name="before"/> is null for a new server.</summary>
    public static ManagerState Note(ManagerState state, string node, ServerReport? before, ServerReport report)
    {
        // A worker may report only its own commands and refusals.
        foreach (var reported in report.Events)
        {
            if (reported.Kind is FleetEventKind.Command or FleetEventKind.Refused)
                state = state.Note(new ManagerNotice.EventOccurred(reported.Kind, node, reported.Text) { By = reported.By });
        }

        // A first report is not a change.
        if (before is null || ReferenceEquals(before.Origins, report.Origins))
            return state;
        foreach (var data in report.Origins)
        {
            if (Change(node, before.Origins.FirstOrDefault(known => known.Origin == data.Origin), data) is { } changed)
                state = state.Note(changed);
        }

        return state;
    }

    private static ManagerNotice.EventOccurred? Change(string node, OriginView? before, OriginView data)
    {
        var origin = Wording.Name(data.Origin);
        return (before?.State, data.State) switch
        {
            var (old, now) when old == now => null,
            (OriginState.Serving, OriginState.Degraded) =>
                new(FleetEventKind.Degraded, node, $"The data of {origin} has fewer replicas than configured{ReasonSuffix(data)}"),
            (OriginState.Degraded, OriginState.Serving) => new(FleetEventKind.Serving, node, $"The data of {origin} has all its replicas"),
            (_, OriginState.Broken) => new(FleetEventKind.Broken, node, $"The data of {origin} is damaged and not served{ReasonSuffix(data)}"),
            (OriginState.Elsewhere, OriginState.Serving or OriginState.Degraded) => new(FleetEventKind.Adopted, node, $"{node} serves its own data again"),
            (_, OriginState.Serving or OriginState.Degraded) when data.Origin != node =>
                new(FleetEventKind.Adopted, node, $"{node} serves the data of {origin} now"),
            _ => null,
        };
    }

    private static string ReasonSuffix(OriginView data) => data.Why is { } why ? $": {Wording.WithoutControls(why)}" : "";
}

/// <summary>The most recent leader. <paramref name="IsCurrent"/> is whether it was still the leader at the last check.</summary>
internal sealed record SeenLeader(string Node, long Epoch, bool IsCurrent)
{
    /// <summary>Records an event if the leader has changed or is lost.</summary>
    public static ManagerState Observe(ManagerState state, LeadershipGate gate)
    {
        if (gate.Newest is not { } newest)
            return state;
        var (now, known) = (gate.Now, state.Leader);
        if (newest.State.HasLiveLeader(now))
        {
            var leader = newest.State.Leader!;
            if (known is { IsCurrent: true } && known.Epoch == leader.Epoch)
                return state;
            var seen = new SeenLeader(newest.NodeOf(leader.Node), leader.Epoch, IsCurrent: true);
            var after = known is null || known.Node == seen.Node ? "" : $", after {known.Node}";
            return (state with { Leader = seen }).Note(new ManagerNotice.EventOccurred(
                FleetEventKind.Authority, seen.Node, FormattableString.Invariant($"{seen.Node} is the leader at epoch {seen.Epoch}{after}")));
        }

        return known is not { IsCurrent: true }
            ? state
            : (state with { Leader = known with { IsCurrent = false } }).Note(new ManagerNotice.EventOccurred(
                FleetEventKind.NoAuthority, known.Node, $"There is no leader: {NoLeader.Why(newest, now)}"));
    }
}
