using Akka.Event;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Telemetry;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Connections;
using ClusterActors.Worker.Clients;
using ClusterActors.Worker.Clients.Dispatch;
using ClusterActors.Worker.Commands;
using ClusterActors.Worker.Exchange;
using ClusterActors.Worker.Groups;

namespace ClusterActors.Worker.Hosting;

/// <summary>Implements the worker's API for handlers.</summary>
internal sealed class BusinessHost(ConnectionLimit clients, DeliveryOrder order) : IBusinessHost, ILocalGroups
{
    private const int MaxInFlight = 64;
    private const string NotStarted = "This node has not started yet, or has no worker. Wait for IHostApplicationLifetime.ApplicationStarted.";

    private int _inFlight;

    public string Node { get; init; } = "";

    /// <summary>Whether the node has a worker. Without one, nothing can ever be sent.</summary>
    public bool RunsWorker { get; init; }

    /// <summary>The size of the largest message that fits into a request between workers.</summary>
    public int MaxPayloadBytes { get; init; }

    public int ClientCount => clients.Taken;

    public ILoggingAdapter Log { get; init; } = NoLogger.Instance;

    /// <summary>The metrics of the node, to which its hubs add.</summary>
    public NodeMetrics? Metrics { get; init; }

    public CancellationToken Stopping { get; init; }

    public DrainSignal? Drain { get; init; }

    public MoveProgress? Moves { get; init; }

    public CancellationToken Draining => Drain?.Token ?? Stopping;

    /// <summary>The local store, if there is one.</summary>
    public IDataStore? Store { get; set; }

    public IDataStore Data => Store ?? throw new InvalidOperationException(
        "This worker has no store. Return true from the handler's UsesData property.");

    /// <summary>Sends to other workers. Set before the handler starts.</summary>
    public ExchangeSender? Exchange { get; set; }

    /// <summary>Sends to groups. Set before the handler starts.</summary>
    public GroupService? GroupService { get; set; }

    /// <summary>The clients whose connections another server of this process holds. Set before the handler starts.</summary>
    public HostedClients? Hosted { get; set; }

    /// <summary>Whether the handler would refuse every client of a client port. Set when the handler starts.</summary>
    public bool HasNoUseForPorts { get; set; }

    /// <summary>Executes the requests of backends. Set after the handler has started.</summary>
    public PushService? Push { get; set; }

    /// <summary>The groups with the operations that handlers do not have.</summary>
    public GroupService Groups => GroupService ?? throw new InvalidOperationException(NotStarted);

    IGroups IBusinessHost.Groups => Groups;

    public bool SendToAll(MessageKind kind, ReadOnlySpan<byte> payload)
    {
        var opcode = ClientHandle.ToOpcode(kind);
        var scope = HandlerScope.OfThisThread;
        if (scope.CollectsBroadcasts)
        {
            scope.CollectBroadcast(opcode, payload);
            return true;
        }

        if (scope.BeginFanOut is { } owe)
        {
            Publish(opcode, payload, owe());
            return true;
        }

        if (Interlocked.Increment(ref _inFlight) > MaxInFlight)
        {
            Interlocked.Decrement(ref _inFlight);
            return false;
        }

        Publish(opcode, payload, () => Interlocked.Decrement(ref _inFlight));
        return true;
    }

    public bool SendToFleet(ExchangeMessage message)
    {
        if (Exchange is null)
            return false;
        var scope = HandlerScope.OfThisThread;
        if (scope.Client is null)
            return Exchange.Publish(message, ExchangeUse.Clients, scope.BeginFanOut, Publish);

        // The other workers first: if that is refused, no client gets the message.
        return Exchange.Publish(message, ExchangeUse.Clients, scope.BeginFanOut) && SendToAll(message.Kind, message.Payload.Span);
    }

    public ValueTask<bool> SendToFleetAsync(ExchangeMessage message, CancellationToken cancellation = default) =>
        Exchange?.Budget.SendAsync(() => SendToFleet(message), cancellation) ?? new(false);

