using System.Net;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Messages;
using ClusterActors.SignalR.Connections;
using ClusterActors.SignalR.Delivery;
using ClusterActors.Worker.Clients;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.Http.Connections.Features;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;

namespace ClusterActors.SignalR.Kestrel;

/// <summary>A hub connection of the application's server as a client of the worker. All messages are written through SignalR.</summary>
internal sealed class KestrelSession : HostedClient, IHubSession
{
    // How long a client that does not read may delay its close.
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    private readonly HubConnectionContext _connection;
    private readonly HostedClients _clients;
    private readonly int _port;
    private readonly bool _isEncrypted;
    private volatile EarlyMessages? _early;
    private AbortObserver? _contextOfFilters;
    private int _hasLeft;

    private KestrelSession(FleetHub hub, HubConnectionContext connection, HostedClients clients, string id)
        : base(clients, id)
    {
        var http = connection.GetHttpContext();
        (Hub, _connection, _port, _isEncrypted) = (hub, connection, http?.Connection.LocalPort ?? 0, http?.Request.IsHttps == true);
        (_clients, State, Encoder) = (clients, this, hub.EncoderOf(connection.Protocol));
        _early = new(message => _ = IsGone ? Task.CompletedTask : WriteNow(message).AsTask());
    }

    public FleetHub Hub { get; }

    public IClient Client => this;

    public HubConnectionContext? Connection => IsGone ? null : _connection;

    /// <summary>Gives a connection the id that <see cref="NegotiatePolicy"/> has told its client, and creates its session.</summary>
    public static KestrelSession Create(FleetHub hub, HubConnectionContext connection, HostedClients clients, string node)
    {
        var id = ConnectionIds.Of(node, connection.ConnectionId);
        if (!ConnectionIds.TryGetNode(id, out _))
            id = ConnectionIds.Of(node, ConnectionIds.CreateKey());
        var identity = connection.Features.Get<IConnectionIdFeature>()
            ?? throw new InvalidOperationException("The id of this hub connection cannot be set. Map the hub with app.MapHub.");
        identity.ConnectionId = id;
        var remote = connection.GetHttpContext()?.Connection;
        return new KestrelSession(hub, connection, clients, id)
        {
            Remote = new IPEndPoint(
                remote?.RemoteIpAddress is { IsIPv4MappedToIPv6: true } mapped ? mapped.MapToIPv4() : remote?.RemoteIpAddress ?? IPAddress.None,
                remote?.RemotePort ?? 0),
            Admission = connection.UserIdentifier is { } user ? ClientAdmission.Anonymous with { User = user } : ClientAdmission.Anonymous,
        };
    }

    public override ClientView Describe() => new(
        Id,
        Remote.ToString(),
        _port,
        (long)Age.TotalMilliseconds,
        _connection.Features.Get<IHttpTransportFeature>()?.TransportType == HttpTransportType.WebSockets,
        _isEncrypted)
    { User = Admission.User };

    public Task WriteAsync(HubConnectionContext connection, HubMessage message, CancellationToken cancellation)
    {
        if (!MustDivert && _early is not { IsHolding: true })
            return connection.WriteAsync(message, cancellation).AsTask();

        // The caller may change the arguments once this method has returned.
        var serialized = new SerializedHubMessage(message);
        var bytes = new ExchangeMessage(HubEncoder.KindOf(connection.Protocol.TransferFormat), serialized.GetSerializedMessage(connection.Protocol));

        // A hub can abort its connection without awaiting this message, so it must be held by then.
        if (!MustDivert)
            return HoldOrWriteAsync();
        var write = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        Divert(() => write.SetResult(HoldOrWriteAsync()));
        return write.Task.Unwrap();

        Task HoldOrWriteAsync() =>
            _early?.TryHold(bytes, isBroadcast: false) == true ? Task.CompletedTask : connection.WriteAsync(serialized, cancellation).AsTask();
    }

    public void Attach(Hub hub) => _early?.Attach(hub);

    // A filter's context cannot be replaced later. The disconnect has the same one, because a filter may look for the one that it has stored.
    public HubLifetimeContext ForFilters(HubLifetimeContext context) =>
        new(_contextOfFilters ??= new(context.Context, () => _early?.Reject()), context.ServiceProvider, context.Hub);

    public void Accept()
    {
        _early?.Release();
        _early = null;
    }

    public void Leave()
    {
        _early?.Reject();
        if (Interlocked.Exchange(ref _hasLeft, 1) == 0)
            _clients.Remove(this);
    }

    public void RequestClose() => Dismiss(new(Protocol.Frames.CloseCode.GoingAway, "this server is moving its clients"));

    protected override ValueTask Write(ExchangeMessage message) => _early?.TryHold(message, isBroadcast: false) == true ? default : WriteNow(message);

    protected override ValueTask WriteFromGroup(ExchangeMessage message, string group) =>
        _early?.TryHold(message, isBroadcast: !IsGroupOfUser(group)) == true ? default : WriteNow(message);

    protected override void CloseConnection(string reason, bool mayReturn) => _ = CloseAsync(reason, mayReturn);

    private bool IsGroupOfUser(string group) => Admission.User is { } user && group == Hub.Names.OfUser(user);

    private ValueTask WriteNow(ExchangeMessage message) =>
        _connection.WriteAsync(new SerializedHubMessage([new SerializedMessage(_connection.Protocol.Name, message.Payload)]));

    private async Task CloseAsync(string reason, bool mayReturn)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        _early?.Reject();

        // It follows the messages that wait to be written. SignalR's own close message has no reason, and would not wait for them.
        var close = new CloseMessage(mayReturn ? null : reason, mayReturn);
        await _connection.WriteAsync(close).AsTask().WaitAsync(CloseTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (mayReturn && _connection.Features.Get<IConnectionLifetimeNotificationFeature>() is { } lifetime)
            lifetime.RequestClose();
        else
            _connection.Abort();
    }
}
