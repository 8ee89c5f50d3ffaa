using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using System.Threading.Channels;
using ClusterActors.SignalR.Client;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

/// <summary>The .NET client for views and histories, against a hub whose streams the test writes.</summary>
public sealed class LiveClientSpecs : IAsyncLifetime, IDisposable
{
    public sealed record PackedPatch(string Json);

    public abstract record Note;

    public sealed record Said(string Text) : Note;

    public sealed record OpenedStream(long After, ChannelWriter<object> Items, HubCallerContext Context, CancellationToken Cancelled)
    {
        public void Send(params object[] items) => Array.ForEach(items, item => Items.TryWrite(item));

        public void Patch(string json) => Send(JsonElement.Parse(json));
    }

    public sealed class ScriptedHub(Channel<OpenedStream> streams) : Hub
    {
        public ChannelReader<object> Read(long after, CancellationToken cancel)
        {
            var items = Channel.CreateUnbounded<object>();
            streams.Writer.TryWrite(new(after, items.Writer, Context, cancel));
            return items.Reader;
        }
    }

    private readonly Channel<OpenedStream> _streams = Channel.CreateUnbounded<OpenedStream>();
    private readonly ConcurrentQueue<HttpStatusCode> _refusals = new();
    private readonly ConcurrentQueue<string> _errors = new();
    private readonly CancellationTokenSource _limit = new(Eventually.Limit);
    private WebApplication _app = null!;
    private volatile bool _isLoginExpired;
    private int _requestsToIgnore;

    private LiveOptions Options => new() { OnError = failure => _errors.Enqueue(failure.Message) };

    public async Task InitializeAsync()
    {
        var builder = WebFleet.CreateBuilder();
        builder.Services.AddSingleton(_streams).AddSignalR().AddMessagePackProtocol();
        _app = builder.Build();
        _app.Use((http, next) =>
        {
            if (Interlocked.Decrement(ref _requestsToIgnore) >= 0)
                return Task.Delay(Timeout.Infinite, http.RequestAborted);
            var status = HttpStatusCode.Unauthorized;
            if (!_isLoginExpired && !_refusals.TryDequeue(out status))
                return next(http);
            http.Response.StatusCode = (int)status;
            return Task.CompletedTask;
        });
        _app.MapHub<ScriptedHub>("/scripted");
        await _app.StartAsync();
    }

    public Task DisposeAsync() => _app.DisposeAsync().AsTask();

    public void Dispose() => _limit.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_patch_changes_the_view(bool messagePack)
    {
        (string Before, string Patch, string After)[] cases =
        [
            ("'a'", "{'op':'append','path':'','value':'b'}", "'ab'"),
            ("{'a':1}", "{'op':'replace','path':'','value':null}", "null"),
            ("{'a':1,'A':2}", "{'op':'remove','path':'/a'},{'op':'replace','path':'/A','value':null}", "{'A':null}"),
            ("{}", "{'op':'add','path':'/c','value':{'d':''}},{'op':'append','path':'/c/d','value':'e'}", "{'c':{'d':'e'}}"),
            ("[1,2,3]", "{'op':'remove','path':'/0'},{'op':'add','path':'/1','value':4},{'op':'replace','path':'/0','value':7}", "[7,4,3]"),
            ("[]", "{'op':'add','path':'/0','value':[1]},{'op':'add','path':'/0/-','value':2}", "[[1,2]]"),
            ("{'a/b':{'~1':''}}", "{'op':'append','path':'/a~1b/~01','value':'c'}", "{'a/b':{'~1':'c'}}"),
        ];
        await using var connection = CreateConnection(messagePack);
        await using var views = connection.WatchAsync<JsonElement>("Read", [0], Options).GetAsyncEnumerator(_limit.Token);
        var next = views.MoveNextAsync().AsTask();
        await connection.StartAsync();
        var stream = await AcceptAsync();

        foreach (var (before, patch, after) in cases)
        {
            await ExpectAsync($"{{'op':'replace','path':'','value':{before}}}", before);
            await ExpectAsync(patch, after);
        }

        Assert.Empty(_errors);

        async Task ExpectAsync(string operations, string view)
        {
            var json = $"[{operations.Replace('\'', '"')}]";
            stream.Send(messagePack ? new PackedPatch(json) : JsonElement.Parse(json));
            Assert.True(await (next ?? views.MoveNextAsync().AsTask()));
            next = null;
            Assert.Equal(view.Replace('\'', '"'), views.Current.GetRawText());
        }
    }

