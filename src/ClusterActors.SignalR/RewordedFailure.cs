using ClusterActors.Rooms;
using ClusterActors.Rooms.Calls;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR;

/// <summary>Remembers a room's exception that has left a hub method, in case a filter of the application replaces it. Each call has one.</summary>
internal sealed class RewordedFailure
{
    /// <summary>Notes the exceptions that pass it, and changes nothing.</summary>
    public sealed class Witness : IHubFilter
    {
        public ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
        {
            try
            {
                var running = next(invocationContext);
                return running.IsCompletedSuccessfully ? running : AwaitAsync(invocationContext, running);
            }
            catch (Exception failure)
            {
                return AwaitAsync(invocationContext, ValueTask.FromException<object?>(failure));
            }
        }

        private static async ValueTask<object?> AwaitAsync(HubInvocationContext call, ValueTask<object?> running)
        {
            try
            {
                return await running.ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is not HubException)
            {
                Of(call)._cause = ClientRefusal.Of(failure) ?? failure as RoomException;
                throw;
            }
        }
    }

    private RoomException? _cause;

    /// <summary>Returns the room's exception that a failure is, or that a filter has turned into it; otherwise null.</summary>
    public static RoomException? CauseOf(HubInvocationContext call, Exception failure) =>
        failure as RoomException ?? (Of(call)._cause is { } cause && (failure is HubException || failure.InnerException == cause) ? cause : null);

    private static RewordedFailure Of(HubInvocationContext call) => call.ServiceProvider.GetRequiredService<RewordedFailure>();
}
