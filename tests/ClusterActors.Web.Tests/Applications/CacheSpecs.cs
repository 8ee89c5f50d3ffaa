using System.Reflection;
using ClusterActors.Protocol.Data;
using ClusterActors.TestSupport;
using ClusterActors.Web.Applications;
using ClusterActors.Web.Tests.Harness;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Web.Tests.Applications;

[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class CacheSpecs : IAsyncLifetime
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly FakeTimeProvider _time = new();

    private WebApp App { get; set; } = null!;

    private IDistributedCache Cache => App.Get<IDistributedCache>();

    public async Task InitializeAsync() => App =
        await new WebApp(services => services.AddSingleton<TimeProvider>(_time).AddDistributedMemoryCache().AddClusterActorsDistributedCache()).StartAsync();

    public Task DisposeAsync() => App.DisposeAsync().AsTask();

    [Fact]
    public async Task Any_string_is_a_key_of_its_own()
    {
        string[] keys = ["", "a", "A", "{tag}", "\ud800", "\ud801", new('x', 5000)];

        foreach (var (index, key) in keys.Index())
            Cache.Set(key, [(byte)index]);
        Cache.Remove("a");

        Assert.Equal([[0], null, [2], [3], [4], [5], [6]], keys.Select(Cache.Get));
        Assert.Equal(keys.Length - 1, (await EntriesAsync()).Length);
    }

    [Fact]
    public async Task An_absolute_expiry_ends_an_entry_even_below_a_second()
    {
        await Cache.SetAsync("short", [], new() { AbsoluteExpirationRelativeToNow = TimeSpan.FromMilliseconds(200) });
        await Cache.SetAsync("date", [1], new() { AbsoluteExpiration = _time.GetUtcNow() + Minute });
        await Cache.SetAsync("endless", [2], new() { AbsoluteExpirationRelativeToNow = TimeSpan.MaxValue, SlidingExpiration = TimeSpan.MaxValue });

        _time.Advance(TimeSpan.FromMilliseconds(200));
        Assert.Null(await Cache.GetAsync("short"));
        Assert.Equal([1], await Cache.GetAsync("date"));
        _time.Advance(Minute);
        Assert.Null(await Cache.GetAsync("date"));
        Assert.Equal([2], await Cache.GetAsync("endless"));
    }

    [Fact]
    public async Task Reads_and_refreshes_extend_a_sliding_entry_up_to_its_absolute_expiry()
    {
        await Cache.SetAsync("used", [1], new() { SlidingExpiration = Minute, AbsoluteExpirationRelativeToNow = 3 * Minute });
        await Cache.SetAsync("idle", [2], new() { SlidingExpiration = Minute });

        _time.Advance(0.9 * Minute);
        Cache.Refresh("used");
        _time.Advance(0.9 * Minute);
        Assert.Equal([1], await Cache.GetAsync("used"));
        Assert.Null(await Cache.GetAsync("idle"));
        _time.Advance(0.9 * Minute);
        Assert.Equal([1], await Cache.GetAsync("used"));
        _time.Advance(0.3 * Minute);
        Assert.Null(await Cache.GetAsync("used"));
    }

    [Fact]
    public async Task A_read_soon_after_a_write_does_not_rewrite_the_entry()
    {
        await Cache.SetAsync("key", [1], new() { SlidingExpiration = Minute });
        var written = Assert.Single(await EntriesAsync());

        _time.Advance(TimeSpan.FromSeconds(5));
        await Cache.GetAsync("key");

        Assert.Equal(written.Version, Assert.Single(await EntriesAsync()).Version);
        Assert.NotEqual(0, written.ExpiresAt);
    }

    [Fact]
    public async Task A_read_returns_the_value_and_warns_once_when_only_its_renewal_fails()
    {
        await Cache.SetAsync("session", [1], new() { SlidingExpiration = Minute });
        var warnings = new Warnings();
        var full = Task.FromException<EntryVersion?>(new FleetStoreException(DataCode.Unavailable, "The disk is full."));
        var cache = new FleetCache(FailingRenewals.Of(App.Get<IFleetStore>().WithReservedKeys(), full), _time, warnings);
        _time.Advance(0.5 * Minute);

        Assert.Equal([1], await cache.GetAsync("session"));
        Assert.Equal([1], await cache.GetAsync("session"));

        Assert.EndsWith("The disk is full.", Assert.Single(warnings.Lines), StringComparison.Ordinal);
        await Assert.ThrowsAsync<FleetStoreException>(() => cache.RefreshAsync("session"));
    }

    [Fact]
    public async Task A_read_does_not_wait_for_a_renewal_that_hangs()
    {
        await Cache.SetAsync("session", [1], new() { SlidingExpiration = 60 * Minute });
        var hanging = FailingRenewals.Of(App.Get<IFleetStore>().WithReservedKeys(), new TaskCompletionSource<EntryVersion?>().Task);
        var cache = new FleetCache(hanging, _time, new Warnings());
        _time.Advance(2 * Minute);

        var read = cache.GetAsync("session");

        await Eventually.HoldsAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromSeconds(1));
                return read.IsCompleted;
            },
            "the read returns");
        Assert.Equal([1], await read);
    }

    [Fact]
    public async Task A_value_above_the_limit_and_a_past_expiry_are_refused()
    {
        await Cache.SetAsync("key", new byte[FleetCache.MaxValueBytes]);

        var failure = await Assert.ThrowsAsync<ArgumentException>(() => Cache.SetAsync("key", new byte[FleetCache.MaxValueBytes + 1]));
        Assert.Contains("at most 1048552", failure.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => Cache.SetAsync("key", [], new() { AbsoluteExpiration = _time.GetUtcNow() }));
        Assert.Equal(FleetCache.MaxValueBytes, (await Cache.GetAsync("key"))!.Length);
    }

    private Task<Actors.Data.DataEntry[]> EntriesAsync() =>
        App.Get<IFleetStore>().WithReservedKeys().ListAsync("$aspnet/", "").Select(entry => entry.Value).ToArrayAsync().AsTask().WaitAsync(Eventually.Limit);

    /// <summary>A store whose conditional writes all have one result.</summary>
    public class FailingRenewals : DispatchProxy
    {
        private IFleetStore? _store;
        private Task<EntryVersion?>? _result;

        public static IFleetStore Of(IFleetStore store, Task<EntryVersion?> result)
        {
            var proxy = (FailingRenewals)Create<IFleetStore, FailingRenewals>();
            proxy._store = store;
            proxy._result = result;
            return (IFleetStore)proxy;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod!.Name == nameof(IFleetStore.TryPutAsync) ? _result : targetMethod.Invoke(_store, args);
    }

    private sealed class Warnings : ILogger<FleetCache>
    {
        public List<string> Lines { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.Add(formatter(state, exception));
    }
}
