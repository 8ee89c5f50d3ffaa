using ClusterActors.Manager.Leadership.Rules;

namespace ClusterActors.Manager.Tests.Leadership;

public class IncarnationTableSpecs
{
    private static readonly IncarnationTable Table = IncarnationTable.Empty.With("a", new Incarnation(2, "a2")).With("b", new Incarnation(1, "b1"));

    [Fact]
    public void Merging_keeps_the_higher_incarnation_number_of_each_voter()
    {
        var merged = Table.Merge(IncarnationTable.Empty
            .With("a", new Incarnation(1, "a1")).With("b", new Incarnation(3, "b3")).With("c", new Incarnation(1, "c1")));

        Assert.Equal(new Incarnation(2, "a2"), merged.Find("a"));
        Assert.Equal(new Incarnation(3, "b3"), merged.Find("b"));
        Assert.Equal(new Incarnation(1, "c1"), merged.Find("c"));
        Assert.Null(merged.Find("d"));
    }

    [Fact]
    public void Merging_entries_that_are_not_newer_returns_the_same_table()
    {
        Assert.Same(Table, Table.Merge(Table));
        Assert.Same(Table, Table.Merge(IncarnationTable.Empty.With("a", new Incarnation(1, "a1"))));
        Assert.Same(Table, Table.Merge(IncarnationTable.Empty.With("b", new Incarnation(1, "another"))));
        Assert.Same(Table, Table.With("b", new Incarnation(1, "b1")));
    }
}
