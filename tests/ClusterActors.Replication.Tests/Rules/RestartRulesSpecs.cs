using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Rules;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Tests.Rules;

/// <summary>Worker <c>p</c> starts with a store whose log ends at record 9, and which has replicas at <c>a</c> and <c>b</c>.</summary>
public class RestartRulesSpecs
{
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Now = TimeSpan.FromHours(1);
    private static readonly LogTerm Term = new(3, 100);
    private static readonly ReplicaId Own = new("p", "own");

    [Fact]
    public void A_primary_resumes_with_its_number_once_all_replicas_have_nothing_newer()
    {
        var step = Reply(Start(Set(1, "a", "b")), "a", 9);
        Assert.Empty(step.Effects);

        Assert.Equal(FailoverEffect.Resume.Instance, Assert.Single(Reply(step, "b", 7).Effects));
    }

    [Fact]
    public void Records_that_only_a_replica_has_are_fetched_before_the_primary_resumes()
    {
        var step = Reply(Reply(Start(Set(1, "a", "b")), "a", 9), "b", 12);
        Assert.Equal(new FailoverEffect.Extend(Replica("b"), new LogPoint(Term, 9)), Assert.Single(step.Effects));

        Assert.Equal(FailoverEffect.Resume.Instance, Assert.Single(FailoverRules.Step(step.State, FailoverInput.Fetched.Instance, Now).Effects));
    }

    [Theory]
    [InlineData(1, new[] { "a", "b" }, true)] // two of three disks agree
    [InlineData(1, new[] { "b" }, false)] // the only other disk may be newer
    [InlineData(0, new[] { "b" }, true)] // no replica had to confirm a write
    public void After_a_lease_an_absent_replica_is_awaited_only_if_it_is_the_only_witness(int needed, string[] replicas, bool resumes)
    {
        var step = Start(Set(needed, replicas));
        step = replicas.Contains("a") ? Reply(step, "a", 9) : step;

        Assert.Equal(resumes, FailoverRules.Step(step.State, FailoverInput.Tick.Instance, Now + Lease).Effects.Contains(FailoverEffect.Resume.Instance));
    }

    [Fact]
    public void A_replica_that_has_lost_its_disk_is_not_awaited() => Assert.Equal(
        FailoverEffect.Resume.Instance, Assert.Single(FailoverRules.Step(Start(Set(1, "a")).State, new FailoverInput.Replied("a", null), Now).Effects));

    [Fact]
    public void A_store_that_lacks_committed_records_is_replaced_under_a_new_number_and_keeps_its_id()
    {
        var register = new OriginRegister(3, new Ownership(3, Own, Set(1, "a")));
        var step = Answer(Reply(Start(Set(1, "a")), "a", 12, committed: 11), register);
        Assert.Equal(new FailoverEffect.Change(7, register.Issue()), Assert.Single(step.Effects));

        step = FailoverRules.Step(Answer(step, register.Issue()).State, new FailoverInput.Replied("a", new Witness(Replica("a"), new LogTerm(4, 0), new LogPoint(Term, 12), 11)), Now);
        Assert.Equal(new FailoverEffect.Fetch(Replica("a")), Assert.Single(step.Effects));

        Assert.Equal(
            new FailoverEffect.BecomePrimary(4, FailoverSource.Fetched, MayLackWrites: false) { KeepsId = true },
            Assert.Single(FailoverRules.Step(step.State, FailoverInput.Fetched.Instance, Now).Effects));
    }

