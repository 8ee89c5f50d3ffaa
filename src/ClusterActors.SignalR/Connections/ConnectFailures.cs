using ClusterActors.Rooms;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR.Connections;

/// <summary>Lets a client reconnect after its hub's <see cref="Hub.OnConnectedAsync"/> has failed, unless the hub has refused it on purpose.</summary>
/// <remarks>
/// SignalR forbids a reconnect after any exception there, so a short outage of a database would end every page that connects during it.
/// The exception must not reach SignalR, because a browser obeys its close message also after another one.
/// </remarks>
internal sealed class ConnectFailures : IHubFilter
{
    private const string Reason = "The hub could not accept the connection because of an error on the server. Connect again.";

    // The client's handshake has succeeded, which resets its retry policy. Only this random delay spreads its attempts.
    private static readonly TimeSpan MinDelay = TimeSpan.FromSeconds(1);

    public static void AddTo(IServiceCollection services) => services.Configure<HubOptions>(options => options.AddFilter(new ConnectFailures()));

    public async Task OnConnectedAsync(HubLifetimeContext context, Func<HubLifetimeContext, Task> next)
    {
        try
        {
            await next(context).ConfigureAwait(false);
        }
        catch (Exception failure) when (!IsRefusal(failure) && SessionOf(context) is { Connection: { ConnectionAborted.IsCancellationRequested: false } })
        {
            context.Context.Features.Set(this);
            context.ServiceProvider.GetRequiredService<ILogger<HubHandler>>().LogError(
                failure,
                "OnConnectedAsync of {Hub} has failed for the connection {Connection}. The client may reconnect. To refuse a client, throw a HubException",
                context.Hub.GetType().Name,
                context.Context.ConnectionId);
            await CloseAsync(context).ConfigureAwait(false);
        }
    }

    public ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next) =>
        HasFailed(invocationContext.Context) ? throw new HubException(Reason) : next(invocationContext);

    public Task OnDisconnectedAsync(HubLifetimeContext context, Exception? exception, Func<HubLifetimeContext, Exception?, Task> next) =>
        HasFailed(context.Context) ? Task.CompletedTask : next(context, exception);

    private static bool IsRefusal(Exception failure) => failure is HubException or UnauthorizedAccessException or RoomException { Error: RoomError.Refused };

    // The filter marks such a connection with itself as a feature. None of the hub's code runs for it any more.
    private static bool HasFailed(HubCallerContext caller) => caller.Features.Get<ConnectFailures>() is not null;

    private static IHubSession? SessionOf(HubLifetimeContext context) =>
        context.Context.Features.Get<IHubSession>() ?? context.Context.Features.Get<HubSession>();

    private static async Task CloseAsync(HubLifetimeContext context)
    {
        var aborted = context.Context.ConnectionAborted;
        await Task.Delay(MinDelay * (1 + Random.Shared.NextDouble()), aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (SessionOf(context) is not { Connection: { } connection } session)
            return;
        await session.WriteAsync(connection, new CloseMessage(Reason, allowReconnect: true), aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // Unlike Abort, this makes SignalR's own close message allow a reconnect too.
        connection.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>().RequestClose();
        await Task.Delay(Timeout.Infinite, aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
