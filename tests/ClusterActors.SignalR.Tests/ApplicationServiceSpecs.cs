using System.Reflection;
using ClusterActors.Actors.Worker;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Client;
using ClusterActors.SignalR.Tests.Contract;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

/// <summary>Rooms and commands behind the filters, decorators and replacements of an application.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class ApplicationServiceSpecs
{
    /// <summary>Passes every call on, and wraps the references that it returns.</summary>
    public class Decorator : DispatchProxy
    {
        private object _inner = null!;

        public static T Of<T>(T inner)
            where T : class
        {
            var proxy = Create<T, Decorator>();
            (proxy as Decorator)!._inner = inner;
            return proxy;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod!.Invoke(_inner, BindingFlags.DoNotWrapExceptions, null, args, null) is var result && result is IRoomRef room ? Of(room) : result;
    }

    public sealed class ShopHub(IRooms rooms) : Hub
    {
        public Task Pay(string how, string key) => rooms.Get<TillRoom>("front").CallOnceAsync(new Pay(how), key);

        public async Task PayAndFail(string key)
        {
            await Pay("cash", key);
            throw new KeyNotFoundException();
        }

        public Task Subscribe(string door) => rooms.Get<DoorRoom>(door).SubscribeAsync(Context);

        public IAsyncEnumerable<RoomChange> Watch(string id, CancellationToken cancel) => rooms.Get<BellRoom>(id).WatchChangesAsync(cancellation: cancel);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_command_whose_error_a_filter_has_reworded_may_have_happened(bool isBeforeOurs)
    {
        await using var app = await StartAsync(Hosting.Kestrel, isBeforeOurs, services => services.AddSignalR(hubs => hubs.AddFilter(new FriendlyFilter())));
        await using var client = await HubClient.ConnectAsync(app.FirstHub);

        var failure = await Assert.ThrowsAsync<CommandException>(() => client.Connection.CommandAsync("PayAndFail", []));

        Assert.Equal(("Something went wrong.", true), (failure.Message, failure.MayHaveHappened));
        Assert.Contains(app.Journal.Log, line => line.Failure?.GetBaseException() is KeyNotFoundException);
    }

    [Theory]
    [InlineData("filters and JSON options", true)]
    [InlineData("wrapped services", true)]
    [InlineData("wrapped services", false)]
    [InlineData("derived services and fixed contracts", true)]
    [InlineData("derived services and fixed contracts", false)]
    public async Task Commands_and_watches_work_behind_the_parts_of_an_application(string parts, bool areBeforeOurs)
    {
        await using var app = await StartAsync(Hosting.Kestrel, areBeforeOurs, ApplicationParts.ByName[parts]);
        await using var client = await HubClient.ConnectAsync($"{app.FirstHub}?user=ann");
        await using var stateful = await HubClient.ConnectAsync(app.FirstHub, configure: options => options.UseStatefulReconnect = true);
        using var limit = new CancellationTokenSource(Eventually.Limit);

        var refusal = await Assert.ThrowsAsync<CommandException>(() => client.Connection.CommandAsync("Pay", ["shells"]));
        var ofStateful = await Assert.ThrowsAsync<CommandException>(() => stateful.Connection.CommandAsync("Pay", ["shells"]));

        Assert.Equal(("No shells.", false, "No shells."), (refusal.Message, refusal.MayHaveHappened, ofStateful.Message));
        Assert.DoesNotContain(app.Journal.Seen, line => line.Contains("commits", StringComparison.Ordinal));
        Assert.Equal(!areBeforeOurs, app.Journal.Log.Any(line => line.Text.Contains("not bound to their user", StringComparison.Ordinal)));
        Assert.Equal(CommandUsers.TagOf("ann"), await client.Connection.StreamAsync<string>(CommandUsers.Method, limit.Token).FirstAsync(limit.Token));
        Assert.Equal(0, await client.Connection.WatchAsync<int>("Watch", ["front"]).FirstAsync(limit.Token));
    }

    [Theory]
    [InlineData(Hosting.Kestrel)]
    [InlineData(Hosting.OwnTransport)]
    public async Task A_decorated_reference_asks_its_room_about_a_subscriber(Hosting hosting)
    {
        await using var app = await StartAsync(hosting, isBeforeOurs: false, services => services
            .Decorate<IRooms>((inner, _) => Decorator.Of(inner))
            .Decorate<IBusinessHost>((inner, _) => Decorator.Of(inner)));
        await using var ann = await HubClient.ConnectAsync($"{app.FirstHub}?user=ann");
        var greeting = new TaskCompletionSource<string>();
        ann.Connection.On<string, string>("door", (text, id) => greeting.TrySetResult($"{id}: {text}"));

        var refusal = await Assert.ThrowsAsync<HubException>(() => ann.CallAsync("Subscribe", "closed"));
        await ann.CallAsync("Subscribe", "open");

        Assert.Equal(("We are closed. (closed)", "open: welcome ann"), (refusal.Message, await greeting.Task.WaitAsync(Eventually.Limit)));
    }

    [Fact]
    public async Task A_watch_of_an_invalid_id_is_refused_without_an_error_in_the_log()
    {
        await using var app = await StartAsync(Hosting.Kestrel, isBeforeOurs: true, _ => { });
        await using var client = await HubClient.ConnectAsync(app.FirstHub);
        using var limit = new CancellationTokenSource(Eventually.Limit);

        var watch = client.Connection.WatchAsync<int>("Watch", [new string('x', 257)], new LiveOptions { OnError = _ => { } }).FirstAsync(limit.Token).AsTask();
        var status = await client.Connection.WatchStatusAsync(limit.Token).FirstAsync(each => each.Error is not null, limit.Token);

        Assert.Equal(LiveState.Refused, status.State);
        Assert.EndsWith("(invalid-id)", status.Error!.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(app.Journal.Log, line => line.Failure is not null);
        await limit.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => watch);
    }

    [Fact]
    public async Task A_lifetime_manager_that_takes_a_hub_out_of_the_fleet_is_reported()
    {
        await using var app = await StartAsync(
            Hosting.Kestrel, isBeforeOurs: true, services => services.AddSingleton<HubLifetimeManager<ShopHub>, DefaultHubLifetimeManager<ShopHub>>());
        await using var client = await HubClient.ConnectAsync(app.FirstHub);

        var refusal = await Assert.ThrowsAsync<CommandException>(() => client.Connection.CommandAsync("Pay", ["shells"]));

        Assert.Equal("No shells.", refusal.Message);
        Assert.Contains(app.Journal.Log, line => line.Text.StartsWith("The connections of ShopHub are not part of the fleet", StringComparison.Ordinal));
    }

    private static Task<Deployment<ShopHub>> StartAsync(Hosting hosting, bool isBeforeOurs, Action<IServiceCollection> parts) =>
        new Deployment<ShopHub>(hosting)
        {
            Before = services =>
            {
                ApplicationParts.AddBasics(services.AddRoom<TillRoom>().AddRoom<DoorRoom>().AddRoom<BellRoom>());
                if (isBeforeOurs)
                    parts(services);
            },
            After = isBeforeOurs ? null : parts,
        }.StartAsync();
}
