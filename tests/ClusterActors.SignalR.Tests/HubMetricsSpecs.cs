using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.SignalR.Tests;

/// <summary>The metrics of hubs, as a listener of the node's meter gets them.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class HubMetricsSpecs : IAsyncLifetime, IDisposable
{
    public sealed class FeedHub<T> : Hub
    {
        public Task Post() => Clients.All.SendAsync("posted", typeof(T).Name);
    }

    private sealed class BrokenFilter : IHubFilter
    {
        public ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next) =>
            throw new FormatException();
    }

    private readonly HubHost _setup = new();
    private readonly TemporaryFiles _files = new();
    private readonly MeterListener _listener = new();
    private readonly ConcurrentDictionary<string, long> _values = new();
    private IHost _host = null!;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _host.StopAsync();
        await ((IAsyncDisposable)_host).DisposeAsync();
    }

    public void Dispose()
    {
        _listener.Dispose();
        _setup.Dispose();
        _files.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Calls_are_counted_by_their_result_and_a_refusal_is_no_error(bool isOnKestrel)
    {
        await using var client = await HubClient.ConnectAsync(await StartAsync(isOnKestrel));

        await client.CallAsync("cHeCkOuT", "cash");
        foreach (var how in new[] { "shells", "on purpose", "invalid key", "bug", "own timeout", "card", "wrapped" })
            await Assert.ThrowsAsync<HubException>(() => client.CallAsync("Checkout", how));
        await Assert.ThrowsAsync<HubException>(() => client.CallAsync("MadeUp"));
        await client.CallAsync("Announce");

        Assert.Equal(
            [
                "call.duration TillHub Announce: 1", "call.duration TillHub Checkout: 8", "call.duration TillHub OnConnectedAsync: 1",
                "calls TillHub Announce success: 1", "calls TillHub Checkout error: 4", "calls TillHub Checkout refused: 3",
                "calls TillHub Checkout success: 1", "calls TillHub OnConnectedAsync success: 1", "messages TillHub: 2",
            ],
            Read());
    }

    [Theory]
    [InlineData("Receipts")]
    [InlineData("ReceiptsInChannel")]
    public async Task A_stream_is_open_until_it_ends_and_then_counts_as_a_call_without_a_duration(string method)
    {
        var url = await StartAsync(isOnKestrel: true);
        await using var client = await HubClient.ConnectAsync(url);
        await using var leaving = await HubClient.ConnectAsync(url);
        using var cancel = new CancellationTokenSource();

        await client.Connection.StreamAsync<int>(method, "cash").CountAsync();
        foreach (var how in new[] { "shells", "bug" })
            await Assert.ThrowsAsync<HubException>(async () => await client.Connection.StreamAsync<int>(method, how).CountAsync());
        await (await client.Connection.StreamAsChannelAsync<int>(method, "never", cancel.Token)).ReadAsync();
        await (await leaving.Connection.StreamAsChannelAsync<int>(method, "never")).ReadAsync();
        Assert.Contains($"streams TillHub {method}: 2", Read());
        await cancel.CancelAsync();
        await leaving.DisposeAsync();

        await ShowsAsync($"calls TillHub {method} canceled: 2");
        Assert.Equal(
            [
                $"calls TillHub {method} canceled: 2", $"calls TillHub {method} error: 1", $"calls TillHub {method} refused: 1",
                $"calls TillHub {method} success: 1", "messages TillHub: 5",
            ],
            Read().Where(line => !line.Contains("OnConnectedAsync", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task An_upload_has_no_duration_and_a_failing_connect_is_an_error()
    {
        var url = await StartAsync(isOnKestrel: true);
        await using var client = await HubClient.ConnectAsync(url);

        Assert.Equal(3, await client.CallAsync<int>("Count", AsyncEnumerable.Range(0, 3)));
        await using var failing = await HubClient.ConnectAsync($"{url}?how=bug");
        await using var refused = await HubClient.ConnectAsync($"{url}?how=shells");

        await ShowsAsync("calls TillHub OnConnectedAsync error: 1");
        await ShowsAsync("calls TillHub OnConnectedAsync refused: 1");
        Assert.Equal(["calls TillHub Count success: 1"], Read().Where(line => line.Contains("Count", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Each_generic_hub_has_its_own_series_with_the_errors_of_its_filters()
    {
        var url = await StartAsync(isOnKestrel: true);
        await using var numbers = await HubClient.ConnectAsync($"{url}-numbers");
        await using var texts = await HubClient.ConnectAsync($"{url}-texts");

        await numbers.CallAsync("Post");
        await Assert.ThrowsAsync<HubException>(() => texts.CallAsync("Post"));

        Assert.Equal(
            ["calls FeedHub<Int32> Post success: 1", "calls FeedHub<String> Post error: 1", "messages FeedHub<Int32>: 1"],
            Read().Where(line => !line.StartsWith("call.duration", StringComparison.Ordinal)));
    }

    private async Task<string> StartAsync(bool isOnKestrel)
    {
        var node = Guid.NewGuid().ToString("N");
        string[] settings = [$"node={node}", "fleetStore:partitions=1", "store:reserve=0"];
        Listen(node);
        if (!isOnKestrel)
        {
            _host = _setup.Build(hubs => hubs.MapHub<TillHub>("/till"), services => services.AddRoom<TillRoom>(), settings);
            await _host.StartAsync();
            return $"{_setup.Url}/till";
        }

        var builder = WebFleet.CreateBuilder([.. settings, $"dataDirectory={_files.Root}"]);
        builder.Services.AddRoom<TillRoom>().AddSignalR().AddClusterActors().AddHubOptions<FeedHub<string>>(hub => hub.AddFilter<BrokenFilter>());
        var app = builder.Build();
        _host = app;
        app.MapHub<TillHub>("/till");
        app.MapHub<FeedHub<int>>("/till-numbers");
        app.MapHub<FeedHub<string>>("/till-texts");
        await app.StartAsync();
        return $"{app.Urls.Single()}/till";
    }

    private void Listen(string node)
    {
        const string Prefix = "clusteractors.hub.";
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Name.StartsWith(Prefix, StringComparison.Ordinal) && instrument.Meter.Tags!.Any(tag => Equals(tag.Value, node)))
                listener.EnableMeasurementEvents(instrument);
        };
        _listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => _values[KeyOf(instrument, tags)] = value);
        _listener.SetMeasurementEventCallback<double>((instrument, _, tags, _) => _values.AddOrUpdate(KeyOf(instrument, tags), 1, (_, count) => count + 1));
        _listener.Start();

        static string KeyOf(Instrument instrument, ReadOnlySpan<KeyValuePair<string, object?>> tags) =>
            $"{instrument.Name[Prefix.Length..]} {string.Join(' ', tags.ToArray().Select(tag => tag.Value))}";
    }

    /// <summary>Returns the series that are not zero. The value of a histogram is its count.</summary>
    private List<string> Read()
    {
        _listener.RecordObservableInstruments();
        return [.. _values.Where(series => series.Value != 0).Select(series => $"{series.Key}: {series.Value}").Order(StringComparer.Ordinal)];
    }

    private Task ShowsAsync(string line) => Eventually.HoldsAsync(() => Read().Contains(line), line);
}
