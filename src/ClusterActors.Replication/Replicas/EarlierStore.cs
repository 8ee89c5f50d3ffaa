using Akka.Actor;
using Akka.Event;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Failover;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Stores;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Replicas;

/// <summary>
/// Protects the replica of a local store whose worker has founded a new one, because it and the voters had lost their disks (rule B19).
/// The replica refuses that primary. It takes the register back if the new store is young, and otherwise when an operator says so.
/// Not thread-safe.
/// </summary>
internal sealed class EarlierStore(ReplicaOptions options, OriginStatusTable origins, TimeProvider time, IActorRef self, ILoggingAdapter log)
{
    /// <summary>Why the replica refuses a primary. In a report, it marks the replica for the leader.</summary>
    public const string Refusal = "it has a replica of an earlier store of this name";

    private readonly RegisterClient _register = new(options.Gateway, options.Origin, self, fleet: null);
    private TimeSpan _readAt;
    private long? _foundedAt;
    private bool _isChosen;

    /// <summary>Whether a report is that of such a replica.</summary>
    public static bool IsReport(OriginView report) => report is { State: OriginState.Broken, Why: Refusal };

    /// <summary>Whether this worker reports such a replica of an origin.</summary>
    public static bool IsReported(OriginStatusTable origins, string origin) => origins.Current.Any(report => report.Origin == origin && IsReport(report));

    /// <summary>Whether a register is that of a store that was founded after a replica's last write.</summary>
    public static bool IsLeftOut(OriginRegister register, ReplicaId replica, LogIndex index) =>
        register.Active is { } active && !active.Set.Has(replica) && ReplicaRules.Predates(index, register.FoundedAt);

    /// <summary>Notes when a primary has founded its store.</summary>
    public void NoteFounding(long at) => _foundedAt = at;

    /// <summary>Makes the replica take the register back, however old the other store is.</summary>
    public void Choose() => (_isChosen, _readAt) = (true, TimeSpan.Zero);

    /// <summary>Whether to refuse a primary. One that has fenced the replica has taken it over, or was forced.</summary>
    public bool Refuses(ReplicaState state, LogIndex index, LogTerm term)
    {
        if (term.Ownership > Ownership.First && state.Promised == new LogTerm(term.Ownership, 0))
            Forget();
        return ReplicaRules.Predates(index, _foundedAt);
    }

    /// <summary>Reads the register while no primary is heard.</summary>
    public void ReadRegisterIfDue(ReplicaState state, LogIndex index, TimeSpan now)
    {
        if (now < _readAt || (now < state.LeaseUntil && !ReplicaRules.Predates(index, _foundedAt)))
            return;
        _readAt = now + options.Rules.Lease;
        _register.Read();
    }

    /// <summary>Handles the register's reply. Returns the event for the replica's supervisor, or null.</summary>
    public ReplicaEvents.Reclaimed? Judge(object answer, ReplicaState state, LogIndex index)
    {
        if (_register.ParseReply(answer) is not RegisterAnswer.Found { Value: var register } found)
            return null;
        var replica = new ReplicaId(options.Node, state.Store);
        if (!IsLeftOut(register, replica, index))
        {
            EndReport();
            var isDue = _isChosen && register.Active is { IsReclaimed: true } entry && entry.Primary.Node == options.Node;
            _isChosen = false;
            return isDue ? new ReplicaEvents.Reclaimed(options.Origin) : null;
        }

        _foundedAt = register.FoundedAt;
        var age = time.GetUtcNow().ToUnixTimeMilliseconds() - _foundedAt;
        if (_isChosen || (register.Active!.Number == Ownership.First && age < options.Rules.YieldFor.TotalMilliseconds))
            Reclaim(found, replica, state, _isChosen ? options.Node : register.Active!.Primary.Node);
        else
            Report();
        return null;
    }

    /// <summary>Removes this worker's report of the replica.</summary>
    public void EndReport()
    {
        if (IsReported(origins, options.Origin))
            origins.Remove(options.Origin);
    }

    private void Forget()
    {
        if (_foundedAt is not null)
            EndReport();
        _foundedAt = null;
    }

    // With the lowest version of a set, the other primary sets its store aside instead of deleting it.
    private void Reclaim(RegisterAnswer.Found found, ReplicaId replica, ReplicaState state, string successor)
    {
        log.Error(
            "The managers had lost the store of {Origin}, and a new one was created. The fleet returns to the replica on this worker. "
                + "The writes to the new store are set aside",
            options.Origin);
        var number = Math.Max(found.Value.Issued, state.Promised.Ownership) + 1;
        var entry = new Ownership(number, new ReplicaId(successor, Ownership.LostStore), new ReplicaSet(1, 1, [replica]));
        _register.Change(found.Revision, new OriginRegister(number, entry));
    }

    private void Report()
    {
        if (origins.Current.Any(report => report.Origin == options.Origin))
            return;
        log.Error(
            "{Directory} has data of {Origin} that the fleet does not serve, because the managers had lost that store and a new one was created. "
                + "It is kept. 'backup status' shows what you can do",
            options.Disk.Directory, options.Origin);
        origins.Publish(new OriginView(options.Origin, OriginState.Broken) { Why = Refusal });
    }
}
