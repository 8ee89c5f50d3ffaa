using ClusterActors.Worker.Clients;
using ClusterActors.Worker.Hosting;

namespace ClusterActors.Worker.Tests.Clients;

public class ClientMoveSpecs
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(125);

    private readonly HashSet<int> _gone = [];
    private readonly HashSet<int> _last = [];

    private ClientMove<int> Move(int clients, int count, double seconds) =>
        new(Enumerable.Range(1, clients), count, TimeSpan.FromSeconds(seconds), _gone.Contains, _last.Contains);

    [Fact]
    public void The_closes_are_spread_evenly_and_stop_at_the_count()
    {
        var move = Move(clients: 100, count: 40, seconds: 1);

        Assert.Equal([5, 5, 5, 5, 5, 5, 5, 5, 0], Enumerable.Range(0, 9).Select(_ => move.Advance(Step).Count).ToList());
        Assert.Equal(0, move.Remaining);
    }

    [Fact]
    public void A_stall_causes_no_burst() => Assert.Equal(20, Move(clients: 1000, int.MaxValue, seconds: 10).Advance(TimeSpan.FromSeconds(8)).Count);

    [Fact]
    public void A_client_that_asks_to_move_last_is_deferred_and_a_disconnected_client_is_skipped()
    {
        var move = Move(clients: 5, int.MaxValue, seconds: 0.5);
        Assert.Equal([1], move.Advance(Step));

        _last.Add(2);
        _gone.Add(4);

        Assert.Equal([3, 5, 2], Enumerable.Range(0, 3).SelectMany(_ => move.Advance(Step)).ToList());
        Assert.Equal(0, move.Remaining);
    }

    [Fact]
    public void A_partial_move_spares_the_clients_that_move_last()
    {
        _last.UnionWith([1, 2]);

        Assert.Equal([3, 4], Move(clients: 5, count: 2, seconds: 0).Advance(Step));
    }

    [Theory]
    [InlineData(100, 20, 0)]
    [InlineData(1000, 20, 2)]
    [InlineData(100_000, 20, 10)]
    [InlineData(100_000, 120, 60)]
    public void A_stopping_worker_uses_at_most_half_of_the_hand_over(int clients, int handOver, int seconds) =>
        Assert.Equal(TimeSpan.FromSeconds(seconds), SpreadShutdown.DurationFor(clients, TimeSpan.FromSeconds(handOver)));
}
