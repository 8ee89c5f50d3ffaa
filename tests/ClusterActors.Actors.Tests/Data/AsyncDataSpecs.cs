using System.Text;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Tests.Gateway.Clients;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Actors.Tests.Data;

/// <summary>The store as asynchronous business code uses it.</summary>
public sealed class AsyncDataSpecs : IAsyncLifetime
{
    private readonly ScriptedHandler _handler = new(neverBlocks: false) { UsesData = true };
    private TestNode? _node;

    private IDataStore Data => _handler.Host.Data;

    public async Task InitializeAsync() => _node = await TestNode.StartAsync("clustersSwitch = 0, store.reserve = 0", _handler);

    public async Task DisposeAsync() => await _node!.DisposeAsync();

    [Fact]
    public async Task Text_and_bytes_and_JSON_are_stored_and_read_back()
    {
        await Data.PutAsync("text", "a");
        await Data.PutAsync("bytes", new byte[] { 0, 255 });
        await Data.PutJsonAsync("json", new Order("tea", 2));
        await Data.PutJsonAsync("typed", new Order("rum", 1), OrderJson.Default.Order);

        Assert.Equal("a", await Data.GetTextAsync("text"));
        Assert.Equal(new byte[] { 0, 255 }, (await Data.GetAsync("bytes"))!.Value.ToArray());
        Assert.Equal(new Order("tea", 2), await Data.GetJsonAsync<Order>("json"));
        Assert.Equal(new Order("rum", 1), await Data.GetJsonAsync("typed", OrderJson.Default.Order));
        Assert.Null(await Data.GetTextAsync("none"));
        Assert.Null(await Data.GetJsonAsync<Order>("none"));
    }

    [Fact]
    public async Task A_conditional_put_succeeds_only_if_the_entry_is_unchanged()
    {
        Assert.Equal(DataResult.Written, (await Data.PutAsync("a", "1", EntryCondition.Absent)).Result);
        Assert.Equal(DataResult.Conflict, (await Data.PutAsync("a", "2", EntryCondition.Absent)).Result);
        var entry = await Data.GetAsync("a");
        Assert.Equal(DataResult.Written, (await Data.PutAsync("a", "3", EntryCondition.Of(entry!.Version))).Result);

        Assert.Equal(DataResult.Conflict, (await Data.PutAsync("a", "4", EntryCondition.Of(entry.Version))).Result);
        Assert.Equal("3", await Data.GetTextAsync("a"));
    }

    [Fact]
    public async Task Entries_are_listed_with_their_values()
    {
        foreach (var key in new[] { "b/2", "a/1", "b/1", "b/3" })
            await Data.PutAsync(key, $"value of {key}");

        var listed = await Data.ListAsync("b/", after: "b/1");

        Assert.Equal(["b/2 value of b/2", "b/3 value of b/3"], listed.Select(entry => $"{entry.Key} {Encoding.UTF8.GetString(entry.Value.Value.Span)}"));
    }

    [Fact]
    public async Task Concurrent_additions_all_count_and_adding_to_a_non_integer_throws()
    {
        await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => Data.AddAsync("count", 2)));

        Assert.Equal("40", await Data.GetTextAsync("count"));
        await Data.PutAsync("text", "a");
        Assert.Contains("text because its value is not an integer", (await Assert.ThrowsAsync<InvalidOperationException>(() => Data.AddAsync("text"))).Message, StringComparison.Ordinal);
    }
}
