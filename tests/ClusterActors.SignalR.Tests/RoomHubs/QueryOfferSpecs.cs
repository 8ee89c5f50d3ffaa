using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.ComponentModel.DataAnnotations;
using System.Text.Json;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Client;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>The queries that a hub offers with <c>Watch</c>, on the wire and in the .NET client.</summary>
public sealed class QueryOfferSpecs(QueryOfferSpecs.Site site) : IClassFixture<QueryOfferSpecs.Site>, IDisposable
{
    public sealed record Add(string Word) : IRoomCall;

    public sealed record Find([property: RegularExpression("[a-z0-9]*")] string Start) : IRoomQuery<string[]>;

    public sealed record Audit : IRoomQuery<long>;

    public sealed record Lookup : IRoomQuery<int>;

    /// <summary>A user whose name is a word is banned.</summary>
    [Room("words")]
    public sealed class WordsRoom : Room<ImmutableList<string>>, IRoomAccess
    {
        public bool Allows(string? user, RoomAccess access) => !State.Contains(user!);

        public void Handle(Add add) => Save(State.Add(add.Word));

        public string[] Handle(Find find) => [.. State.Where(word => word.StartsWith(find.Start, StringComparison.Ordinal))];

        public long Handle(Audit audit) => long.MaxValue;

        public Task<int> HandleAsync(Lookup lookup) => Task.FromResult(State.Count);

        protected override ImmutableList<string> Initial() => [];
    }

    /// <summary>Counts the watches that reach the server for each room.</summary>
    public sealed class Counter : IHubFilter
    {
        public ConcurrentDictionary<string, int> Watches { get; } = new();

        public ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
        {
            if (invocationContext is { HubMethodName: "WatchRoomAsync", HubMethodArguments: [_, _, string id, _] })
                Watches.AddOrUpdate(id, 1, (_, count) => count + 1);
            return next(invocationContext);
        }
    }

    public sealed class Site() : RoomHubSite(
        builder => builder.Services.AddSingleton<Counter>().AddRoom<WordsRoom>().AddSignalR(hubs => hubs.AddFilter<Counter>()),
        app => app.MapRoomHub("/rooms", offer => offer.Room<WordsRoom>(RoomIds.Existing).Call<Add>().Call<Lookup>().Watch<Find>().Watch<Audit>("staff")));

    private sealed record Watch(ConcurrentQueue<string> Results, ConcurrentQueue<string> Errors);

    private readonly string _id = Guid.NewGuid().ToString("N");
    private readonly CancellationTokenSource _limit = new(Eventually.Limit);

