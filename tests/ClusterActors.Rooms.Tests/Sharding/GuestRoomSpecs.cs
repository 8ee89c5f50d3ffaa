using System.Collections.Concurrent;
using ClusterActors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

/// <summary>A fleet whose workers have different room types.</summary>
[Trait("Category", "Slow")]
public sealed class GuestRoomSpecs
{
    public sealed record Add : IRoomCall<int>;

    /// <summary>Counts the objects of each room.</summary>
    public sealed class Census
    {
        private readonly ConcurrentDictionary<string, int> _objects = [];

        public ConcurrentBag<string> Doubles { get; } = [];

        public void Count(string room, int change)
        {
            if (_objects.AddOrUpdate(room, change, (_, count) => count + change) > 1)
                Doubles.Add(room);
        }
    }

    [Room("order")]
    public sealed class OrderRoom(Census census) : Room<int>, IDisposable
    {
        private string? _counted;

        public int Handle(Add call)
        {
            if (_counted is null)
                census.Count(_counted = Id, 1);
            Save(State + 1);
            return State;
        }

        public void Dispose()
        {
            if (_counted is not null)
                census.Count(_counted, -1);
        }

        protected override int Initial() => 0;
    }

    [Room("report")]
    public sealed class ReportRoom : Room<int>
    {
        public int Handle(Add call)
        {
            Save(State + 1);
            return State;
        }

        protected override int Initial() => 0;
    }

    private static readonly string[] Ids = [.. Enumerable.Range(0, 24).Select(number => $"room-{number}")];

    private readonly Census _census = new();

    // The embedded store would not survive the loss of one of two workers.
    private readonly MemoryRoomStore _store = new();
    private bool _hasOrders = true;
    private int _rounds;

    [Fact]
    public async Task A_room_runs_once_and_only_where_its_type_is_registered_while_workers_come_and_go()
    {
        await using var fleet = await TestFleet.StartAsync(1, Register);
        var web = fleet.Workers[0];
        var service = await AddAsync(fleet, hasOrders: false);
        await AddToOrdersAsync(web);
        Assert.All(await Task.WhenAll(Ids.Select(id => service.Rooms.Get<ReportRoom>(id).CallAsync(new Add()))), count => Assert.Equal(1, count));

        var second = await AddAsync(fleet, hasOrders: true);
        await AddToOrdersAsync(second);

        var stopped = web.StopAsync();
        while (!stopped.IsCompleted)
            await AddToOrdersAsync(second);
        await AddToOrdersAsync(second);
        Assert.All(Ids, id => Assert.Same(second, fleet.WorkerOf<OrderRoom>(id)));

        // A worker can join only after the killed one has been removed.
        await service.KillAsync();
        await AddToOrdersAsync(second);
        await AddAsync(fleet, hasOrders: false);
        await AddToOrdersAsync(second);
        Assert.Empty(_census.Doubles);
    }

    [Fact]
    public async Task The_guests_of_a_killed_host_start_on_another_worker_with_their_type()
    {
        _hasOrders = false;
        await using var fleet = await TestFleet.StartAsync(1, Register);
        var first = await AddAsync(fleet, hasOrders: true);
        await AddToOrdersAsync(first);
        var second = await AddAsync(fleet, hasOrders: true);

        await first.KillAsync();

        await AddToOrdersAsync(second);
    }

    private Task<TestFleetWorker> AddAsync(TestFleet fleet, bool hasOrders)
    {
        _hasOrders = hasOrders;
        return fleet.AddWorkerAsync();
    }

    private void Register(IServiceCollection services)
    {
        services.AddSingleton(_census).AddSingleton<IRoomStore>(_store).Configure<RoomOptions>(rooms => rooms.CallTimeout = TimeSpan.FromMinutes(1));
        _ = _hasOrders ? services.AddRoom<OrderRoom>() : services.AddRoom<ReportRoom>();
    }

    private async Task AddToOrdersAsync(TestFleetWorker caller)
    {
        var expected = ++_rounds;
        Assert.All(await Task.WhenAll(Ids.Select(id => caller.Rooms.Get<OrderRoom>(id).CallAsync(new Add()))), count => Assert.Equal(expected, count));
    }
}
