using System.Buffers;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using System.Net;
using System.Security.Claims;
using ClusterActors.Actors.Worker;
using ClusterActors.SignalR.Delivery;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.Http.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR.Connections;

/// <summary>
/// Presents a client of the worker to SignalR as a connection. The event loop writes the client's messages into a pipe, and
/// SignalR reads them on the thread pool, so a hub that blocks delays no other client.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "EndAsync stops the only timer of the cancellation sources.")]
internal sealed class HubSession : ConnectionContext, IHubSession, IDuplexPipe, IConnectionUserFeature, IHttpContextFeature, IHttpTransportFeature,
    IConnectionHeartbeatFeature, ITransferFormatFeature, IConnectionLifetimeNotificationFeature
{
    private static readonly PipeOptions InputOptions = new(useSynchronizationContext: false);

    // How long a busy hub may take to start the calls that a client sent before it disconnected.
    private static readonly TimeSpan LastCallsTimeout = TimeSpan.FromSeconds(1);

    // After its output has drained, a client has one more heartbeat in which its waiting pings are read.
    private const int TicksAfterWait = 2;

    private readonly Pipe _input = new(InputOptions);
    private readonly CancellationTokenSource _closed = new();
    private readonly CancellationTokenSource _closeRequested = new();
    private ImmutableArray<(Action<object> Callback, object State)> _heartbeats = [];
    private IDictionary<object, object?>? _items;
    private ClientWriter? _output;
    private int _pausedTicks;
    private Task _running = Task.CompletedTask;
    private volatile HubConnectionContext? _connection;

    public HubSession(string id, HubRoute route, HttpContext http)
    {
        (ConnectionId, Route, HttpContext, User) = (id, route, http, http.User);
        ConnectionClosed = _closed.Token;
        ConnectionClosedRequested = _closeRequested.Token;
        Transport = this;
        Features.Set(this);
        Features.Set<IConnectionUserFeature>(this);
        Features.Set<IHttpContextFeature>(this);
        Features.Set<IHttpTransportFeature>(this);
        Features.Set<IConnectionHeartbeatFeature>(this);
        Features.Set<ITransferFormatFeature>(this);
        Features.Set<IConnectionLifetimeNotificationFeature>(this);
        Features.Set(http.Features.Get<IHttpConnectionFeature>());
    }

    public HubRoute Route { get; }

    public FleetHub Hub => Route.Hub;

    public bool IsCloseRequested => _closeRequested.IsCancellationRequested;

    /// <summary>The accessor that hubs may use, if the application has registered one.</summary>
    public IHttpContextAccessor? Accessor { get; init; }

    /// <summary>The client. Valid from <see cref="Start"/> on.</summary>
    public IClient Client => _output!.Client;

    /// <summary>SignalR's side of the connection; null before its handshake and after its end.</summary>
    public HubConnectionContext? Connection
    {
        get => _connection;
        set => _connection = value;
    }

    public override string ConnectionId { get; set; }

    public override IFeatureCollection Features { get; } = new FeatureCollection(8);

    public override IDictionary<object, object?> Items
    {
        get => LazyInitializer.EnsureInitialized(ref _items, static () => new ConnectionItems(new ConcurrentDictionary<object, object?>(1, 0)));
        set => _items = value;
    }

    public override IDuplexPipe Transport { get; set; }

    public override EndPoint? RemoteEndPoint => Client.Remote;

    public override EndPoint? LocalEndPoint =>
        HttpContext?.Connection is { LocalIpAddress: { } address } local ? new IPEndPoint(address, local.LocalPort) : null;

    public PipeReader Input => _input.Reader;

    public PipeWriter Output => _output!;

    public ClaimsPrincipal? User { get; set; }

    public HttpContext? HttpContext { get; set; }

    public HttpTransportType TransportType => HttpTransportType.WebSockets;

    public TransferFormat SupportedFormats => TransferFormat.Text | TransferFormat.Binary;

    public TransferFormat ActiveFormat
    {
        get => _output!.Kind == MessageKind.Text ? TransferFormat.Text : TransferFormat.Binary;
        set => _output!.Kind = HubEncoder.KindOf(value);
    }

    public CancellationToken ConnectionClosedRequested { get; set; }

    /// <summary>Returns the session that the gate has created for a client.</summary>
    public static HubSession Of(IClient client) => (HubSession)client.State!;

    /// <summary>Returns the session behind a hub connection.</summary>
    /// <exception cref="InvalidOperationException">Another server, such as Kestrel, has accepted the connection.</exception>
    public static HubSession Of(IFeatureCollection features) => features.Get<HubSession>() ?? throw new InvalidOperationException(
        "This hub connection does not belong to a ClusterActors worker. Map the hub in AddClusterActorsHubs only, or with app.MapHub only and "
        + "call AddSignalR().AddClusterActors().");

    /// <summary>Starts the hub connection on the thread pool.</summary>
    public void Start(IClient client, HubSessions sessions)
    {
        _output = new ClientWriter(client);
        client.Encoder = Hub.BeforeHandshake;
        _running = RunAsync(sessions);
    }

    /// <summary>Passes a message to SignalR. The task waits while the hub has too much to read.</summary>
    public ValueTask ReceiveAsync(ReadOnlySpan<byte> message, CancellationToken cancellation)
    {
        _input.Writer.Write(message);
        return AwaitAsync(_input.Writer.FlushAsync(cancellation));

        static async ValueTask AwaitAsync(ValueTask<FlushResult> flush) => await flush.ConfigureAwait(false);
    }

    /// <summary>Reports that the client has disconnected, and waits for the hub's <see cref="Hub.OnDisconnectedAsync"/>.</summary>
    public async ValueTask EndAsync()
    {
        await _input.Writer.CompleteAsync().ConfigureAwait(false);
        _closed.CancelAfter(LastCallsTimeout);
        await _running.ConfigureAwait(false);
        await _closed.CancelAsync().ConfigureAwait(false);
    }

    /// <summary>Closes the connection and tells the client that it must not reconnect.</summary>
    public void ForbidReconnect(string reason)
    {
        if (Connection is { Protocol: var protocol })
            Client.Send(_output!.Kind, protocol.GetMessageBytes(new CloseMessage(reason, allowReconnect: false)).Span);

        // At any close code but 1000, the .NET client discards the messages that it has not read yet, and then reconnects.
        Client.Close(reason);
    }

    public void Leave()
    {
        if (Interlocked.Exchange(ref _connection, null) is { } connection)
            Hub.Leave(Client, connection.UserIdentifier);
    }

    /// <summary>Has SignalR close the connection and tell the client to reconnect.</summary>
    public void RequestClose() => _ = _closeRequested.CancelAsync();

    public override void Abort(ConnectionAbortedException abortReason) => _ = _closed.CancelAsync();

    public void OnHeartbeat(Action<object> action, object state) => ImmutableInterlocked.Update(ref _heartbeats, all => all.Add((action, state)));

    /// <summary>Lets SignalR send its pings and check its timeouts.</summary>
    public void Tick()
    {
        // The worker reads no pings from a client that is behind, so SignalR's timeout must wait. The worker closes that client
        // itself if it stops reading.
        _pausedTicks = _output!.IsWaiting ? TicksAfterWait : Math.Max(0, _pausedTicks - 1);
        foreach (var (callback, state) in _heartbeats)
        {
            if (_pausedTicks == 0 || state is not HubConnectionContext)
                callback(state);
        }
    }

    private async Task RunAsync(HubSessions sessions)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var http = HttpContext!;
        try
        {
            // The gate has checked the id, but two clients may have passed it together.
            if (!sessions.TryAdd(this))
                return;
            Accessor?.HttpContext = http;

            // Before SignalR's handshake, so that a client whose start has completed is known to all workers.
            await Hub.JoinAsync(Client).ConfigureAwait(false);
            await Route.Handler.OnConnectedAsync(this).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            sessions.Log.LogError(failure, "The connection {Connection} to the hub {Hub} has failed", ConnectionId, Hub.Path);
        }
        finally
        {
            sessions.Remove(this);
            Client.Close("the hub connection has ended");
            await _input.Reader.CompleteAsync().ConfigureAwait(false);
            await sessions.CompleteAsync(http).ConfigureAwait(false);
        }
    }
}
