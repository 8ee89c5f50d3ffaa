using ClusterActors.Rooms;
using ClusterActors.Rooms.Calls;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR;

/// <summary>Remembers a room's exception that has left a hub method, in case a filter of the application replaces it. Each call has one.</summary>
internal sealed class RewordedFailure
{
    /// <summary>Notes the exceptions that pass it, and changes nothing.</summary>
    /// <param name="keepsReason">Whether a refusal that has come this far keeps its reason too.</param>
    public sealed class Witness(bool keepsReason) : IHubFilter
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

        private async ValueTask<object?> AwaitAsync(HubInvocationContext call, ValueTask<object?> running)
        {
            try
            {
                return await running.ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is not HubException)
            {
                var noted = Of(call);
                (noted._cause, noted._keepsReason) = (ClientRefusal.Of(failure) ?? failure as RoomException, keepsReason);
                throw;
            }
        }
    }

    private RoomException? _cause;
    private bool _keepsReason;

    /// <summary>Returns the room's exception that a failure is, or that a filter has turned into it; otherwise null.</summary>
    public static RoomException? CauseOf(HubInvocationContext call, Exception failure) =>
        failure as RoomException ?? (Of(call)._cause is { } cause && (failure is HubException || failure.InnerException == cause) ? cause : null);

    /// <summary>Returns the refusal that the client gets instead of a failure; otherwise null.</summary>
    public static RoomException? RefusalOf(HubInvocationContext call, Exception failure)
    {
        if (ClientRefusal.Of(failure) is { } refusal)
            return refusal;
        if (CauseOf(call, failure) is not { Error: RoomError.Refused } cause || !Of(call)._keepsReason)
            return null;

        // A filter that quotes the reason or the code has written its text for this refusal, and not for unexpected errors.
        var isQuoted = failure.Message.Contains(cause.Message, StringComparison.Ordinal)
            || (cause.Code is { } code && failure.Message.Contains(code, StringComparison.Ordinal));
        return failure is HubException && isQuoted ? null : cause;
    }

    private static RewordedFailure Of(HubInvocationContext call) => call.ServiceProvider.GetRequiredService<RewordedFailure>();
}
