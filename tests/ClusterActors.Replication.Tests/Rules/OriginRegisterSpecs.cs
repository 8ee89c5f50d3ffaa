using ClusterActors.Replication.Rules;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Tests.Rules;

/// <summary>What the voters and a store keep of an origin.</summary>
public class OriginRegisterSpecs
{
    private static readonly ReplicaId Primary = new("p", "own");
    private static readonly ReplicaSet Set = new(2, 1, [new ReplicaId("a", "copy")]);
    private static readonly LogTerm Term = new(3, 100);

    [Theory]
    [InlineData("""{"issued":0,"active":null}""")]
    [InlineData("""{"issued":4,"fleet":"f","active":{"ownership":3,"owner":"p","store":"own","set":{"version":2,"needed":1,"copies":[{"node":"a","store":"copy"}]}}}""")]
    public void A_register_is_written_as_it_was_read(string json) => Assert.Equal(json, OriginRegister.Parse(json).Write());

    [Fact]
    public void Only_the_mark_of_a_retirement_retires_a_store()
    {
        Assert.Equal(new OriginRegister(1, null) { IsRetired = true }, OriginRegister.Parse(Retirement.Mark(OriginRegister.Parse(null))));
        Assert.False(OriginRegister.Parse("""{"issued":1,"active":null,"retired":false}""").IsRetired);
        Assert.Throws<FormatException>(() => OriginRegister.Parse("{"));
    }

    [Fact]
    public void A_register_can_name_at_most_eight_replicas()
    {
        Assert.Equal(8, OriginRegister.Parse(With(8)).Active!.Set.Replicas.Length);
        Assert.Throws<FormatException>(() => OriginRegister.Parse(With(9)));

        static string With(int replicas) =>
            new OriginRegister(1, new Ownership(1, Primary, new ReplicaSet(1, 1, [.. Enumerable.Repeat(Primary, replicas)]))).Write();
    }

    [Fact]
    public void Sets_are_equal_only_with_the_same_version_quorum_and_stores()
    {
        ReplicaSet?[] others = [null, Set with { Version = 3 }, Set with { Needed = 0 }, Set with { Replicas = [new ReplicaId("a", "wiped")] }];

        Assert.True(Set.Equals(Set with { Replicas = [.. Set.Replicas] }));
        Assert.DoesNotContain(others, Set.Equals);
    }

    [Theory]
    [InlineData(3, null, 0, true)]
    [InlineData(4, null, 0, false)]
    [InlineData(4, 2, 9, true)]
    [InlineData(3, 3, 1, true)]
    [InlineData(4, 4, 1, false)]
    public void A_primary_restores_its_entry_unless_the_register_has_a_newer_one_or_was_retired(long issued, int? ownership, long version, bool restores)
    {
        var register = new OriginRegister(issued, ownership is { } number ? new Ownership(number, Primary, Set with { Version = version }) : null);

        var restored = register.RestoredFrom(Primary, new StoreMetadata(Primary.Store, Term, 3, Set, null));

        Assert.Equal(restores ? new Ownership(3, Primary, Set) : register.Active, restored.Active);
    }

    [Theory]
    [InlineData(3, true, true)]
    [InlineData(4, true, false)]
    [InlineData(3, false, false)]
    public void A_store_resumes_only_if_it_was_named_and_not_fenced_and_otherwise_keeps_its_promise_as_a_replica(long promised, bool isNamed, bool resumes)
    {
        var file = new StoreMetadata("own", Term, promised, isNamed ? Set : null, null);

        Assert.Equal((resumes, !resumes), (file.MayResume, file.MayBecomeReplica));
        Assert.Equal(new StoreMetadata("own", promised == 3 ? Term : new LogTerm(4, 0), promised, null, null), file.AsReplica());
        Assert.False(new StoreMetadata("new", default, 0, null, null).MayBecomeReplica);
    }

    [Theory]
    [InlineData(500, 500)]
    [InlineData(50, 101)]
    public void A_term_is_never_repeated_whatever_the_clock_shows(long clock, long start)
    {
        var file = new StoreMetadata("own", Term, 3, Set, null);

        Assert.Equal((new LogTerm(3, start), new LogTerm(4, clock)), (file.NextTerm(null, clock).Term, file.NextTerm(4, clock).Term));
    }
}
