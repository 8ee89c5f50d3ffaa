using System.Collections.Concurrent;
using System.Net.WebSockets;
using ClusterActors.SignalR.Client;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.FleetTests.Rooms;

/// <summary>One user's page of a board of <see cref="LiveUpgradeSpecs"/>. It keeps posting, and records the replies, the views and the history.</summary>
internal sealed class BoardPage : IAsyncDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromMinutes(5);

    private readonly CancellationTokenSource _closed = new();
    private readonly HubConnection _connection;
    private readonly LiveOptions _options;
    private readonly Task _reading;
    private readonly Task _posting;
    private volatile bool _isPosting = true;

    /// <param name="board">The id of its room.</param>
    /// <param name="user">Its user, who is also its viewer.</param>
    /// <param name="ports">The client ports that it tries in turn.</param>
    public BoardPage(string board, string user, params int[] ports)
    {
        Board = board;
        User = user;
        var attempts = 0;
        _options = new LiveOptions { OnError = Errors.Enqueue };
        _connection = new HubConnectionBuilder()
            .WithUrl("http://127.0.0.1/board", HttpTransportType.WebSockets, options =>
            {
                options.SkipNegotiation = true;
                options.WebSocketFactory = (_, cancel) => ConnectAsync(ports[attempts++ % ports.Length], cancel);
            })
            .WithConnectTimeout()
            .WithAutomaticReconnect(new RetryForever())
            .Build();
        var started = _connection.StartWithRetryAsync(_options, _closed.Token);
        _reading = Task.WhenAll(
            ReadAsync(started, _connection.WatchAsync<View>("Watch", [board, user], _options, _closed.Token), Views),
            ReadAsync(started, _connection.FollowAsync<Post>("Posts", [board], _options, _closed.Token), History));
        _posting = PostAsync(started);
    }

    public string Board { get; }

    public string User { get; }

    /// <summary>Its own posts, each with the number that the command has returned.</summary>
    public ConcurrentQueue<FollowedEntry<Post>> Acknowledged { get; } = new();

    public ConcurrentQueue<View> Views { get; } = new();

    public ConcurrentQueue<FollowedEntry<Post>> History { get; } = new();

    /// <summary>The errors after which the client has tried again.</summary>
    public ConcurrentQueue<Exception> Errors { get; } = new();

    /// <summary>Whether both the view and the history have reached a post. Throws the error that has ended a command or a watch.</summary>
    public bool Shows(long number)
    {
        if ((_posting.Exception ?? _reading.Exception) is { } failure)
            throw failure;
        return Views.LastOrDefault()?.Count >= number && History.Count >= number;
    }

    /// <summary>Completes when the last command has its reply.</summary>
    public Task StopPostingAsync()
    {
        _isPosting = false;
        return _posting;
    }

    public override string ToString() =>
        $"{User} on {Board}: {Acknowledged.Count} replies, view {Views.LastOrDefault()?.Count}, {History.Count} entries, {Errors.LastOrDefault()?.Message}";

    public async ValueTask DisposeAsync()
    {
        await _closed.CancelAsync();
        await Task.WhenAll(_reading, _posting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _connection.DisposeAsync();
        _closed.Dispose();
    }

    private static async ValueTask<WebSocket> ConnectAsync(int port, CancellationToken cancel)
    {
        var socket = new ClientWebSocket { Options = { Proxy = null } };
        await socket.ConnectAsync(new Uri($"ws://127.0.0.1:{port}/board"), cancel);
        return socket;
    }

    private static async Task ReadAsync<T>(Task started, IAsyncEnumerable<T> items, ConcurrentQueue<T> received)
    {
        await started;
        await foreach (var item in items)
            received.Enqueue(item);
    }

    private async Task PostAsync(Task started)
    {
        await started;
        while (_isPosting)
        {
            var post = new Post(User, Acknowledged.Count);
            Acknowledged.Enqueue(new(await _connection.CommandAsync<long>("Post", [Board, post], CommandTimeout, _closed.Token), post));
            await Task.Delay(Pause, _closed.Token);
        }
    }

    internal sealed record Post(string User, int Serial);

    internal sealed record View(long Count, int Own, Post[] Latest);
}