    public void Dispose()
    {
        _limit.Cancel();
        _limit.Dispose();
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task An_awaited_call_is_in_each_query_and_a_query_can_be_called_once()
    {
        await AddAsync("zero");
        await using var connection = await site.ConnectAsync("ann");
        var room = connection.GetRoom("words", _id);
        var (a, b) = (Start(room, "a"), Start(room, "b"));
        List<string> words = [];

        foreach (var word in Enumerable.Range(0, 10).Select(number => $"a{number}"))
        {
            words.Add(word);
            await room.CallAsync("Add", new Add(word)).WaitAsync(TimeSpan.FromSeconds(9));
            Assert.Equal(string.Join(' ', words), a.Results.Last());
        }

        Assert.Equal([""], b.Results);
        Assert.Equal(words, await room.CallAsync<string[]>("Find", new Find("a")));
    }

    [Fact]
    public async Task A_user_who_loses_access_gets_a_refusal_and_no_further_result()
    {
        await AddAsync("ant");
        await using var page = await PageWireSpecs.GreetAsync(site);
        await using var items = Open(page, "Find", """{"start":"a"}""").GetAsyncEnumerator(_limit.Token);
        Assert.True(await items.MoveNextAsync());
        Assert.Equal("""["ant"]""", items.Current.GetProperty("patch")[0].GetProperty("value").GetRawText());

        await AddAsync("ann");

        Assert.True(await items.MoveNextAsync());
        Assert.Equal("refused forbidden False", PageWireSpecs.FactsOf(items.Current.GetProperty("error")));
    }

    [Theory]
    [InlineData("ann", "Lookup", "{}", "not-offered")]
    [InlineData("ann", "Find", "{}", "invalid-argument")]
    [InlineData("ann", "Find", """{"start":"a","end":"b"}""", "invalid-argument")]
    [InlineData("ann", "Find", """{"start":"A"}""", "invalid-argument")]
    [InlineData("ann", "Find", """{"start":"LONG"}""", "too-large")]
    [InlineData("ann", "Audit", "{}", "forbidden")]
    [InlineData("boss", "Audit", "{}", "out-of-range")]
    public async Task A_watch_has_the_checks_of_a_call_and_of_a_view(string user, string name, string input, string code)
    {
        await AddAsync("zero");
        await using var page = await site.ConnectAsync(user);
        await page.InvokeAsync("ClusterActors.Hello");

        var item = await Open(page, name, input.Replace("LONG", new string('a', 5000), StringComparison.Ordinal)).FirstAsync(_limit.Token);

        Assert.Equal($"refused {code} False", PageWireSpecs.FactsOf(item.GetProperty("error")));
    }

    [Fact]
    public async Task A_watch_needs_an_existing_room_and_a_single_call_needs_the_policy_of_the_watch()
    {
        await using var page = await PageWireSpecs.GreetAsync(site);

        var missing = await Open(page, "Find", """{"start":""}""").FirstAsync(_limit.Token);
        await AddAsync("zero");
        var called = await page.InvokeAsync<JsonElement>("ClusterActors.Call", "words", _id, "Audit", new { }, $"command({_id},1,1)");

        Assert.All([missing.GetProperty("error"), called], error => Assert.Equal("refused forbidden False", PageWireSpecs.FactsOf(error)));
    }

    [Fact]
    public async Task A_connection_watches_100_queries_and_an_ended_one_frees_its_place()
    {
        await AddAsync("zero");
        await using var page = await PageWireSpecs.GreetAsync(site);
        using var first = new CancellationTokenSource();
        var refused = await Open(page, "Find", "{}").ToListAsync(_limit.Token);
        var admitted = await Task.WhenAll(Enumerable.Range(0, 100).Select(number => FirstAsync(number == 0 ? first.Token : _limit.Token)));

        var further = await FirstAsync(_limit.Token);
        await first.CancelAsync();

        Assert.Single(refused);
        Assert.All(admitted, item => Assert.True(item.TryGetProperty("patch", out _), $"{item}"));
        Assert.Equal("unavailable overloaded False", PageWireSpecs.FactsOf(further.GetProperty("error")));
        while (!(await FirstAsync(_limit.Token)).TryGetProperty("patch", out _))
            _limit.Token.ThrowIfCancellationRequested();

        async Task<JsonElement> FirstAsync(CancellationToken end) =>
            await (await page.StreamAsChannelAsync<JsonElement>("ClusterActors.Query", "words", _id, "Find", new Find(""), end))
                .ReadAllAsync(end).FirstAsync(end);
    }

    [Fact]
    public async Task The_client_keeps_queries_beyond_the_limit_and_large_inputs_from_the_server()
    {
        await AddAsync("zero");
        await using var connection = await site.ConnectAsync("ann");
        var room = connection.GetRoom("words", _id);

        var large = Start(room, new string('a', 200_000));
        var watches = Enumerable.Range(0, 120).Select(number => Start(room, $"{number}")).ToList();
        await Eventually.HoldsAsync(() => watches.Append(large).All(watch => !watch.Results.IsEmpty || !watch.Errors.IsEmpty), "each watch has an answer");
        await room.CallAsync("Add", new Add("x")).WaitAsync(TimeSpan.FromSeconds(9));

        Assert.Equal(["too-large"], large.Errors.Distinct());
        Assert.Equal(Enumerable.Repeat("overloaded", 20), watches.SelectMany(watch => watch.Errors.Distinct()));
        Assert.Equal(100, site.App.Services.GetRequiredService<Counter>().Watches[_id]);
    }

    private Task AddAsync(string word) => site.App.Services.GetRequiredService<IRooms>().Get<WordsRoom>(_id).AsServer().CallAsync(new Add(word));

    private IAsyncEnumerable<JsonElement> Open(HubConnection page, string name, string input) =>
        page.StreamAsync<JsonElement>("ClusterActors.Query", "words", _id, name, JsonElement.Parse(input));

    private Watch Start(RemoteRoom room, string start)
    {
        var watch = new Watch([], []);
        _ = ReadAsync();
        return watch;

        async Task ReadAsync()
        {
            var options = new LiveOptions { OnError = failure => watch.Errors.Enqueue((failure as StreamException)?.Code ?? failure.Message) };
            await foreach (var words in room.WatchAsync<string[]>("Find", new Find(start), options, _limit.Token).ConfigureAwait(false))
                watch.Results.Enqueue(string.Join(' ', words));
        }
    }
}