    [Fact]
    public async Task A_failed_stream_is_reported_and_opened_again_and_leaving_the_loop_ends_it()
    {
        await using var connection = CreateConnection();
        await connection.StartAsync();
        var first = connection.WatchAsync<int>("Read", [0], Options).FirstAsync(_limit.Token).AsTask();

        (await AcceptAsync()).Patch("""{"price":1}""");
        (await AcceptAsync()).Patch("""[{"op":"append","path":"/text","value":"a"}]""");
        var stream = await AcceptAsync();
        stream.Patch("""[{"op":"replace","path":"","value":7}]""");

        Assert.Equal(7, await first);
        Assert.Collection(_errors, error => Assert.Matches("WatchChangesAsync", error), error => Assert.Matches("\"/text\" does not fit", error));
        await Eventually.HoldsAsync(() => stream.Cancelled.IsCancellationRequested, "the server's stream is cancelled");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Slow")]
    public async Task Entries_arrive_once_through_a_reconnect_a_restart_and_a_deletion(bool messagePack)
    {
        await using var connection = CreateConnection(messagePack);
        var seen = new ConcurrentQueue<string>();
        var options = new LiveOptions { After = 4, OnError = Options.OnError, OnTrimmed = first => seen.Enqueue($"from {first}") };
        var reading = ReadAsync();
        await connection.StartAsync();

        // The first item shows the protocol. MessagePack then needs a new stream.
        if (messagePack)
            (await AcceptAsync()).Send(new FollowedEntry<string>(5, "line 5"));
        var stream = await DeliverAsync(after: 4, 5);
        stream.Context.Features.Get<IConnectionLifetimeNotificationFeature>()!.RequestClose();
        await DeliverAsync(after: 5, 5, 6);
        await connection.StopAsync();
        await connection.StartAsync();
        (await DeliverAsync(after: 6, 7)).Items.Complete(new HubException("The history begins at entry 1. (trimmed)"));
        await DeliverAsync(after: 0, 1);
        await connection.DisposeAsync();

        await Assert.ThrowsAsync<ObjectDisposedException>(() => reading);
        Assert.Equal(["line 5", "line 6", "line 7", "from 1", "line 1"], seen);

        async Task ReadAsync()
        {
            await foreach (var entry in connection.FollowAsync<string>("Read", [], options, _limit.Token))
                seen.Enqueue(entry.Value);
        }

        async Task<OpenedStream> DeliverAsync(long after, params long[] numbers)
        {
            var opened = await AcceptAsync();
            Assert.Equal(after, opened.After);
            opened.Send([.. numbers.Select(number => new FollowedEntry<string>(number, $"line {number}"))]);
            await Eventually.HoldsAsync(() => seen.Contains($"line {numbers[^1]}"), $"entry {numbers[^1]} arrives");
            return opened;
        }
    }

    [Fact]
    public async Task An_entry_of_another_type_is_reported_and_the_next_one_arrives()
    {
        await using var connection = CreateConnection();
        await connection.StartAsync();
        var first = connection.FollowAsync<int>("Read", [], Options).FirstAsync(_limit.Token).AsTask();

        (await AcceptAsync()).Send(new FollowedEntry<string>(1, "text"), new FollowedEntry<int>(2, 2));

        Assert.Equal(new(2, 2), await first);
        Assert.StartsWith("Entry 1 of Read does not fit Int32", Assert.Single(_errors), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_client_with_Newtonsoft_reads_derived_entries_from_a_server_without_it()
    {
        await using var connection = new HubConnectionBuilder().WithUrl($"{_app.Urls.Single()}/scripted").AddNewtonsoftJsonProtocol().Build();
        await connection.StartAsync();
        var first = connection.FollowAsync<Note>("Read", [], Options).FirstAsync(_limit.Token).AsTask();

        (await AcceptAsync()).Send(JsonElement.Parse("""{"number":1,"value":{"$type":"Said","text":"a"}}"""));

        Assert.Equal(new(1, new Said("a")), await first);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_follower_begins_with_the_last_entries_and_gets_edits(bool messagePack)
    {
        FollowedChange<string>[] changes =
            [new(7, FollowedChangeKind.Appended, "a"), new(3, FollowedChangeKind.Replaced, "b"), new(7, FollowedChangeKind.Erased, null)];
        await using var connection = CreateConnection(messagePack);
        await connection.StartAsync();
        var reading = connection.FollowChangesAsync<string>("Read", [], new() { Last = 50 }).Take(3).ToListAsync(_limit.Token).AsTask();

        if (messagePack)
            (await AcceptAsync()).Send(changes[0]);
        var stream = await AcceptAsync();
        stream.Send(changes);

        Assert.Equal(-50, stream.After);
        Assert.Equal(changes, await reading);
    }

    [Fact]
    public async Task The_stream_of_a_slow_follower_is_closed_until_it_has_caught_up()
    {
        await using var connection = CreateConnection();
        await connection.StartAsync();
        await using var entries = connection.FollowAsync<int>("Read", [], Options).GetAsyncEnumerator(_limit.Token);
        var next = entries.MoveNextAsync().AsTask();
        var stream = await AcceptAsync();
        stream.Send(new FollowedEntry<int>(1, 0));
        await next;

        stream.Send([.. Enumerable.Range(2, 1500).Select(number => new FollowedEntry<int>(number, 0))]);
        await Eventually.HoldsAsync(() => stream.Cancelled.IsCancellationRequested, "the server's stream is cancelled");
        for (var number = 2; number <= 1001; number++)
            Assert.True(await entries.MoveNextAsync() && entries.Current.Number == number);
        next = entries.MoveNextAsync().AsTask();
        stream = await AcceptAsync();
        stream.Send(new FollowedEntry<int>(1002, 0));

        Assert.True(await next);
        Assert.Equal((1001, 1002), (stream.After, entries.Current.Number));
        Assert.Empty(_errors);
    }

    [Fact]
    public async Task Patches_are_applied_while_the_reader_pauses_and_it_then_gets_the_newest_view()
    {
        await using var connection = CreateConnection();
        await connection.StartAsync();
        await using var views = connection.WatchAsync<int>("Read", [0], Options).GetAsyncEnumerator(_limit.Token);
        var next = views.MoveNextAsync().AsTask();
        var stream = await AcceptAsync();
        stream.Patch("""[{"op":"replace","path":"","value":0}]""");
        await next;

        for (var view = 1; view <= 100; view++)
            stream.Patch($$"""[{"op":"replace","path":"","value":{{view}}}]""");
        stream.Items.Complete();
        await AcceptAsync();

        Assert.True(await views.MoveNextAsync());
        Assert.Equal(100, views.Current);
    }

    [Theory]
    [InlineData(false, 1, 0)]
    [InlineData(false, 2, 1)]
    [InlineData(true, 1, 1)]
    public async Task Only_a_first_refusal_by_access_rules_before_any_item_is_not_reported(bool hasItem, int refusals, int reported)
    {
        await using var connection = CreateConnection();
        await connection.StartAsync();
        var reading = connection.FollowAsync<int>("Read", [], Options).FirstAsync(entry => entry.Number == 2, _limit.Token).AsTask();

        for (var i = 0; i < refusals; i++)
        {
            var stream = await AcceptAsync();
            if (hasItem)
                stream.Send(new FollowedEntry<int>(1, 1));
            stream.Items.Complete(new HubException("You are not allowed to read this room. (forbidden)"));
        }

        (await AcceptAsync()).Send(new FollowedEntry<int>(2, 2));

        await reading;
        Assert.Equal(reported, _errors.Count);
    }

    [Fact]
    public async Task A_refused_follower_is_not_live_while_it_waits_for_its_second_attempt()
    {
        await using var connection = CreateConnection();
        await connection.StartAsync();
        var reading = connection.FollowAsync<int>("Read", [], Options).FirstAsync(_limit.Token).AsTask();
        var stream = await AcceptAsync();
        await connection.WatchStatusAsync().FirstAsync(status => status.State == LiveState.Live, _limit.Token);
        var change = connection.WatchStatusAsync().FirstAsync(status => status.State != LiveState.Live, _limit.Token).AsTask();

        stream.Items.Complete(new HubException("You are not allowed to read this room. (forbidden)"));

        Assert.Equal(new LiveStatus(LiveState.Reconnecting, null), await change);
        (await AcceptAsync()).Send(new FollowedEntry<int>(1, 1));
        await reading;
    }

    [Fact]
    public async Task An_overloaded_instance_is_no_refusal_and_is_asked_again_after_a_pause()
    {
        await using var connection = CreateConnection();
        await connection.StartAsync();
        var reading = connection.WatchAsync<int>("Read", [0], Options).FirstAsync(_limit.Token).AsTask();
        var stream = await AcceptAsync();
        var refusedAt = TimeProvider.System.GetTimestamp();

        stream.Items.Complete(new HubException("The server cannot take another watch now. Try again later. (overloaded)"));

        Assert.Equal(LiveState.Reconnecting, (await connection.WatchStatusAsync().FirstAsync(status => status.Error is not null, _limit.Token)).State);
        (await AcceptAsync()).Patch("""[{"op":"replace","path":"","value":1}]""");
        Assert.InRange(TimeProvider.System.GetElapsedTime(refusedAt).TotalSeconds, 0.9, double.MaxValue);
        Assert.Equal(1, await reading);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_status_follows_a_refused_stream_an_expired_login_and_a_final_close()
    {
        await using var connection = CreateConnection();
        var reading = connection.WatchAsync<int>("Read", [0], Options).CountAsync(_limit.Token).AsTask();
        await StatusAsync(LiveState.Reconnecting);
        await connection.StartAsync();

        (await AcceptAsync()).Items.Complete(new HubException("You were removed."));
        Assert.EndsWith("You were removed.", (await StatusAsync(LiveState.Refused)).Error!.Message, StringComparison.Ordinal);
        var stream = await GoLiveAsync();

        _isLoginExpired = true;
        stream.Context.Features.Get<IConnectionLifetimeNotificationFeature>()!.RequestClose();
        Assert.Equal(HttpStatusCode.Unauthorized, Assert.IsType<HttpRequestException>((await StatusAsync(LiveState.Refused)).Error).StatusCode);
        await Eventually.HoldsAsync(() => _errors.Any(error => error.Contains("401", StringComparison.Ordinal)), "the denial is reported");
        _isLoginExpired = false;
        stream = await GoLiveAsync();

        stream.Context.Abort();
        await StatusAsync(LiveState.Refused);
        await connection.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => reading);

        ValueTask<LiveStatus> StatusAsync(LiveState state) => connection.WatchStatusAsync().FirstAsync(status => status.State == state, _limit.Token);

        async Task<OpenedStream> GoLiveAsync()
        {
            var opened = await AcceptAsync();
            opened.Patch("""[{"op":"replace","path":"","value":1}]""");
            await StatusAsync(LiveState.Live);
            return opened;
        }
    }

    [Fact]
    public async Task An_attempt_that_gets_no_reply_is_given_up_and_silence_is_noticed_after_20_seconds()
    {
        await using var connection = new HubConnectionBuilder()
            .WithUrl($"{_app.Urls.Single()}/scripted").WithConnectTimeout(TimeSpan.FromMilliseconds(500)).Build();
        _requestsToIgnore = 1;

        await connection.StartWithRetryAsync(Options, _limit.Token);

        Assert.StartsWith("The server has not accepted the connection", _errors.First(), StringComparison.Ordinal);
        Assert.Equal(TimeSpan.FromSeconds(20), connection.ServerTimeout);
    }

    [Fact]
    public async Task An_attempt_whose_token_never_comes_is_given_up()
    {
        var calls = 0;
        await using var connection = new HubConnectionBuilder()
            .WithUrl($"{_app.Urls.Single()}/scripted", http => http.AccessTokenProvider = GetTokenAsync)
            .WithConnectTimeout(TimeSpan.FromMilliseconds(500)).Build();

        await connection.StartWithRetryAsync(Options, _limit.Token).WaitAsync(_limit.Token);

        Assert.StartsWith("The server has not accepted the connection", _errors.First(), StringComparison.Ordinal);

        async Task<string?> GetTokenAsync()
        {
            if (Interlocked.Increment(ref calls) == 1)
                await Task.Delay(Timeout.Infinite, _limit.Token);
            return "token";
        }
    }

    [Fact]
    public async Task The_first_start_is_retried_unless_it_is_denied()
    {
        await using var connection = CreateConnection();
        _refusals.Enqueue(HttpStatusCode.Unauthorized);
        _refusals.Enqueue(HttpStatusCode.ServiceUnavailable);

        await Assert.ThrowsAsync<HttpRequestException>(() => connection.StartWithRetryAsync(Options, _limit.Token));
        await connection.StartWithRetryAsync(Options, _limit.Token);

        Assert.Equal(HubConnectionState.Connected, connection.State);
        Assert.Contains(_errors, error => error.Contains("503", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(0, 0.5)]
    [InlineData(long.MaxValue, 5)]
    public void Reconnect_delays_are_random_and_bounded(long failures, double maxSeconds)
    {
        var delays = Enumerable.Range(0, 100).Select(_ => new RetryForever().NextRetryDelay(new() { PreviousRetryCount = failures })!.Value).ToHashSet();

        Assert.True(delays.Count > 1);
        Assert.All(delays, delay => Assert.InRange(delay.TotalSeconds, 0, maxSeconds));
    }

    private HubConnection CreateConnection(bool messagePack = false)
    {
        var builder = new HubConnectionBuilder().WithUrl($"{_app.Urls.Single()}/scripted").WithAutomaticReconnect(new RetryForever());
        var connection = (messagePack ? builder.AddMessagePackProtocol() : builder).Build();
        connection.ServerTimeout = connection.HandshakeTimeout = Eventually.Limit;
        return connection;
    }

    private ValueTask<OpenedStream> AcceptAsync() => _streams.Reader.ReadAsync(_limit.Token);
}
