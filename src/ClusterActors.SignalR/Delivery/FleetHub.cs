using System.Collections.Frozen;
using System.Diagnostics;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Telemetry;
using ClusterActors.Protocol.Messages;
using ClusterActors.SignalR.Connections;
using ClusterActors.SignalR.Telemetry;
using ClusterActors.Worker.Groups;
using ClusterActors.Worker.Hosting;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ClusterActors.SignalR.Delivery;

/// <summary>One hub's connections and groups across the fleet. Thread-safe.</summary>
internal sealed class FleetHub
{
    private sealed record Address(string Path, HubGroupNames Names, FrozenDictionary<string, HubEncoder> Encoders, HubEncoder BeforeHandshake);

    private readonly BusinessHost _host;
    private readonly HubSessions _sessions;
    private readonly WorkerLifetime _lifetime;
    private readonly LargeMessages _large;
    private readonly CallWindow _messages;
    private readonly IHubProtocol[] _protocols;
    private readonly Func<string> _findPath;
    private volatile Address? _address;
    private volatile bool _hasWarnedOfRoomGroup;

    private FleetHub(string name, Func<string> findPath, IHubProtocol[] protocols, IServiceProvider services)
    {
        Results = services.GetRequiredService<ClientResults>();
        _host = services.GetRequiredService<BusinessHost>();
        _sessions = services.GetRequiredService<HubSessions>();
        _lifetime = services.GetRequiredService<WorkerLifetime>();
        _large = services.GetRequiredService<LargeMessages>();
        _messages = HubMeasurement.MetricsOf(services).MessagesOf(name);
        _protocols = protocols;
        _findPath = findPath;
    }

    /// <summary>The first path at which the hub is mapped. It identifies the hub in the fleet.</summary>
    public string Path => Bound.Path;

    public HubGroupNames Names => Bound.Names;

    /// <summary>The encoder of a connection that has not chosen its protocol yet.</summary>
    public IMessageEncoder BeforeHandshake => Bound.BeforeHandshake;

    /// <summary>
    /// Whether a send to a group waits until this worker's members have the message. SignalR writes the result of a hub method
    /// straight to a connection of the application's server, so the result would otherwise overtake that message.
    /// </summary>
    public bool WaitsForMembers { get; set; }

    public ClientResults Results { get; }

    /// <inheritdoc cref="BusinessHost.Groups"/>
    public GroupService Groups => _host.Groups;

    // An application's endpoints are known only when its server starts, and its hosted services can send before that.
    private Address Bound => _address ?? Bind();

    /// <param name="findPath">Returns the hub's path. It is first called when the worker has started, or a client connects.</param>
    /// <param name="services">The application's services.</param>
    public static FleetHub Create<THub>(Func<string> findPath, IServiceProvider services)
        where THub : Hub
    {
        var supported = services.GetRequiredService<IOptions<HubOptions<THub>>>().Value.SupportedProtocols
            ?? services.GetRequiredService<IOptions<HubOptions>>().Value.SupportedProtocols;
        var protocols = services.GetRequiredService<IHubProtocolResolver>().AllProtocols;
        return new FleetHub(
            TypeNames.Of(typeof(THub)),
            findPath,
            [.. protocols.Where(protocol => supported?.Contains(protocol.Name, StringComparer.OrdinalIgnoreCase) != false)],
            services);
    }

    /// <summary>Adds a new client to the group of all connections and to that of its user.</summary>
    public Task JoinAsync(IClient client)
    {
        var all = Groups.AddAsync(client.ConnectionId, Names.All);
        return client.Admission.User is { } user ? Task.WhenAll(all, Groups.AddAsync(client.ConnectionId, Names.OfUser(user))) : all;
    }

    /// <summary>Starts to deliver messages to a connection whose handshake is complete.</summary>
    public async Task OpenAsync(HubConnectionContext connection)
    {
        var session = HubSession.Of(connection.Features);
        session.Connection = connection;
        session.Client.Encoder = EncoderOf(connection.Protocol);

        // SignalR has asked the IUserIdProvider again, and its answer is the one that counts.
        var admitted = session.Client.Admission.User;
        if (admitted == connection.UserIdentifier)
            return;
        if (admitted is not null)
            Groups.Remove(session.Client, Names.OfUser(admitted));
        if (connection.UserIdentifier is { } user)
            await Groups.AddAsync(connection.ConnectionId, Names.OfUser(user)).ConfigureAwait(false);
    }

    /// <summary>Stops delivering messages to a connection that stays open for now. Its other groups end with it.</summary>
    public void Leave(IClient client, string? user)
    {
        client.Encoder = BeforeHandshake;
        Groups.Remove(client, Names.All);
        if (user is not null)
            Groups.Remove(client, Names.OfUser(user));
    }

