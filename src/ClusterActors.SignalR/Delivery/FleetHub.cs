using System.Collections.Frozen;
using ClusterActors.Actors.Worker;
using ClusterActors.SignalR.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ClusterActors.SignalR.Delivery;

/// <summary>One hub's connections and groups across the fleet. Thread-safe.</summary>
internal sealed class FleetHub
{
    private readonly IBusinessHost _host;
    private readonly HubSessions _sessions;
    private readonly IHubProtocol[] _protocols;
    private readonly FrozenDictionary<string, HubEncoder> _encoders;

    private FleetHub(string path, IHubProtocol[] protocols, IServiceProvider services)
    {
        var results = services.GetRequiredService<ClientResults>();
        _host = services.GetRequiredService<IBusinessHost>();
        _sessions = services.GetRequiredService<HubSessions>();
        _protocols = protocols;
        _encoders = protocols.ToFrozenDictionary(protocol => protocol.Name, protocol => new HubEncoder(path, protocol, results), StringComparer.OrdinalIgnoreCase);
        Path = path;
        Names = new HubGroupNames(path);
        BeforeHandshake = new HubEncoder(path, protocol: null, results);
    }

    /// <summary>The first path at which the hub is mapped. It identifies the hub in the fleet.</summary>
    public string Path { get; }

    public HubGroupNames Names { get; }

    /// <summary>The encoder of a connection that has not chosen its protocol yet.</summary>
    public IMessageEncoder BeforeHandshake { get; }

    public IGroups Groups => _host.Groups;

    public static FleetHub Create<THub>(string path, IServiceProvider services)
        where THub : Hub
    {
        var supported = services.GetRequiredService<IOptions<HubOptions<THub>>>().Value.SupportedProtocols
            ?? services.GetRequiredService<IOptions<HubOptions>>().Value.SupportedProtocols;
        var protocols = services.GetRequiredService<IHubProtocolResolver>().AllProtocols;
        return new FleetHub(path, [.. protocols.Where(protocol => supported?.Contains(protocol.Name, StringComparer.OrdinalIgnoreCase) != false)], services);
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
        session.Client.Encoder = _encoders[connection.Protocol.Name];

        // SignalR has asked the IUserIdProvider again, and its answer is the one that counts.
        var admitted = session.Client.Admission.User;
        if (admitted == connection.UserIdentifier)
            return;
        if (admitted is not null)
            Groups.Remove(session.Client, Names.OfUser(admitted));
        if (connection.UserIdentifier is { } user)
            await Groups.AddAsync(connection.ConnectionId, Names.OfUser(user)).ConfigureAwait(false);
    }

    /// <summary>Returns a connection of this hub on this worker, or null.</summary>
    public HubConnectionContext? FindLocal(string connectionId) => _sessions.Find(connectionId) is { } session && session.Route.Hub == this ? session.Connection : null;

    /// <summary>Serializes a call of a client method.</summary>
    public byte[] Pack(string method, object?[] arguments)
    {
        var invocation = new InvocationMessage(method, arguments);
        return Pack(_ => invocation);
    }

    /// <summary>Serializes a message that differs between protocols.</summary>
    public byte[] Pack(Func<IHubProtocol, HubMessage> message) => HubEnvelope.Write(EnvelopeKind.Message, Path, _protocols, message);

    /// <summary>Serializes a call whose result this worker waits for.</summary>
    public byte[] PackWithResult(InvocationMessage invocation) =>
        HubEnvelope.Write(EnvelopeKind.Invocation, Path, _protocols, _ => invocation, invocation.InvocationId!, _host.Node);

    /// <summary>Serializes the notice that this worker no longer waits for a result.</summary>
    public byte[] PackCancellation(string invocationId) => HubEnvelope.Write(EnvelopeKind.Cancellation, Path, [], _ => PingMessage.Instance, invocationId);

    /// <summary>Sends an envelope to a group of the fleet, and waits while other workers lag.</summary>
    public Task SendToGroupAsync(string group, byte[] envelope, IReadOnlyList<string>? except, CancellationToken cancellation) => RequireSentAsync(
        except is { Count: > 0 }
            ? _host.SendToGroupExceptAsync(group, except, MessageKind.Binary, envelope, cancellation)
            : _host.SendToGroupAsync(group, MessageKind.Binary, envelope, cancellation: cancellation));

    /// <summary>Sends an envelope to a connection on any worker. An id that was never issued is not an error.</summary>
    public Task SendToConnectionAsync(string connectionId, byte[] envelope, CancellationToken cancellation) => ConnectionIds.TryGetNode(connectionId, out _)
        ? RequireSentAsync(_host.SendToConnectionAsync(connectionId, MessageKind.Binary, envelope, cancellation))
        : Task.CompletedTask;

    private async Task RequireSentAsync(ValueTask<bool> send)
    {
        if (!await send.ConfigureAwait(false))
        {
            throw new InvalidOperationException(
                $"The message for the hub {Path} was not sent, because this node has not started, has stopped or has no worker. "
                + "Register a hosted service that sends after the call of AddClusterActorsHubs.");
        }
    }
}