    [Fact]
    public void An_only_copy_that_the_register_proves_too_old_needs_force()
    {
        var register = new OriginRegister(3, new Ownership(3, Own, ReplicaSet.WithoutReplicas(5)));

        var step = Answer(Start(Set(1, "a"), register), register);

        Assert.Contains("older than it was", Assert.IsType<FailoverEffect.GiveUp>(Assert.Single(step.Effects)).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Without_a_leader_a_primary_resumes_when_every_replica_vouches_for_it()
    {
        var started = FailoverRules.Start(State(Set(1, "a")), Now);

        var step = FailoverRules.Step(started.State, new FailoverInput.RegisterAnswered(new RegisterAnswer.Unavailable("no leader")), Now + Lease);

        Assert.Equal(FailoverEffect.Resume.Instance, Assert.Single(Reply(step, "a", 9).Effects));
    }

    [Fact]
    public void Without_a_leader_a_primary_waits_a_moment_for_one_and_then_for_every_replica()
    {
        var started = FailoverRules.Start(State(Set(1, "a", "b")), Now).State;
        var noLeader = new FailoverInput.RegisterAnswered(new RegisterAnswer.Unavailable("no leader"));
        Assert.Empty(FailoverRules.Step(started, noLeader, Now).Effects);

        var step = Reply(FailoverRules.Step(started, noLeader, Now + Lease), "a", 9);

        Assert.DoesNotContain(FailoverEffect.Resume.Instance, FailoverRules.Step(step.State, FailoverInput.Tick.Instance, Now + (Lease * 9)).Effects);
    }

    [Fact]
    public void A_primary_does_not_resume_if_a_replica_has_records_of_a_later_term()
    {
        var later = new Witness(Replica("a"), Term, new LogPoint(new LogTerm(3, 200), 9), Committed: 0);

        var step = FailoverRules.Step(Start(Set(1, "a")).State, new FailoverInput.Replied("a", later), Now);

        Assert.Equal((FailoverPhase.Reading, false), (step.State.Phase, step.State.MayResume));
    }

    [Fact]
    public void A_former_primary_does_not_resume_under_an_empty_register_if_a_replica_knows_a_successor()
    {
        var successor = new LogTerm(4, 200);
        var step = FailoverRules.Step(
            Start(Set(1, "a"), OriginRegister.Empty).State, new FailoverInput.Replied("a", new Witness(new ReplicaId("a", "promoted"), successor, new LogPoint(successor, 20), 20)), Now);

        step = Answer(step, OriginRegister.Empty);

        Assert.Equal((FailoverPhase.Reading, 3), (step.State.Phase, step.State.ForgottenAfter));
        Assert.Empty(step.Effects);
    }

    [Fact]
    public void A_replica_that_rejected_writes_is_probed_again_and_counts_once_it_accepts()
    {
        var rules = State(Set(1, "a")).Rules;
        var log = new LogIndex { Base = default, Terms = [new LogPoint(Term, 1)], Last = new LogPoint(Term, 9), Durable = 9 };
        var stream = Streaming.Rejected(Streaming.Linked(new ReplicaStream("a"), log), log, Now, Now, rules);
        Assert.NotNull(stream.UnreachableFor(Now, rules));

        Assert.Equal(StreamStep.Nothing, Streaming.Next(stream, log, rules, Now + rules.HeartbeatInterval));
        Assert.Null(Streaming.Acknowledged(stream, "store-a", 9, Now + rules.HeartbeatInterval).UnreachableFor(Now + Lease, rules));
    }

    private static ReplicaId Replica(string node) => new(node, $"store-{node}");

    private static ReplicaSet Set(int needed, params string[] nodes) => new(1, needed, [.. nodes.Select(Replica)]);

    private static FailoverState State(ReplicaSet set) => new()
    {
        Rules = new BackupRules { Lease = Lease, Replicas = 2, Acks = AckLevel.One, Degrades = true },
        Node = Own.Node,
        Own = new OwnStore(Own.Node, new StoreMetadata(Own.Store, Term, 3, set, null), new LogPoint(Term, 9), IsConfirmed: false),
        MayResume = true,
        IsOrdered = false,
        IsForced = false,
    };

    private static FailoverStep Start(ReplicaSet set, OriginRegister? register = null) =>
        Answer(FailoverRules.Start(State(set), Now), register ?? new OriginRegister(3, new Ownership(3, Own, set)));

    private static FailoverStep Answer(FailoverStep step, OriginRegister register) =>
        FailoverRules.Step(step.State, new FailoverInput.RegisterAnswered(new RegisterAnswer.Found(7, register)), Now);

    private static FailoverStep Reply(FailoverStep step, string node, long last, long committed = 0) =>
        FailoverRules.Step(step.State, new FailoverInput.Replied(node, new Witness(Replica(node), Term, new LogPoint(Term, last), committed)), Now);
}
