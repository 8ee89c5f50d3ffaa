using System.Collections.Concurrent;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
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

    [Room("indirect")]
    private sealed class IndirectRoom(Func<UnitOfWork> work) : Room<int>
    {
        private int _calls;

        public string Handle(Order order)
        {
            _calls++;
            work().Rows.Add(order.Item);
            return order.Item == "refused" ? throw Refuse("No.") : $"{string.Join(',', work().Rows)} in call {_calls}";
        }

        protected override int Initial() => 0;
    }

    private sealed record Locator(IServiceProvider Services);

    [Theory]
    [InlineData("factory")]
    [InlineData("lazy factory")]
    [InlineData("provider")]
    [InlineData("keyed")]
    public async Task A_scoped_service_that_the_start_cannot_see_keeps_no_row_of_a_refused_call(string way)
    {
        var disposed = new ConcurrentQueue<string>();
        await using var room = TestRoom.Start<IndirectRoom>(services: services => services
            .AddSingleton(disposed).AddScoped<UnitOfWork>().AddKeyedScoped<UnitOfWork>("shop").AddTransient<Repository>().AddTransient<Locator>()
            .AddTransient(provider => way switch
            {
                "factory" => Keeping(provider.GetRequiredService<Repository>().Work),
                "lazy factory" => provider.GetRequiredService<UnitOfWork>,
                "provider" => provider.GetRequiredService<Locator>().Services.GetRequiredService<UnitOfWork>,
                _ => Keeping(provider.GetRequiredKeyedService<UnitOfWork>("shop")),
            }));

        await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new Order("refused")));

        Assert.Equal("tea in call 1", await room.CallAsync(new Order("tea")));
        Assert.Equal(["refused"], disposed);
    }

    [Fact]
    public async Task A_room_with_a_transient_service_keeps_its_object_after_a_refusal_and_disposes_of_the_service()
    {
        var disposed = new ConcurrentQueue<string>();
        await using (var room = TestRoom.Start<IndirectRoom>(services: services => services
            .AddSingleton(disposed).AddTransient<UnitOfWork>().AddTransient(provider => Keeping(provider.GetRequiredService<UnitOfWork>()))))
        {
            await Assert.ThrowsAsync<RoomException>(() => room.CallAsync(new Order("refused")));

            Assert.Equal("refused,tea in call 2", await room.CallAsync(new Order("tea")));
        }

        await Eventually.HoldsAsync(() => disposed.Contains("refused,tea"), "the service is disposed of");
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

    private static Func<UnitOfWork> Keeping(UnitOfWork work) => () => work;
}
