using Akka.Actor;
using ClusterActors.Replication.Failover;
using ClusterActors.Replication.Rules;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Replicas;

/// <summary>
/// Decides what happens to a replica whose primary has long been silent. A replica that the register no longer names is
/// deleted. Otherwise the origin is adopted, if that is configured. Not thread-safe.
/// </summary>
internal sealed class SilentReplica(ReplicaOptions plan, IActorRef self)
{
    /// <summary>How long the primary may be silent before a replica that the register does not name is deleted.</summary>
    public static readonly TimeSpan ForgottenAfter = TimeSpan.FromMinutes(10);

    private readonly RegisterClient _register = new(plan.Gateway, plan.Origin, self, plan.Fleet);
    private TimeSpan _askAt;

    /// <summary>Whether the replica fills its disk with entries that were removed, so that it is deleted sooner (rule B17).</summary>
    public bool IsInTheWay { get; set; }

    private TimeSpan DeleteAfter => IsInTheWay ? plan.Rules.Lease : ForgottenAfter;

    private TimeSpan AskAfter => plan.AdoptAfter is { } after && after < DeleteAfter ? after : DeleteAfter;

    /// <summary>Reads the register when a check is due.</summary>
    public void ReadRegisterIfDue(ReplicaState state, TimeSpan now)
    {
        if (now < _askAt || SilenceOf(state, now) < AskAfter)
            return;
        _askAt = now + (IsInTheWay ? plan.Rules.RegisterPollInterval : AskAfter);
        _register.Read();
    }

    /// <summary>Handles the register's reply. Returns the event for the replica's supervisor, or null.</summary>
    public object? Judge(object answer, ReplicaState state, LogIndex log, TimeSpan now)
    {
        if (_register.ParseReply(answer) is not RegisterAnswer.Found { Value: { Active: var active, Issued: var issued } register })
            return null;

        // A register without a primary may have been lost, and the replica may then be the last copy.
        if (active is null && !register.IsRetired)
            return null;

        // So may one that has forgotten the replica's primary, or its whole store.
        if (issued < state.Promised.Ownership || EarlierStore.IsLeftOut(register, new ReplicaId(plan.Node, state.Store), log))
            return null;
        var silence = SilenceOf(state, now);
        if (active is not null && active.Set.Has(new ReplicaId(plan.Node, state.Store)))
            return silence >= plan.AdoptAfter ? new ReplicaEvents.Orphaned(plan.Origin, active.Primary.Node) : null;
        return silence >= DeleteAfter ? new ReplicaEvents.Released(plan.Origin) : null;
    }

    private TimeSpan SilenceOf(ReplicaState state, TimeSpan now) => now - state.LeaseUntil + plan.Rules.Lease;
}
