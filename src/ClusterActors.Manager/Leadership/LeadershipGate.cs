using System.Collections.Immutable;
using System.Globalization;
using ClusterActors.Core;
using ClusterActors.Manager.Leadership.Registers;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Leadership;

/// <summary>
/// Lets any thread check, without blocking, whether this node may act as leader, whether a command may still run, and which
/// node is the leader. Check it in the step that writes a command or an allocation to the socket (A4).
/// </summary>
/// <remarks>
/// Thread-safe. Each call compares the newest immutable state with the clock, so a process that was paused sees that its
/// lease has expired.
/// </remarks>
/// <param name="clock">Counts through suspend, see <see cref="BootClock"/>.</param>
internal sealed class LeadershipGate(TimeProvider clock)
{
    private LeadershipSnapshot? _newest;
    private ImmutableSortedDictionary<string, Register>? _registers;
    private volatile HostState _host;

    /// <summary>The clock for all leadership decisions of this node.</summary>
    public TimeSpan Now => clock.GetElapsedTime(0);

    /// <summary>The newest state; null until the cluster port is open.</summary>
    public LeadershipSnapshot? Newest => Volatile.Read(ref _newest);

    /// <summary>The epoch at which this node may act now; null when it may not.</summary>
    public long? Epoch => Newest?.State is { } state && state.MayAct(Now) ? state.LeaderState!.Epoch : null;

    /// <summary>The random id by which other servers know this run; null until the cluster port is open.</summary>
    public string? Run => Newest?.State.Self.Run;

    /// <summary>The newest known leader; null if none is known.</summary>
    public KnownLeader? Leader => Newest?.State.Leader;

    /// <summary>The newest epoch that this worker accepted; 0 before the first.</summary>
    public long FenceEpoch => Newest?.State.Fencing?.Fence?.Epoch ?? 0;

    /// <summary>
    /// All registers by name; null unless this node is the leader and has read them. A value may not have reached the voters
    /// yet, so use it for planning and display only.
    /// </summary>
    public ImmutableSortedDictionary<string, Register>? Registers
    {
        get => Epoch is null ? null : Volatile.Read(ref _registers);
        set => Volatile.Write(ref _registers, value);
    }

    /// <summary>Why the leader has no <see cref="Registers"/> although a majority responds; null otherwise.</summary>
    public string? RegistersProblem
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>What this node's status reports about its rooms and actors.</summary>
    public HostState Host
    {
        get => _host;
        set => _host = value;
    }

    /// <summary>The newest load of this node; null unless it is a dedicated manager.</summary>
    public ManagerLoad? Load
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    public void Publish(LeadershipSnapshot newest) => Volatile.Write(ref _newest, newest);

    /// <summary>Whether this node may act now, at that epoch.</summary>
    public bool MayAct(long? epoch) => Epoch is { } held && held == epoch;

    /// <summary>
    /// Whether an accepted command may still run, which requires that no newer leader has claimed this worker. A command
    /// without an epoch comes from a CshBBrain manager and may run only while the fence has no epoch.
    /// </summary>
    public bool MayRun(CommandRequest request) => request is { Epoch: { } epoch, From: { } from, Run: { } run }
        ? Newest?.State.MayRun(new ManagerRun(from, run), epoch) == true
        : FenceEpoch == 0;
}

/// <summary>A snapshot of the leadership state for the other components of the node.</summary>
/// <param name="State">This node's state.</param>
/// <param name="Node">This node's id.</param>
/// <param name="Servers">The status that other servers reported, by cluster address.</param>
internal sealed record LeadershipSnapshot(LeadershipState State, string Node, ImmutableDictionary<string, KnownServer> Servers)
{
    /// <summary>The servers that are linked now, and that call themselves by another address than the one that was dialed.</summary>
    public IEnumerable<NameMismatch> Mismatches { get; init; } = [];

    /// <summary>Returns the node id for a cluster address, or the address if that server has not reported its id.</summary>
    public string NodeOf(string name) => name == State.Self.Node ? Node : Servers.GetValueOrDefault(name)?.Status.Node ?? name;