    public bool SendToGroup(string group, MessageKind kind, ReadOnlySpan<byte> payload, string? keepAs = null) =>
        GroupService is not null && GroupService.Send(GroupName.OfGroup(group), kind, payload, keepAs, HandlerScope.OfThisThread.BeginFanOut);

    public bool SendToUser(string user, MessageKind kind, ReadOnlySpan<byte> payload) =>
        GroupService is not null && GroupService.Send(GroupName.OfUser(user), kind, payload, null, HandlerScope.OfThisThread.BeginFanOut);

    public ValueTask<bool> SendToGroupAsync(
        string group, MessageKind kind, ReadOnlyMemory<byte> payload, string? keepAs = null, CancellationToken cancellation = default) =>
        GroupService?.Budget.SendAsync(() => SendToGroup(group, kind, payload.Span, keepAs), cancellation) ?? new(false);

    public ValueTask<bool> SendToUserAsync(string user, MessageKind kind, ReadOnlyMemory<byte> payload, CancellationToken cancellation = default) =>
        GroupService?.Budget.SendAsync(() => SendToUser(user, kind, payload.Span), cancellation) ?? new(false);

    public bool SendToGroupExcept(string group, IReadOnlyCollection<string> except, MessageKind kind, ReadOnlySpan<byte> payload) =>
        GroupService is not null && GroupService.SendExcept(GroupName.OfGroup(group), except, kind, payload, HandlerScope.OfThisThread.BeginFanOut);

    public ValueTask<bool> SendToGroupExceptAsync(
        string group, IReadOnlyCollection<string> except, MessageKind kind, ReadOnlyMemory<byte> payload, CancellationToken cancellation = default) =>
        GroupService?.Budget.SendAsync(() => SendToGroupExcept(group, except, kind, payload.Span), cancellation) ?? new(false);

    public bool SendToConnection(string connectionId, MessageKind kind, ReadOnlySpan<byte> payload) =>
        GroupService is not null && GroupService.SendToConnection(connectionId, kind, payload, HandlerScope.OfThisThread.BeginFanOut);

    public ValueTask<bool> SendToConnectionAsync(
        string connectionId, MessageKind kind, ReadOnlyMemory<byte> payload, CancellationToken cancellation = default) =>
        GroupService?.Budget.SendAsync(() => SendToConnection(connectionId, kind, payload.Span), cancellation) ?? new(false);

    public void SendToGroupHere(string group, string text, string id, string from) => GroupService!.SendHere(GroupName.OfGroup(group), text, id, from);

    public bool TellWorkers(ExchangeMessage message) =>
        Exchange is not null && Exchange.Publish(message, ExchangeUse.Handler, HandlerScope.OfThisThread.BeginFanOut);

    public ValueTask<bool> TellWorkersAsync(ExchangeMessage message, CancellationToken cancellation = default) =>
        Exchange?.Budget.SendAsync(() => TellWorkers(message), cancellation) ?? new(false);

    public Task<ExchangeReply> ExchangeAsync(string to, ExchangeMessage message, TimeSpan? timeout = null) =>
        Exchange?.SendAsync(to, message, timeout) ?? Task.FromResult(ExchangeReply.Failed(FailureCode.Unreachable, NotStarted));

    /// <summary>Sends a message to every client, ignoring the limit on broadcasts in flight.</summary>
    /// <param name="message">The message.</param>
    /// <param name="done">Called on any thread when the message is queued for all clients.</param>
    public void Publish(ExchangeMessage message, Action done) => Publish(ClientHandle.ToOpcode(message.Kind), message.Payload.Span, done);

    private void Publish(Opcode opcode, ReadOnlySpan<byte> payload, Action done)
    {
        using var frames = new OutputBuffer();
        FrameWriter.Write(frames, opcode, payload);
        order.Broadcast(order.BeginBroadcast(), frames, done);
    }
}
