using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Rules;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Tests.Rules;

/// <summary>Data that is taken over from an owner who still serves: he stops at the last moment, and nobody waits for his lease then.</summary>
public class LiveOwnerSpecs
{
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Now = TimeSpan.FromHours(1);
    private static readonly ReplicaId Owner = new("worker-1", "old");
    private static readonly OriginRegister Register = new(3, new Ownership(3, Owner, new ReplicaSet(1, 1, [new ReplicaId("worker-2", "copy")])));

    private static FailoverStep Answer(FailoverStep step, OriginRegister register) =>
        FailoverRules.Step(step.State, new FailoverInput.RegisterAnswered(new RegisterAnswer.Found(7, register)), Now);

    private static FailoverStep Begin() => Answer(
        FailoverRules.Start(
            new FailoverState
            {
                Rules = new BackupRules { Lease = Lease, Replicas = 1, Acks = AckLevel.One, Degrades = true },
                Node = "worker-3",
                Own = null,
                IsOrdered = true,
                IsForced = false,
            },
            Now),
        Register);

    [Fact]
    public void Data_is_fetched_from_a_live_primary_before_an_ownership_number_is_issued() =>
        Assert.Equal(new FailoverEffect.Prepare(Owner), Assert.Single(Begin().Effects));

    [Theory]
    [InlineData(true)]
    [InlineData(false)] // he is gone, or refuses
    public void Failover_continues_whether_or_not_the_fetch_succeeds(bool isFetched)
    {
        var step = FailoverRules.Step(Begin().State, isFetched ? FailoverInput.Fetched.Instance : new FailoverInput.NotFetched("he is gone"), Now);
        Assert.Equal(FailoverEffect.Read.Instance, Assert.Single(step.Effects));

        Assert.Equal(new FailoverEffect.Change(7, Register.Issue()), Assert.Single(Answer(step, Register).Effects));
    }

    [Theory]
    [InlineData(3, 1, true)] // the owner to whom the copy is bound
    [InlineData(2, 1, false)] // an older one
    [InlineData(3, 0, false)] // the same, before he started once more
    [InlineData(0, 0, false)] // nobody says so but who takes the data over
    public void A_replica_waits_for_the_lease_unless_its_primary_confirms_that_it_has_stopped(long ownership, long start, bool isLetIn)
    {
        var bound = new ReplicaState("copy", new LogTerm(3, 1), 9, Now + Lease);

        var (answer, state) = ReplicaRules.Fence(bound, 4, Now, ownership == 0 ? null : new LogTerm(ownership, start));

        Assert.Equal(isLetIn ? (ReplicaVerdict.Accepted, new LogTerm(4, 0)) : (ReplicaVerdict.Waits, bound.Promised), (answer, state.Promised));
    }
}
