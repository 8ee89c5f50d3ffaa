using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Stores;

namespace ClusterActors.Replication.Tests.Stores;

public class OriginStatusTableSpecs
{
    [Fact]
    public void The_table_lists_the_latest_status_of_each_store_by_name_until_it_is_removed()
    {
        var board = new OriginStatusTable();
        board.Publish(new OriginView("b", OriginState.Waiting));
        board.Publish(new OriginView("a", OriginState.Serving));
        var before = board.Current;

        board.Publish(new OriginView("b", OriginState.Degraded));
        board.Remove("a");
        board.Remove("c");

        Assert.Equal(["a Serving", "b Waiting"], before.Select(Show));
        Assert.Equal(["b Degraded"], board.Current.Select(Show));
        static string Show(OriginView origin) => $"{origin.Origin} {origin.State}";
    }

    [Fact]
    public void Concurrent_publishes_lose_no_status()
    {
        var board = new OriginStatusTable();

        Parallel.For(0, 1000, i => board.Publish(new OriginView($"worker-{i}", OriginState.Serving)));

        Assert.Equal(1000, board.Current.Count);
    }
}
