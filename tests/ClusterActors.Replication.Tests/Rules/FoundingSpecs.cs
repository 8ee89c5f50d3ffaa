using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Rules;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Tests.Rules;

/// <summary>Worker <c>p</c> is the only voter. It starts with an empty disk, so its register is empty too.</summary>
public sealed class FoundingSpecs
{
    private static readonly BackupRules Rules = new() { Lease = TimeSpan.FromSeconds(5), Replicas = 1, Acks = AckLevel.One, Degrades = true, IsSoleVoter = true };

    private FailoverState _state = new() { Rules = Rules, Node = "p", Own = null, IsOrdered = false, IsForced = false };
    private TimeSpan _now = TimeSpan.FromHours(1);

    public FoundingSpecs()
    {
        _state = FailoverRules.Start(_state, _now).State;
        Read();
        List("p");
        Step(new FailoverInput.Replied("p", null));
    }

    [Fact]
    public void An_empty_sole_voter_starts_empty_alone_only_when_an_operator_says_that_the_fleet_is_new()
    {
        Wait(TimeSpan.FromDays(1));
        Assert.Equal(FailoverPhase.Surveying, _state.Phase);

        Step(FailoverInput.Bootstrapped.Instance);
        Assert.Equal(new FailoverEffect.Change(0, new OriginRegister(Ownership.First, null)), Read());
    }

    [Fact]
    public void An_empty_sole_voter_starts_empty_as_soon_as_the_other_workers_of_a_new_fleet_have_replied()
    {
        List("p", "a");
        Step(new FailoverInput.Replied("a", null) { Remembers = ["p", "a"] });

        Assert.IsType<FailoverEffect.Change>(Read());
    }

    [Fact]
    public void An_empty_sole_voter_waits_without_a_limit_for_a_worker_that_another_one_remembers()
    {
        List("p", "a");
        Step(new FailoverInput.Replied("a", null) { Remembers = ["p", "a", "b"] });
        Wait(TimeSpan.FromHours(1));
        Step(FailoverInput.Bootstrapped.Instance);
        Assert.Equal((FailoverPhase.Surveying, "b"), (_state.Phase, Assert.Single(_state.Unsearched)));

        List("p", "a", "b");
        var term = new LogTerm(1, 100);
        Step(new FailoverInput.Replied("b", new Witness(new ReplicaId("b", "old"), term, new LogPoint(term, 9), 9)));

        Assert.Equal(new ReplicaId("b", "old"), Assert.Single(_state.Found!.Active!.Set.Replicas));
    }

    [Fact]
    public void Force_ends_the_wait_with_a_number_that_no_founded_store_has()
    {
        Step(FailoverInput.Forced.Instance);
        Read();
        List("p");
        Step(new FailoverInput.Replied("p", null));

        Assert.Equal(new FailoverEffect.Change(0, new OriginRegister(Ownership.First + 1, null)), Read());
    }

    private FailoverEffect? Read() => Step(new FailoverInput.RegisterAnswered(new RegisterAnswer.Found(0, OriginRegister.Empty)));

    private void List(params string[] nodes) => Step(new FailoverInput.WorkersListed([.. nodes], IsSettled: true));

    private void Wait(TimeSpan time)
    {
        _now += time;
        Step(FailoverInput.Tick.Instance);
    }

    private FailoverEffect? Step(FailoverInput input)
    {
        (_state, var effects) = FailoverRules.Step(_state, input, _now);
        return effects.FirstOrDefault();
    }
}
