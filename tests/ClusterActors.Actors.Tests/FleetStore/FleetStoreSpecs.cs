using System.Globalization;
using System.Text.Json;
using ClusterActors.Testing;

namespace ClusterActors.Actors.Tests.FleetStore;

/// <summary>One healthy fleet of two workers for all specs. Each spec uses keys of its own.</summary>
public sealed class SharedFleet : IAsyncLifetime
{
    public TestFleet Fleet { get; private set; } = null!;

    public async Task InitializeAsync() => Fleet = await TestFleet.StartAsync(workers: 2, "fleetStore.partitions=4", "authority.lease=10s", "fleetStore.timeout=2m");

    public async Task DisposeAsync() => await Fleet.DisposeAsync();
}

public class FleetStoreSpecs(SharedFleet shared) : IClassFixture<SharedFleet>
{
    private IFleetStore One => shared.Fleet.Workers[0].Store;

    private IFleetStore Other => shared.Fleet.Workers[1].Store;

    [Fact]
    public async Task Conditions_hold_across_workers()
    {
        var first = await One.TryPutAsync("seat", "Ann", expected: null);

        Assert.Null(await Other.TryPutAsync("seat", "Bo", expected: null));
        var second = await Other.TryPutAsync("seat", "Bo", first);
        Assert.False(await One.TryRemoveAsync("seat", first!.Value));
        Assert.Equal("Bo", await One.GetTextAsync("seat"));
        Assert.True(await One.TryRemoveAsync("seat", second!.Value));
        Assert.False(await Other.RemoveAsync("seat"));
    }

    [Fact]
    public async Task Concurrent_additions_and_updates_from_both_workers_all_count()
    {
        var sums = await Task.WhenAll(Enumerable.Range(0, 200).Select(i => (i % 2 == 0 ? One : Other).AddAsync("counter")));
        await Task.WhenAll(Enumerable.Range(0, 10).Select(i => (i % 2 == 0 ? One : Other).UpdateJsonAsync<int[]>("cart", items => [.. items ?? [], i])));

        Assert.Equal(Enumerable.Range(1, 200), sums.Select(sum => (int)sum).Order());
        Assert.Equal(Enumerable.Range(0, 10), (await One.GetJsonAsync<int[]>("cart"))!.Order());
    }

    [Fact]
    public async Task A_counter_keeps_its_expiry_and_its_watcher_sees_it_expire()
    {
        await using var changes = Other.WatchAsync("rate/").GetAsyncEnumerator();
        Assert.Equal(StoreChangeKind.Reset, (await NextAsync(changes)).Kind);

        await One.AddAsync("rate/ann", 1, TimeSpan.FromSeconds(1));
        var sum = await One.AddAsync("rate/ann", 1, TimeSpan.FromSeconds(1));

        Assert.Equal(("rate/ann", "1"), ((await NextAsync(changes)).Key, changes.Current.Text));
        while ((await NextAsync(changes)).Kind != StoreChangeKind.Expired)
            Assert.Equal(sum.ToString(CultureInfo.InvariantCulture), changes.Current.Text);
        await One.AddAsync("rate/bo", 1, TimeSpan.FromHours(1));
        var expiry = (await One.GetAsync("rate/bo"))!.ExpiresAt;
        await One.AddAsync("rate/bo", 1, TimeSpan.FromHours(5));
        Assert.Equal(expiry, (await Other.GetAsync("rate/bo"))!.ExpiresAt);
    }

    [Fact]
    public async Task A_list_merges_all_partitions_in_key_order_over_many_pages()
    {
        string[] keys = [.. Enumerable.Range(0, 600).Select(i => $"list/{i:D4}")];
        await Task.WhenAll(keys.Append("lisu").Select(key => One.PutAsync(key, key)));

        var entries = await Other.ListAsync("list/", after: keys[9]).ToListAsync();

        Assert.Equal(keys[10..], entries.Select(entry => entry.Key));
        Assert.All(entries, entry => Assert.Equal(entry.Key, System.Text.Encoding.UTF8.GetString(entry.Value.Value.Span)));
    }

