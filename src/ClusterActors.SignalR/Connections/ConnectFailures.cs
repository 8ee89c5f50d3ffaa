using System.Data.Common;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using ClusterActors.Core.Telemetry;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Calls;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR.Connections;

/// <summary>Ends a connection whose <see cref="Hub.OnConnectedAsync"/> has thrown. It gets no further message, and may return after an outage.</summary>
/// <remarks>
/// SignalR forbids a reconnect after any exception there, so a short outage of a database would end every page that connects during it.
/// Such an exception must not reach SignalR, because a browser obeys its close message also after another one.
/// </remarks>
internal sealed class ConnectFailures : IHubFilter
{
    private const string Reason = "The hub could not accept the connection because of an error on the server. Connect again.";

    // The client's handshake has succeeded, which resets its retry policy. Only this random delay spreads its attempts.
    private static readonly TimeSpan MinDelay = TimeSpan.FromSeconds(1);

    public async Task OnConnectedAsync(HubLifetimeContext context, Func<HubLifetimeContext, Task> next)
    {
        try
        {
            await next(context).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            var refusal = ClientRefusal.Of(failure);
            if (IHubSession.Find(context.Context.Features) is not { Connection: { ConnectionAborted.IsCancellationRequested: false } connection } session)
            {
                if (refusal is null)
                    throw;
                throw new HubException(ClientRefusal.TextOf(refusal), failure);
            }

            session.Leave();
            if (refusal is null && !IsOutage(failure))
                throw;
            context.Context.Features.Set(this);
            await (refusal is null ? CloseLaterAsync(context, connection, failure) : RefuseAsync(session, connection, refusal)).ConfigureAwait(false);
        }
    }

    public ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next) =>
        HasFailed(invocationContext.Context) ? throw new HubException("The hub has not accepted the connection.") : next(invocationContext);

    public Task OnDisconnectedAsync(HubLifetimeContext context, Exception? exception, Func<HubLifetimeContext, Exception?, Task> next) =>
        HasFailed(context.Context) ? Task.CompletedTask : next(context, exception);

    // An exception of any other type may be the application's way to reject the client, who would hear the broadcasts of each attempt.
    private static bool IsOutage(Exception? failure) => failure switch
    {
        null or HubException or UnauthorizedAccessException or AuthenticationException or RoomException { Error: RoomError.Refused } => false,
        HttpRequestException { StatusCode: var status } =>
            status is null or >= HttpStatusCode.InternalServerError or HttpStatusCode.RequestTimeout or HttpStatusCode.TooManyRequests,
        TimeoutException or OperationCanceledException or IOException or SocketException or DbException or RoomException or FleetStoreException => true,
        AggregateException several => several.InnerExceptions.Any(IsOutage),
        _ => IsOutage(failure.InnerException),
    };

    // The filter marks such a connection with itself as a feature. None of the hub's code runs for it any more.
    private static bool HasFailed(HubCallerContext caller) => caller.Features.Get<ConnectFailures>() is not null;

    private static async Task RefuseAsync(IHubSession session, HubConnectionContext connection, RoomException refusal)
    {
        var close = new CloseMessage(ClientRefusal.TextOf(refusal), allowReconnect: false);
        await session.WriteAsync(connection, close, CancellationToken.None).ConfigureAwait(false);
        connection.Abort();
    }

    private static async Task CloseLaterAsync(HubLifetimeContext context, HubConnectionContext connection, Exception failure)
    {
        GuardedLogger.Of<HubHandler>(context.ServiceProvider).LogError(
            failure,
            "OnConnectedAsync of {Hub} has failed for the connection {Connection}. The client may reconnect. To refuse a client, throw a HubException",
            context.Hub.GetType().Name,
            context.Context.ConnectionId);
        var aborted = connection.ConnectionAborted;
        await Task.Delay(MinDelay * (1 + Random.Shared.NextDouble()), aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await connection.WriteAsync(new CloseMessage(Reason, allowReconnect: true), aborted).AsTask().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // Unlike Abort, this makes SignalR's own close message allow a reconnect too.
        connection.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>().RequestClose();
        await Task.Delay(Timeout.Infinite, aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