    /// <summary>Returns a connection of this hub on this worker, or null.</summary>
    public IHubSession? FindLocal(string connectionId) => _sessions.Find(connectionId) is { } session && session.Hub == this ? session : null;

    public IMessageEncoder EncoderOf(IHubProtocol protocol) => Bound.Encoders[protocol.Name];

    /// <summary>Counts a message that this worker sends, once for all its recipients.</summary>
    public void CountMessage() => _messages.Add(Stopwatch.GetTimestamp(), CallResult.Success);

    /// <summary>Serializes a call of a client method.</summary>
    public byte[] Pack(string method, object?[] arguments)
    {
        var invocation = new InvocationMessage(method, arguments);
        return Pack(_ => invocation);
    }

    /// <summary>Serializes a message that differs between protocols, and counts it.</summary>
    public byte[] Pack(Func<IHubProtocol, HubMessage> message)
    {
        CountMessage();
        return HubEnvelope.Write(EnvelopeKind.Message, _address?.Path ?? "", _protocols, message);
    }

    /// <summary>Serializes a call whose result this worker waits for.</summary>
    public byte[] PackWithResult(InvocationMessage invocation) =>
        HubEnvelope.Write(EnvelopeKind.Invocation, Path, _protocols, _ => invocation, invocation.InvocationId!, _host.Node);

    /// <summary>Serializes the notice that this worker no longer waits for a result.</summary>
    public byte[] PackCancellation(string invocationId) => HubEnvelope.WriteNotice(EnvelopeKind.Cancellation, Path, invocationId);

    /// <summary>Waits until the worker has started.</summary>
    public Task WhenStartedAsync(CancellationToken cancellation) => _lifetime.WhenStartedAsync(cancellation);

    /// <summary>Sends an envelope to a group of the fleet, and waits while other workers lag.</summary>
    public Task SendToGroupAsync(HubRecipients group, byte[] envelope, IReadOnlyList<string>? except, CancellationToken cancellation)
    {
        return _lifetime.HasStarted
            ? SendNowAsync(group, envelope, except, cancellation)
            : SendLaterAsync(this, group, envelope, except?.ToList(), cancellation);

        static Task SendLaterAsync(FleetHub hub, HubRecipients group, byte[] envelope, List<string>? except, CancellationToken cancellation) =>
            hub._lifetime.RunAfterStartAsync(() => hub.SendNowAsync(group, envelope, except, CancellationToken.None), cancellation);
    }

    /// <summary>Sends an envelope to many groups, and waits only once for this worker's members.</summary>
    public Task SendToGroupsAsync(HubRecipients[] groups, byte[] envelope, CancellationToken cancellation) => RunAsync(
        token => CheckSentAsync(Groups.DeliverAsync(groups.Select(NameOf), MessageKind.Binary, HubEnvelope.WithHub(envelope, Path), token)),
        cancellation);

