using System.Text.Json;
using Akka.Event;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Push;

namespace ClusterActors.Worker.Groups;

/// <summary>
/// Executes the requests of backends on a worker (PROTOCOL.md section 4.17). It replies when the other workers have
/// confirmed, so a backend that awaits each request keeps its order through any node. Thread-safe.
/// </summary>
/// <param name="host">This worker.</param>
/// <param name="groups">Its groups.</param>
/// <param name="hubs">The handler, if it serves SignalR hubs.</param>
internal sealed class PushService(IBusinessHost host, GroupService groups, IHubRouter? hubs)
{
    private const int MaxInFlight = 1024;
    private const string DefaultReason = "the application has closed the connection";

    // How long a request waits for room while other workers lag.
    private static readonly TimeSpan RoomTimeout = TimeSpan.FromSeconds(5);

    private static readonly ExchangeReply Stopping = ExchangeReply.Failed(
        FailureCode.Unreachable, "This worker is stopping. Nothing was done; use another node.");
    private static readonly ExchangeReply Busy = ExchangeReply.Failed(
        FailureCode.NoCapacity, "The workers have too many messages in flight. Nothing was done; try again.");

    private int _inFlight;

    /// <summary>Executes a request. The task never fails.</summary>
    /// <returns>The JSON of the result. After any failure but <c>internal</c>, nothing was done.</returns>
    public async Task<ExchangeReply> ExecuteAsync(PushRequest? request)
    {
        try
        {
            if (Interlocked.Increment(ref _inFlight) > MaxInFlight)
                return Busy;
            if ((request is null ? "The push request is malformed or from a newer version." : request.WhyInvalid()) is { } error)
                return ExchangeReply.Failed(FailureCode.OutOfRange, error);
            if (host.Stopping.IsCancellationRequested)
                return Stopping;
            using var room = new CancellationTokenSource(RoomTimeout);
            return await (request!.Action switch
            {
                PushAction.Send => SendAsync(request, room.Token),
                PushAction.Disconnect => DisconnectAsync(request, room.Token),
                _ => ListAsync(request),
            }).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return Busy;
        }
        catch (ArgumentException invalid)
        {
            return ExchangeReply.Failed(FailureCode.OutOfRange, invalid.Message.Replace($" (Parameter '{invalid.ParamName}')", "", StringComparison.Ordinal));
        }
        catch (Exception failure)
        {
            host.Log.Error(failure, "A push request failed");
            return ExchangeReply.Failed(FailureCode.Internal, $"The request failed on {host.Node}. See its log.");
        }
        finally
        {
            Interlocked.Decrement(ref _inFlight);
        }
    }

    private static ExchangeReply Json<T>(T result) => ExchangeReply.Of(new ExchangeMessage(MessageKind.Binary, PushJson.Write(result)));

    private static JsonElement ArgumentsOf(PushRequest request)
    {
        const string Expected = "The arguments of a hub method must be a JSON array, such as [\"hello\", 3].";
        try
        {
            var arguments = JsonElement.Parse(request.Payload.Span);
            return arguments.ValueKind == JsonValueKind.Array ? arguments : throw new ArgumentException(Expected);
        }
        catch (JsonException failure)
        {
            throw new ArgumentException($"{Expected} {failure.Message}");
        }
    }

    private async Task<ExchangeReply> SendAsync(PushRequest request, CancellationToken room)
    {
        var name = NameOf(request);
        var message = request.Hub is { } hub
            ? hubs!.CreateInvocation(hub, request.Method!, ArgumentsOf(request))
            : new ExchangeMessage(request.IsText ? MessageKind.Text : MessageKind.Binary, request.Payload);
        groups.CheckSize(message.Payload.Span);
        foreach (var id in request.Except ?? [])
            _ = ConnectionIds.NodeOf(id);
        if (request.Everyone && name is null)
            return await host.SendToFleetAsync(message, room).ConfigureAwait(false) ? await ConfirmAsync(null).ConfigureAwait(false) : Stopping;

        var isAccepted = await groups.Budget.SendAsync(
            () => request switch
            {
                { Connection: { } id } => groups.SendToConnection(id, message.Kind, message.Payload.Span, null),
                { Except: { Count: > 0 } except } => groups.SendExcept(name!, except, message.Kind, message.Payload.Span, null),
                _ => groups.Send(name!, message.Kind, message.Payload.Span, request.KeepAs, null),
            },
            room).ConfigureAwait(false);
        return isAccepted
            ? await ConfirmAsync(new GroupMessage(name ?? "", true, default) { Connection = request.Connection ?? "" }).ConfigureAwait(false)
            : Stopping;
    }

    private async Task<ExchangeReply> DisconnectAsync(PushRequest request, CancellationToken room)
    {
        var (name, id) = (request.User is { } user ? GroupName.OfUser(user) : "", request.Connection ?? "");
        if (request.Connection is not null)
            _ = ConnectionIds.NodeOf(id);
        if (await groups.CloseAsync(name, id, request.Reason ?? DefaultReason, room).ConfigureAwait(false) is not { } unconfirmed)
            return Stopping;
        host.Log.Info("A backend disconnects {What} {Name}", request.User is null ? "connection" : "user", Wording.Quote(request.User ?? id));
        return Json(new PushResult(unconfirmed));
    }

    private async Task<ExchangeReply> ListAsync(PushRequest request)
    {
        var name = request is { User: { } user, Hub: null } ? GroupName.OfUser(user) : NameOf(request)!;
        var members = await groups.MembersAsync(name, timeout: null, isCountOnly: false).ConfigureAwait(false);
        return Json(new Presence(
            members.Count, members.Users, [.. members.Connections.Select(each => new OnlineConnection(each.ConnectionId, each.User))], members.Unanswered));
    }

    private async Task<ExchangeReply> ConfirmAsync(GroupMessage? sent) => Json(new PushResult(await groups.ConfirmAsync(sent).ConfigureAwait(false)));

    /// <summary>Returns the <see cref="GroupName"/> of the recipients; <see langword="null"/> for a connection or all plain clients.</summary>
    private string? NameOf(PushRequest request) => request switch
    {
        { Hub: null } when hubs is { HasPlainClients: false } =>
            throw new ArgumentException("The workers serve SignalR hubs. Specify the hub, and for a message its method."),
        { Hub: null, User: { } user } => GroupName.OfUser(user),
        { Hub: null, Group: { } group } => GroupName.OfGroup(group),
        { Hub: null } => null,
        _ when hubs is null => throw new ArgumentException("The workers serve no SignalR hubs. Leave out the hub."),
        { User: { } user } => GroupName.OfGroup(hubs.GroupOfUser(request.Hub, user)),
        { Group: { } group } => GroupName.OfGroup(hubs.GroupOfGroup(request.Hub, group)),
        { Everyone: true } => GroupName.OfGroup(hubs.GroupOfAll(request.Hub)),
        _ => null,
    };
}
