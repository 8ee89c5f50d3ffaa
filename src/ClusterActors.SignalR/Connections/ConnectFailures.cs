using System.Security;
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

/// <summary>Ends a connection whose <see cref="Hub.OnConnectedAsync"/> has thrown. It gets no further message, and may return unless it was refused.</summary>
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
        var session = IHubSession.Find(context.Context.Features);
        try
        {
            session?.Attach(context.Hub);
            await next(session?.ForFilters(context) ?? context).ConfigureAwait(false);
            session?.Accept();
        }
        catch (Exception failure)
        {
            var refusal = ClientRefusal.Of(failure);
            if (session is not { Connection: { ConnectionAborted.IsCancellationRequested: false } connection })
            {
                session?.Leave();
                if (refusal is null)
                    throw;
                throw new HubException(ClientRefusal.TextOf(refusal), failure);
            }

            session.Leave();
            if (refusal is null && IsDeliberate(failure))
                throw;
            context.Context.Features.Set(this);
            await (refusal is null ? CloseLaterAsync(context, connection, failure) : RefuseAsync(session, connection, refusal)).ConfigureAwait(false);
        }
    }

    public ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next) =>
        HasFailed(invocationContext.Context) ? throw new HubException("The hub has not accepted the connection.") : next(invocationContext);

    public Task OnDisconnectedAsync(HubLifetimeContext context, Exception? exception, Func<HubLifetimeContext, Exception?, Task> next) =>
        HasFailed(context.Context) ? Task.CompletedTask : next(IHubSession.Find(context.Context.Features)?.ForFilters(context) ?? context, exception);

    // Any other exception may be an outage, because each driver has its own types.
    private static bool IsDeliberate(Exception failure) =>
        failure is HubException or UnauthorizedAccessException or AuthenticationException or SecurityException;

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