    /// <summary>Returns the ids of the other workers whose status still arrives. It can use a link on which their reports cannot.</summary>
    public ImmutableHashSet<string> RunningWorkers(TimeSpan now) =>
        [.. Servers.Values.Where(server => server.IsWorker && server.IsCurrent(now)).Select(server => server.Status.Node)];
}

/// <summary>A server that was dialed as <paramref name="Dialed"/>, and has sent <paramref name="Name"/> as its cluster address.</summary>
internal sealed record NameMismatch(string Dialed, string Name);

/// <summary>Explains why there is no leader, as far as this node knows.</summary>
internal static class NoLeader
{
    /// <summary>Returns a human-readable reason without a final period.</summary>
    public static string Why(LeadershipSnapshot newest, TimeSpan now)
    {
        var state = newest.State;
        if (state.Database is { } database)
            return database.WhyNoLeader(now);
        var voters = state.Voters;
        var reached = voters.Voters.Where(name => IsReached(newest, name)).ToArray();
        if (reached.Length < voters.Majority)
        {
            return Invariant($"{reached.Length} of {voters.Voters.Length} voters can be reached and {voters.Majority} are needed; ")
                + string.Join("; ", ExplainMissing(newest, [.. voters.Voters.Except(reached)]));
        }

        var outside = reached.Where(name => !IsAdmitted(newest, name)).Select(newest.NodeOf).ToArray();
        if (outside.Length == reached.Length && state.Voter is not { NeedsReadmission: true })
        {
            var absent = string.Join(", ", voters.Voters.Except(reached).Select(newest.NodeOf));
            return $"a new fleet elects its first leader when all voters have reached each other{(absent.Length > 0 ? $"; start {absent}" : "")}";
        }

        if (reached.Length - outside.Length < voters.Majority)
            return $"{string.Join(", ", outside)} may not vote: its ballot is new and not yet known to all other voters, or it was lost (use readmit)";
        if (state.CandidateState is { } candidacy)
            return Invariant($"{newest.Node} is a candidate at epoch {candidacy.Epoch}");
        if (state.Voter is { } voter && voter.SilentUntil > now)
            return Invariant($"the voters started recently and wait another {(voter.SilentUntil - now).TotalSeconds:0.#} s for earlier leases to expire");
        if (state.Voter is { LeaseHolder: { } holder } bound && bound.LeaseUntil > now)
            return Invariant($"the lease of {newest.NodeOf(holder.Node)} expires in {(bound.LeaseUntil - now).TotalSeconds:0.#} s");
        return "an election is due";
    }

    private static IEnumerable<string> ExplainMissing(LeadershipSnapshot newest, string[] missing)
    {
        // A server that calls itself another voter is that voter, so it does not stand for the missing one.
        var voters = newest.State.Voters;
        var renamed = newest.Mismatches.Where(each => missing.Contains(each.Dialed) && !voters.Voters.Contains(each.Name))
            .DistinctBy(each => each.Dialed).OrderBy(each => each.Dialed, StringComparer.Ordinal).ToList();
        foreach (var (dialed, name) in renamed)
        {
            yield return $"the server dialed as {dialed} calls itself {name}, so it does not vote "
                + "(if its host has changed, set its clustersHost to the old value)";
        }

        var lost = missing.Except(renamed.Select(each => each.Dialed)).Select(newest.NodeOf).ToList();
        var lacksMajority = voters.Voters.Length - lost.Count < voters.Majority;
        if (lost.Count > 0)
            yield return $"{string.Join(", ", lost)} cannot be reached{(lacksMajority ? " (if they are permanently lost, use force-authority)" : "")}";
    }

    private static bool IsReached(LeadershipSnapshot newest, string name) =>
        name == newest.State.Self.Node || newest.Servers.GetValueOrDefault(name) is { IsLinked: true };

    private static bool IsAdmitted(LeadershipSnapshot newest, string name) => name == newest.State.Self.Node
        ? newest.State.Voter?.Ballot.Admitted == true
        : newest.Servers.GetValueOrDefault(name)?.Status.Voter?.Admitted == true;

    private static string Invariant(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
