using System.Collections.Concurrent;
using ClusterActors.Testing;
using Microsoft.Extensions.DependencyInjection;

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
