using System.Globalization;
using System.Text.Json;
using ClusterActors.Protocol.Data;
using ClusterActors.Testing;
using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

/// <summary>One healthy fleet of two workers for all specs. Each spec uses keys of its own.</summary>
public sealed class SharedFleet : IAsyncLifetime
{
    public TestFleet Fleet { get; private set; } = null!;

    public async Task InitializeAsync() => Fleet = await TestFleet.StartAsync(workers: 2, "fleetStore.partitions=4", "authority.lease=10s", "fleetStore.timeout=2m");

    public async Task DisposeAsync() => await Fleet.DisposeAsync();
}

[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class EmbeddedFleetStoreSpecs(SharedFleet shared) : FleetStoreContract, IClassFixture<SharedFleet>
{
    protected override IFleetStore One => shared.Fleet.Workers[0].Store;

    protected override IFleetStore Other => shared.Fleet.Workers[1].Store;

    protected override Task<TestClient> ConnectAsync() => shared.Fleet.Workers[0].ConnectAsync();
}

/// <summary>What every <see cref="IFleetStore"/> must do, seen from two workers.</summary>
public abstract class FleetStoreContract
{
    protected abstract IFleetStore One { get; }

    protected abstract IFleetStore Other { get; }

    protected CancellationToken Limit { get; } = new CancellationTokenSource(Eventually.Limit).Token;

    [Fact]
    public async Task The_versions_of_a_key_grow_through_removal_and_expiry()
    {
        await using var changes = Other.WatchAsync("grow").GetAsyncEnumerator();
        await NextAsync(changes);

        var first = await One.PutAsync("grow", "1");
        await Other.RemoveAsync("grow");
        var expiring = await One.PutAsync("grow", "2", TimeSpan.FromSeconds(1));
        StoreChange[] seen = [await NextAsync(changes), await NextAsync(changes), await NextAsync(changes), await NextAsync(changes)];

        Assert.Equal([(StoreChangeKind.Put, "1"), (StoreChangeKind.Removed, ""), (StoreChangeKind.Put, "2"), (StoreChangeKind.Expired, "")], seen.Select(change => (change.Kind, change.Text)));
        Assert.Equal((first, expiring), (seen[0].Version, seen[2].Version));
        Assert.Null(await One.GetAsync("grow"));
        Assert.Empty(await One.ListAsync("grow").ToListAsync());
        Assert.Null(await One.TryPutAsync("grow", "3", expiring));
        Assert.Null(await One.TryPutAsync("grow", "3", default(EntryVersion)));
        Assert.False(await One.TryRemoveAsync("grow", expiring));
        AssertGrowing([.. seen.Select(change => change.Version), (await Other.TryPutAsync("grow", "3", expected: null))!.Value]);
    }

    [Fact]
    public async Task A_put_without_a_lifetime_ends_the_expiry()
    {
        await One.PutAsync("kept", "1", TimeSpan.FromDays(3650));
        Assert.InRange((await Other.GetAsync("kept"))!.ExpiresAt - DateTimeOffset.UtcNow.AddDays(3650).ToUnixTimeMilliseconds(), -600_000, 600_000);

        await One.PutAsync("kept", "");

        Assert.Equal((0, 0), (await Other.GetAsync("kept")) is { } entry ? (entry.ExpiresAt, entry.Value.Length) : (-1, -1));
    }

    [Fact]
    public async Task A_watcher_sees_every_change_of_concurrent_writers_in_the_order_of_each_key()
    {
        await using var changes = One.WatchAsync("race/").GetAsyncEnumerator();
        await NextAsync(changes);

        await Task.WhenAll(Enumerable.Range(0, 20).Select(async writer =>
        {
            for (var round = 0; round < 60; round++)
                await Task.WhenAll((writer % 2 == 0 ? One : Other).AddAsync($"race/{round % 3}"), One.PutAsync("unwatched", "1"));
        }));

        var seen = new List<StoreChange>();
        while (seen.Count < 1200)
            seen.Add(await NextAsync(changes));
        Assert.All(seen.GroupBy(change => change.Key), key => Assert.Equal(Enumerable.Range(1, 400).Select(sum => $"{sum}"), key.Select(change => change.Text)));
    }

    [Fact]
    public async Task Any_text_is_a_key_and_keys_are_listed_in_byte_order()
    {
        string[] keys = [.. new[] { "\0", "\0a", " ", "%", "'; --", "A", "\\", "_", "a", "a ", "e\u0301", new string('k', 1020), "{", "é", "\uffff", "😀" }.Select(key => $"any/{key}")];

        await Task.WhenAll(keys.Reverse().Append("any0").Select(key => One.PutAsync(key, key)));

        Assert.Equal(keys, await Other.ListAsync("any/").Select(entry => entry.Key).ToArrayAsync());
        Assert.Equal(keys[..2], await Other.ListAsync("any/\0").Select(entry => entry.Key).ToArrayAsync());
        Assert.Equal(keys[3..4], await Other.ListAsync("any/%").Select(entry => entry.Key).ToArrayAsync());
        Assert.Equal(keys, await Task.WhenAll(keys.Select(key => Other.GetTextAsync(key))));
    }

    [Fact]
    public async Task A_list_of_large_values_is_complete()
    {
        await Task.WhenAll(Enumerable.Range(0, 7).Select(number => One.PutAsync($"big/{number}", new byte[400_000 + number])));

        Assert.Equal(Enumerable.Range(400_000, 7), await Other.ListAsync("big/").Select(entry => entry.Value.Value.Length).ToListAsync());
    }

    [Theory]
    [InlineData(" +007\n", -10, "-3")]
    [InlineData("-9223372036854775807", -1, "-9223372036854775808")]
    [InlineData("9223372036854775807", 1, "the sum of 9223372036854775807 and 1 is not a 64-bit integer")]
    [InlineData("9223372036854775808", -1, "its value is not a 64-bit integer")]
    [InlineData("1.5", 1, "its value is not a 64-bit integer")]
    [InlineData("", 1, "its value is not a 64-bit integer")]
    public async Task A_counter_is_a_64_bit_integer_as_text(string stored, long amount, string expected)
    {
        await One.PutAsync("number", stored);

        var failure = await Record.ExceptionAsync(() => Other.AddAsync("number", amount));

        Assert.Contains(expected, failure?.Message ?? await One.GetTextAsync("number"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_handler_pushes_changes_and_reports_the_version_in_a_conflict()
    {
        await using var client = await ConnectAsync();
        Assert.Equal("ok=1", await client.AskAsync("op=watch&key=pushed", Eventually.Limit));

        var version = await Other.PutAsync("pushed", "hello");

        Assert.Matches($"key=pushed.*version={version}.*value=hello", await client.ReceiveAsync(Eventually.Limit));
        Assert.Matches($"^ok=0&code=conflict.*version={version}", await client.AskAsync("op=put&key=pushed&if=none&value=1", Eventually.Limit));
    }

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
    public async Task A_list_is_in_key_order_over_many_pages()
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
        await using var client = await ConnectAsync();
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
    public async Task The_application_can_neither_list_nor_watch_reserved_keys()
    {
        await using var changes = Other.WatchAsync("$").GetAsyncEnumerator();
        await NextAsync(changes);

        await PutAroundReservedKeysAsync();

        Assert.Equal(["$a", "$z"], await Other.ListAsync("$").Select(entry => entry.Key).ToListAsync());
        Assert.Equal(["$z"], await Other.ListAsync("$", after: "$aspnet/").Select(entry => entry.Key).ToListAsync());
        Assert.Equal(["$a", "$z"], new[] { (await NextAsync(changes)).Key, (await NextAsync(changes)).Key }.Order(StringComparer.Ordinal));
        Assert.Equal(["$aspnet/secret"], await Other.WithReservedKeys().ListAsync("$aspnet/").Select(entry => entry.Key).ToListAsync());
    }

    [Theory]
    [InlineData("$rooms/state/a/b")]
    [InlineData("$aspnet/")]
    public async Task The_application_cannot_use_a_reserved_key_or_prefix(string key)
    {
        Func<Task>[] uses =
        [
            () => One.GetAsync(key), () => One.PutAsync(key, "1"), () => One.TryPutAsync(key, "1", expected: null), () => One.AddAsync(key),
            () => One.RemoveAsync(key), () => One.TryRemoveAsync(key, default), () => One.ListAsync(key).CountAsync().AsTask(),
            () => One.WatchAsync(key).FirstAsync().AsTask(),
        ];

        foreach (var use in uses)
            Assert.Contains("reserved", (await Assert.ThrowsAsync<ArgumentException>(use)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_handler_refuses_origins_and_hides_reserved_keys()
    {
        await PutAroundReservedKeysAsync();
        await using var client = await ConnectAsync();

        Assert.StartsWith("ok=0&code=bad-request", await client.AskAsync("op=put&origin=worker-1&key=a&value=1", Eventually.Limit), StringComparison.Ordinal);
        Assert.StartsWith("ok=0&code=bad-request", await client.AskAsync("op=get&key=$rooms/secret", Eventually.Limit), StringComparison.Ordinal);
        Assert.StartsWith("ok=0&code=bad-request", await client.AskAsync("op=get&key=$aspnet/secret", Eventually.Limit), StringComparison.Ordinal);
        Assert.Equal("ok=1&keys=$a,$z&count=2&more=0", await client.AskAsync("op=list&prefix=$", Eventually.Limit));
    }

    protected static void AssertGrowing(EntryVersion[] versions) =>
        Assert.Equal(versions.Distinct().OrderBy(version => (version.Ownership, version.Start, version.Sequence)), versions);

    protected static async Task<StoreChange> NextAsync(IAsyncEnumerator<StoreChange> changes)
    {
        Assert.True(await changes.MoveNextAsync().AsTask().WaitAsync(Eventually.Limit));
        return changes.Current;
    }

    /// <summary>Connects to a worker with the handler <c>store</c>.</summary>
    protected abstract Task<TestClient> ConnectAsync();

    private async Task PutAroundReservedKeysAsync()
    {
        await Task.WhenAll(One.WithReservedKeys().PutAsync("$aspnet/secret", "2"), One.WithReservedKeys().PutAsync("$rooms/secret", "2"));
        await Task.WhenAll(One.PutAsync("$a", "1"), One.PutAsync("$z", "3"));
    }
}
