using System.Collections.Concurrent;
using ClusterActors.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ClusterActors.Rooms.Tests;

public class CallServicesSpecs
{
    private sealed record Order(string Item) : IRoomCall<string>;

    private sealed class UnitOfWork(ConcurrentQueue<string> disposed) : IAsyncDisposable
    {
        public List<string> Rows { get; } = [];

        public ValueTask DisposeAsync()
        {
            disposed.Enqueue(string.Join(',', Rows));
            return default;
        }
    }

    [Room("shop")]
    private sealed class ShopRoom : Room<int>
    {
        public async Task<string> Handle(Order order)
        {
            CallServices.GetRequiredService<UnitOfWork>().Rows.Add(order.Item);
            await Task.Yield();
            return order.Item == "refused" ? throw Refuse("No.") : string.Join(',', CallServices.GetRequiredService<UnitOfWork>().Rows);
        }

        protected override int Initial() => 0;
    }

    private sealed record Repository(UnitOfWork Work);

    [Room("keeping")]
    private sealed class KeepingRoom<TService>(TService service) : Room<int>
    {
        public string Handle(Order order) => $"{service is not null}";

        protected override int Initial() => 0;
    }

    [Fact]
    public void A_scoped_service_in_the_constructor_fails_the_start_also_behind_another_service()
    {
        Assert.Contains("-> UnitOfWork)", FailureOf<UnitOfWork>(), StringComparison.Ordinal);
        Assert.Contains("-> Repository -> UnitOfWork)", FailureOf<Repository>(), StringComparison.Ordinal);
        Assert.Contains("CallServices.GetRequiredService<Repository>()", FailureOf<Repository>(), StringComparison.Ordinal);

        static string FailureOf<TService>() => Assert.Throws<InvalidOperationException>(
            () => TestRoom.Start<KeepingRoom<TService>>(services: services => services.AddScoped<UnitOfWork>().AddTransient<Repository>())).Message;
    }

    [Fact]
    public async Task A_snapshot_of_options_holds_no_changes_and_is_allowed()
    {
        await using var room = TestRoom.Start<KeepingRoom<IOptionsSnapshot<RoomOptions>>>();

        Assert.Equal("True", await room.CallAsync(new Order("tea")));
    }

    [Fact]
    public async Task Each_call_has_its_own_scope_which_ends_before_its_reply()
    {
        var disposed = new ConcurrentQueue<string>();
        await using var room = TestRoom.Start<ShopRoom>(services: services => services.AddSingleton(disposed).AddScoped<UnitOfWork>());

        await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new Order("refused")));

        Assert.Equal("tea", await room.CallAsync(new Order("tea")));
        Assert.Equal(["refused", "tea"], disposed);
    }
}
