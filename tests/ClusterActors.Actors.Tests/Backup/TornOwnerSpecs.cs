using System.Collections.Immutable;
using ClusterActors.Actors.Backup.Rules;
using ClusterActors.Protocol.Data;
using ClusterActors.Store.Log;

namespace ClusterActors.Actors.Tests.Backup;

/// <summary>An owner whose last group of writes was found torn: what a copy had to have is fetched from there.</summary>
public class TornOwnerSpecs
{
    private static readonly TimeSpan Now = TimeSpan.FromHours(1);
    private static readonly ReplicaId Own = new("worker-1", "own");
    private static readonly ReplicaId Copy = new("worker-2", "copy");

    private static FailoverStep Take(int needed, bool isForced)
    {
        var state = new FailoverState
        {
            Rules = new BackupRules { Lease = TimeSpan.FromSeconds(5), Replicas = 1, Acks = AckLevel.One, Degrades = true },
            Node = Own.Node,
            Store = Own.Store,
            IsTorn = true,
            IsOrdered = isForced,
            IsForced = isForced,
        };
        ImmutableArray<ReplicaId> copies = needed == 0 ? [] : [Copy];
        var register = new OriginRegister(3, new Ownership(3, Own, new ReplicaSet(1, needed, copies)));
        var step = FailoverRules.Start(state, Now);
        step = FailoverRules.Step(step.State, new FailoverInput.RegisterAnswered(new RegisterAnswer.Found(7, register)), Now);
        return FailoverRules.Step(step.State, new FailoverInput.RegisterAnswered(new RegisterAnswer.Found(8, register.Issue())), Now);
    }

    [Fact]
    public void It_fetches_from_the_copy_that_had_to_have_every_write()
    {
        var asked = Take(needed: 1, isForced: false);
        Assert.Equal(Copy, Assert.Single(Assert.IsType<FailoverEffect.Fence>(Assert.Single(asked.Effects)).Stores));

        var fetches = FailoverRules.Step(asked.State, new FailoverInput.Accepted(Copy, new LogPoint(new LogTerm(3, 1), 9), 4), Now);

        Assert.Equal(new FailoverEffect.Fetch(Copy), Assert.Single(fetches.Effects));
    }

    [Fact]
    public void It_keeps_its_store_where_no_copy_had_to_have_anything() =>
        Assert.Equal(new FailoverEffect.BecomePrimary(4, FailoverSource.Kept, MayLack: false), Assert.Single(Take(needed: 0, isForced: false).Effects));

    [Fact]
    public void It_keeps_its_store_when_an_operator_says_that_this_is_good_enough() =>
        Assert.Equal(new FailoverEffect.BecomePrimary(4, FailoverSource.Kept, MayLack: true), Assert.Single(Take(needed: 1, isForced: true).Effects));
}
