using System.ComponentModel;
using System.Reflection;
using System.Text.Json;
using System.Threading.Channels;
using ClusterActors.SignalR;
using ClusterActors.SignalR.RoomHubs;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.RoomHubs;

// All that only the pages of version 0.17 need. Version 0.19 deletes this file, and the line of HubFilters that adds its filter.
public partial class RoomHub
{
    /// <summary>Shows the other filters today's methods, and turns an outcome into the error text that such a page expects.</summary>
    internal sealed class Version017 : IHubFilter
    {
        private const string Unexpected = "An unexpected error occurred invoking 'ClusterActors.CallInOrder' on the server.";

        private static readonly MethodInfo Call = typeof(RoomHub).GetMethod(nameof(CallRoomAsync))!;
        private static readonly MethodInfo Watch = typeof(RoomHub).GetMethod(nameof(WatchRoomAsync))!;

        public ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
        {
            var (name, arguments) = (invocationContext.HubMethodName, invocationContext.HubMethodArguments);
            if (invocationContext.Hub is not RoomHub hub || name is not (nameof(CallRoomFromVersion017Async) or nameof(WatchRoomFromVersion017Async)))
                return next(invocationContext);
            hub.HasVersions = true;
            if (name == nameof(WatchRoomFromVersion017Async))
                return next(new(invocationContext.Context, invocationContext.ServiceProvider, hub, Watch, [.. arguments.Take(3), arguments[^1]]));
            hub.HasOutcomes = true;
            return ReplyAsync(next(new(invocationContext.Context, invocationContext.ServiceProvider, hub, Call, [.. arguments.Take(6)])));
        }

        private static async ValueTask<object?> ReplyAsync(ValueTask<object?> call)
        {
            var outcome = (CallOutcome)(await call.ConfigureAwait(false))!;
            if (outcome.Error is not { } error)
                return outcome;

            // Without that protocol, SignalR puts its own words before the text.
            if (!RoomProtocol.IsInUse)
                throw new HubException(error.Kind == PageErrorKind.Refused ? $"{error.Message} ({error.Code})" : CommandReplies.NoResult);
            var failure = error.Kind == PageErrorKind.Unavailable ? $"{Unexpected} HubException: {CommandReplies.NoResult}" : Unexpected;
            return new RoomRefusals.Refusal(error.Kind == PageErrorKind.Refused
                ? CommandReplies.Refusal(error.Message, error.Code, isProven: !error.MayHaveHappened)
                : error.MayHaveHappened ? failure : CommandReplies.WithProof(failure));
        }
    }

    /// <summary>Serves the function <c>call</c> of a page of version 0.17. The numbers in its key say all that <c>follows</c> does.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [HubMethodName("ClusterActors.CallInOrder")]
    public Task<object?> CallRoomFromVersion017Async(
        [FromServices] IServiceProvider services,
        string? type,
        string? id,
        string? name,
        JsonElement input,
        string key,
        bool follows,
        ChannelReader<bool> upload) => CallRoomAsync(services, type, id, name, input, key);

    /// <summary>Serves the function <c>watch</c> of a page of version 0.17.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [HubMethodName("ClusterActors.WatchVersions")]
    public Task<IAsyncEnumerable<object>> WatchRoomFromVersion017Async(
        [FromServices] IServiceProvider services, string? type, string? id, bool withVersions, CancellationToken cancellation) =>
        WatchRoomAsync(services, type, id, cancellation);
}
