using ClusterActors.Manager.Registry;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Tests.Registry;

public class BalanceSpecs
{
    private readonly ManagerDriver _manager = new();

    private static ServerReport Worker(int number, int clients, int max = 10_000) => ManagerDriver.AWorker($"w-{number}", clients, max) with { Movable = clients };

    private BalancePlan Plan(params ServerReport[] reports)
    {
        foreach (var (link, report) in reports.Index())
            _manager.Report(link + 1, report);
        return BalancePlan.Of(_manager.View().Servers);
    }

    [Theory]
    [InlineData(new[] { 250, 250, 0 }, new[] { 83, 83, 0 })]
    [InlineData(new[] { 109, 100, 91 }, new[] { 0, 0, 0 })]
    [InlineData(new[] { 112, 100, 88 }, new[] { 12, 0, 0 })]
    [InlineData(new[] { 1, 0, 0 }, new[] { 0, 0, 0 })]
    [InlineData(new[] { 0, 0 }, new[] { 0, 0 })]
    [InlineData(new int[0], new int[0])]
    public void Only_a_surplus_moves_and_only_if_a_worker_is_far_from_its_share(int[] clients, int[] moves) =>
        Assert.Equal(moves, Plan([.. clients.Select((count, number) => Worker(number, count))]).Workers.Select(worker => worker.Move));

    [Fact]
    public void A_share_follows_the_capacity_and_a_draining_worker_has_none() => Assert.Equal(
        [new WorkerBalance("w-1", 400, 100, 300), new WorkerBalance("w-2", 0, 300, 0)],
        Plan(Worker(1, 400, max: 1000), Worker(2, 0, max: 3000), Worker(3, 70) with { Draining = true }).Workers.AsEnumerable());

    [Fact]
    public void Pinned_clients_and_those_of_an_old_worker_stay()
    {
        var plan = Plan(Worker(1, 300) with { Movable = 7 }, Worker(2, 300) with { Movable = null }, Worker(3, 0));

        Assert.Equal([7, 0, 0], plan.Workers.Select(worker => worker.Move));
        Assert.False(plan.IsBalanced);
    }

    [Fact]
    public void During_a_rebalance_all_clients_are_allocated_to_the_emptiest_of_twenty_workers()
    {
        Plan([Worker(0, 0), Worker(1, 500) with { Moving = 25 }, .. Enumerable.Range(2, 18).Select(number => Worker(number, 500))]);
        Assert.All(Enumerable.Range(0, 100), _ => Assert.Equal("w-0", _manager.Grant().Node));

        _manager.Close(2);

        Assert.Equal(0, _manager.State.Registry.MovingCount);
    }

    [Fact]
    public void The_leader_rebalances_slowly_when_the_fleet_has_been_quiet()
    {
        var slow = new SlowRebalance(TimeSpan.Zero);
        IEnumerable<CommandRequest> After(double seconds, bool isLeader = true, int? moving = null)
        {
            _manager.Advance(seconds);
            Plan(Worker(1, 4000) with { Moving = moving }, Worker(2, 0));
            (slow, var commands) = slow.Tick(isLeader, _manager.State.Registry, () => _manager.View().Servers, _manager.Now);
            return commands;
        }

        Assert.Empty(After(20, isLeader: false));
        Assert.Empty(After(14));
        Assert.Equal([new CommandRequest(new ServerCommand.MoveClients(1200, 60_000, All: false)) { Node = "w-1", By = "allocation.rebalance" }], After(1));
        Assert.Empty(After(30, moving: 600));
        Assert.Empty(After(14));
        Assert.Single(After(1));
    }
}