    /// <summary>Sends an envelope to many connections. Before the worker has started, it is queued as one operation.</summary>
    public Task SendToConnectionsAsync(string[] connectionIds, byte[] envelope, CancellationToken cancellation)
    {
        return RunAsync(SendAsync, cancellation);

        async Task SendAsync(CancellationToken token)
        {
            var addressed = HubEnvelope.WithHub(envelope, Path);
            foreach (var id in connectionIds)
            {
                if (ConnectionIds.TryGetNode(id, out var node))
                    await SendNowAsync(node, id, addressed, token).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Sends an envelope of any size to a connection on any worker. An id that was never issued is not an error.</summary>
    public Task SendToConnectionAsync(string connectionId, byte[] envelope, CancellationToken cancellation) =>
        RunForConnectionAsync(connectionId, (node, token) => SendNowAsync(node, connectionId, HubEnvelope.WithHub(envelope, Path), token), cancellation);

    /// <summary>Adds a connection on any worker to a group of the fleet.</summary>
    public Task AddAsync(string connectionId, HubRecipients group, CancellationToken cancellation) =>
        RunForConnectionAsync(connectionId, (_, token) => ConfirmAsync(AddNowAsync(connectionId, group, token)), cancellation);

    /// <summary>Removes a connection on any worker from a group of the fleet. The name of a room's group also ends a subscription.</summary>
    public Task RemoveAsync(string connectionId, HubRecipients group, CancellationToken cancellation) =>
        RunForConnectionAsync(connectionId, (_, token) => ConfirmAsync(RemoveNowAsync(connectionId, group, token)), cancellation);

    /// <summary>Like <see cref="AddAsync"/> on a worker that has started, but it throws if the connection's worker does not reply.</summary>
    public Task AddNowAsync(string connectionId, HubRecipients group, CancellationToken cancellation) =>
        Groups.AddAsync(connectionId, NameOf(group), cancellation);

    /// <summary>Like <see cref="RemoveAsync"/> on a worker that has started, but it throws if the connection's worker does not reply.</summary>
    public Task RemoveNowAsync(string connectionId, HubRecipients group, CancellationToken cancellation)
    {
        var removed = Groups.RemoveAsync(connectionId, group.NameIn(Names), cancellation);
        var isRoom = RoomMessages.IsRoom(group.Group) && CommandRequest.IsName(group.Group);
        return isRoom ? Task.WhenAll(removed, Groups.RemoveAsync(connectionId, group.Group!, cancellation)) : removed;
    }

    // Many hubs let their clients choose group names, so such a name must neither subscribe to a room nor reach its subscribers.
    private string NameOf(HubRecipients recipients)
    {
        if (RoomMessages.IsRoom(recipients.Group) && !_hasWarnedOfRoomGroup)
        {
            _hasWarnedOfRoomGroup = true;
            _sessions.Log.LogWarning(
                "The hub {Hub} adds to or sends to a group with the name of a room's group. That is an ordinary group of the hub, without the room's "
                + "subscribers and messages. Use room.SubscribeAsync(Context), and Publish in the room. Further uses are not logged",
                Path);
        }

        return recipients.NameIn(Names);
    }

    private Address Bind()
    {
        var path = _findPath();
        var encoders = _protocols.ToFrozenDictionary(
            protocol => protocol.Name, protocol => new HubEncoder(path, protocol, Results, _large), StringComparer.OrdinalIgnoreCase);
        var address = new Address(path, new HubGroupNames(path), encoders, new HubEncoder(path, protocol: null, Results, _large));
        return Interlocked.CompareExchange(ref _address, address, null) ?? address;
    }

    private Task RunForConnectionAsync(string connectionId, Func<string, CancellationToken, Task> operation, CancellationToken cancellation) =>
        ConnectionIds.TryGetNode(connectionId, out var node) ? RunAsync(token => operation(node, token), cancellation) : Task.CompletedTask;

    private Task RunAsync(Func<CancellationToken, Task> operation, CancellationToken cancellation) =>
        _lifetime.HasStarted ? operation(cancellation) : _lifetime.RunAfterStartAsync(() => operation(CancellationToken.None), cancellation);

    // A silent worker has most likely crashed. If it returns, it applies the change, or closes the client because of the gap.
    private async Task ConfirmAsync(Task change)
    {
        try
        {
            await change.ConfigureAwait(false);
        }
        catch (TimeoutException failure)
        {
            _sessions.Log.LogWarning("The connection counts as closed: {Reason}", failure.Message);
        }
    }

    private Task SendNowAsync(HubRecipients recipients, byte[] envelope, IReadOnlyList<string>? except, CancellationToken cancellation)
    {
        (var group, envelope) = (NameOf(recipients), HubEnvelope.WithHub(envelope, Path));
        return CheckSentAsync(
            WaitsForMembers ? Groups.DeliverAsync(group, except, MessageKind.Binary, envelope, cancellation)
            : except is { Count: > 0 } ? _host.SendToGroupExceptAsync(group, except, MessageKind.Binary, envelope, cancellation)
            : _host.SendToGroupAsync(group, MessageKind.Binary, envelope, cancellation: cancellation));
    }

    private Task SendNowAsync(string node, string connectionId, byte[] envelope, CancellationToken cancellation)
    {
        if (envelope.Length <= _large.MaxWholeBytes)
            return CheckSentAsync(_host.SendToConnectionAsync(connectionId, MessageKind.Binary, envelope, cancellation));
        if (node != _host.Node)
            return SendInPartsAsync(node, connectionId, envelope, cancellation);
        if (_sessions.Find(connectionId)?.Client is { } client && client.Encoder?.Encode(new(MessageKind.Binary, envelope), group: null, client) is { } message)
            client.Send(message.Kind, message.Payload.Span);
        return Task.CompletedTask;
    }

    private async Task SendInPartsAsync(string node, string connectionId, byte[] envelope, CancellationToken cancellation)
    {
        var (id, failure) = await _large.StoreAsync(node, connectionId, envelope, cancellation).ConfigureAwait(false);
        if (failure is { Code: FailureCode.Refused or FailureCode.NoCapacity or FailureCode.OutOfRange })
        {
            throw new ArgumentException($"The message has {envelope.Length} bytes, and {node} does not take it: {failure.Reason}.");
        }

        // After a failed transfer the notice names no message. If the connection still exists, its worker then reports the loss.
        await SendNowAsync(node, connectionId, HubEnvelope.WriteNotice(EnvelopeKind.Stored, Path, id ?? ""), CancellationToken.None).ConfigureAwait(false);
    }

    private async Task CheckSentAsync(ValueTask<bool> send)
    {
        if (!await send.ConfigureAwait(false))
            _lifetime.ReportLateSend(Path);
        await _lifetime.AfterSendAsync().ConfigureAwait(false);
    }
}
