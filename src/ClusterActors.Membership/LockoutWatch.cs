using Akka.Event;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership;

namespace ClusterActors.Membership;

/// <summary>Applies the decisions of <see cref="Lockout"/> to a host's status and readiness. Used by one actor only.</summary>
/// <param name="gate">Has the status of the other nodes, and receives this node's.</param>
/// <param name="readiness">This node's readiness.</param>
/// <param name="hasJoinedBefore">Whether an earlier membership system of this node has held a lease. Otherwise the node is not ready anyway.</param>
internal sealed class LockoutWatch(LeadershipGate gate, Readiness readiness, bool hasJoinedBefore)
{
    private const string Part = "akkaPort";

    private static readonly Impairment Unready = new(
        "this node cannot join the Akka.Cluster in which other nodes run the rooms and actors; check that akkaPort is open between all nodes", IsLocal: true);

    /// <summary>Called on each tick, which is once a second while it counts.</summary>
    public void Check(MembershipState member, bool hasLease, ILoggingAdapter log)
    {
        if (gate.Newest is not { } newest || readiness.IsLeaving)
        {
            gate.Host = HostState.Unknown;
            return;
        }

        var now = gate.Now;
        var lockout = new Lockout(member, [.. newest.Servers.Values.Where(server => server.IsCurrent(now)).Select(server => server.Status)]);
        Report(hasJoinedBefore && lockout.IsUnready, log);
        gate.Host = lockout.IsLockedOut ? HostState.LockedOut
            : hasLease && readiness.Verdict.NotReady.IsEmpty ? HostState.Serving
            : HostState.Unknown;
    }

    /// <summary>Called when the membership system ends.</summary>
    public void Clear()
    {
        gate.Host = HostState.Unknown;
        readiness.Report(Part, null);
    }

    private void Report(bool isUnready, ILoggingAdapter log)
    {
        if (isUnready == readiness.Impairments.ContainsKey(Part))
            return;
        readiness.Report(Part, isUnready ? Unready : null);
        if (isUnready)
            log.Warning("/readyz fails: {Problem}", Unready.Reason);
    }
}
