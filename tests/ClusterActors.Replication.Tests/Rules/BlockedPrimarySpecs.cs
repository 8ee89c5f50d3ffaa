using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Rules;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Tests.Rules;

/// <summary>A primary that has sent an append and reads no reply for 20 seconds.</summary>
public class BlockedPrimarySpecs
{
    private static readonly BackupRules Rules = new() { Lease = TimeSpan.FromSeconds(5), Replicas = 1, Acks = AckLevel.One, Degrades = true };
    private static readonly ReplicaSet Set = new(1, 1, [new ReplicaId("worker-2", "copy")]);
    private static readonly LogPoint Last = new(new LogTerm(1, 1), 1);

    private PrimaryState _state;
    private TimeSpan _now = TimeSpan.FromHours(1);

    public BlockedPrimarySpecs()
    {
        var log = new LogIndex { Base = default, Terms = [Last], Last = Last, Durable = 1 };
        _state = PrimaryRules.Start(Rules, "worker-1", new StoreMetadata("own", Last.Term, 1, Set, null), log, _now).State;
        Step(new PrimaryInput.WorkersKnown(["worker-2"], IsSettled: true));
        Step(new PrimaryInput.Linked("worker-2"));
        Step(new PrimaryInput.Answered("worker-2", new ReplicaAnswer(Last.Term, "copy", _now, ReplicaVerdict.Accepted, Through: 1)));
        _state = _state.With(Streaming.Sent(_state.Streams["worker-2"], Last, 0, _now));
    }

    [Fact]
    public void A_primary_that_was_blocked_itself_keeps_its_replica()
    {
        _now += TimeSpan.FromSeconds(20);

        ReviewReplicas();

        Assert.Null(_state.Next);
        Assert.Equal("worker-2", Assert.Single(_state.Wanted));
    }

    [Fact]
    public void A_running_primary_drops_a_silent_replica()
    {
        for (var second = 0; second < 20; second++)
        {
            _now += TimeSpan.FromSeconds(1);
            Step(PrimaryInput.Tick.Instance);
        }

        ReviewReplicas();

        Assert.Empty(_state.Next!.Replicas);
    }

    private void ReviewReplicas()
    {
        Step(new PrimaryInput.WorkersKnown(["worker-2"], IsSettled: true));
        var register = new OriginRegister(1, new Ownership(1, _state.Self, Set));
        Step(new PrimaryInput.RegisterAnswered(new RegisterAnswer.Found(1, register)));
    }

    private void Step(PrimaryInput input) => _state = PrimaryRules.Step(_state, input, _now).State;
}