    [Fact]
    public async Task More_large_values_than_a_link_can_buffer_all_arrive()
    {
        var value = new byte[1 << 20];
        new Random(1).NextBytes(value);
        await One.PutAsync("large", value);

        var reads = await Task.WhenAll(Enumerable.Range(0, 100).Select(async i => (await (i % 2 == 0 ? One : Other).GetAsync("large"))!.Value.Span.SequenceEqual(value)));

        Assert.DoesNotContain(false, reads);
    }

    [Fact]
    public async Task Bad_input_is_refused_with_its_cause_and_changes_nothing()
    {
        await One.PutAsync("name", "Ann");

        Assert.Contains("not a 64-bit integer", (await Assert.ThrowsAsync<InvalidOperationException>(() => Other.AddAsync("name"))).Message, StringComparison.Ordinal);
        Assert.Contains("\"name\"", (await Assert.ThrowsAsync<JsonException>(() => Other.UpdateJsonAsync<int>("name", n => n + 1))).Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<ArgumentException>(() => One.PutAsync("", "x"));
        await Assert.ThrowsAsync<ArgumentException>(() => One.PutAsync(new string('k', 1025), "x"));
        await Assert.ThrowsAsync<ArgumentException>(() => One.PutAsync("name", new byte[(1 << 20) + 1]));
        await Assert.ThrowsAnyAsync<ArgumentException>(() => One.GetAsync("\ud800"));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => One.PutAsync("name", "x", TimeSpan.Zero));
        Assert.Equal("Ann", await Other.GetTextAsync("name"));
    }

    [Fact]
    public async Task The_handler_answers_pipelined_requests_in_order_and_keeps_the_order_of_each_key()
    {
        await using var client = await shared.Fleet.Workers[0].ConnectAsync();
        for (var i = 0; i < 20; i++)
        {
            await client.SendAsync($"op=put&key=pipe/{i % 3}&value={i}");
            await client.SendAsync($"op=get&seq={i}&key=pipe/{i % 3}");
        }

        for (var i = 0; i < 20; i++)
        {
            Assert.StartsWith("ok=1&version=", await client.ReceiveAsync(Eventually.Limit), StringComparison.Ordinal);
            Assert.Matches($"^ok=1&seq={i}&version=[0-9.]+&value={i}$", await client.ReceiveAsync(Eventually.Limit));
        }

        Assert.Equal("ok=1&keys=pipe/0,pipe/1&count=2&more=1", await client.AskAsync("op=list&prefix=pipe/&limit=2", Eventually.Limit));
    }

    [Fact]
    public async Task The_handler_refuses_origins_and_hides_reserved_keys()
    {
        await Task.WhenAll(One.PutAsync("$a", "1"), One.PutAsync("$aspnet/secret", "2"), One.PutAsync("$rooms/secret", "2"), One.PutAsync("$z", "3"));
        await using var client = await shared.Fleet.Workers[1].ConnectAsync();

        Assert.StartsWith("ok=0&code=bad-request", await client.AskAsync("op=put&origin=worker-1&key=a&value=1", Eventually.Limit), StringComparison.Ordinal);
        Assert.StartsWith("ok=0&code=bad-request", await client.AskAsync("op=get&key=$rooms/secret", Eventually.Limit), StringComparison.Ordinal);
        Assert.StartsWith("ok=0&code=bad-request", await client.AskAsync("op=get&key=$aspnet/secret", Eventually.Limit), StringComparison.Ordinal);
        Assert.Equal("ok=1&keys=$a,$z&count=2&more=0", await client.AskAsync("op=list&prefix=$", Eventually.Limit));
    }

    private static async Task<StoreChange> NextAsync(IAsyncEnumerator<StoreChange> changes)
    {
        Assert.True(await changes.MoveNextAsync().AsTask().WaitAsync(Eventually.Limit));
        return changes.Current;
    }
}
