using System.Reflection;
using System.Text.Json;
using ClusterActors.RoomHubs;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Shows the application's filters a read of older entries as a follow from the start, and the watch of a query as that of the view.</summary>
/// <remarks>So a filter that guards a history or a view guards all ways to read the same data.</remarks>
internal sealed class FilteredMethods : IHubFilter
{
    /// <summary>Calls the method that has passed all filters. For a replaced context, SignalR would look its C# name up among those on the wire.</summary>
    public sealed class Innermost : IHubFilter
    {
        public ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next) =>
            invocationContext.HubMethod.DeclaringType != typeof(RoomHub) ? next(invocationContext)
            : invocationContext.HubMethodName == nameof(RoomHub.CallRoomAsync) ? CallAsync((RoomHub)invocationContext.Hub, invocationContext.HubMethodArguments)
            : OpenAsync((RoomHub)invocationContext.Hub, invocationContext.HubMethodName, invocationContext.HubMethodArguments);

        private static ValueTask<object?> CallAsync(RoomHub hub, IReadOnlyList<object?> arguments)
        {
            var (services, type, id) = AddressIn(arguments);
            return new(hub.CallRoomAsync(services, type, id, (string?)arguments[3], (JsonElement)arguments[4]!, (string)arguments[5]!));
        }

        private static (IServiceProvider Services, string? Type, string? Id) AddressIn(IReadOnlyList<object?> arguments) =>
            ((IServiceProvider)arguments[0]!, (string?)arguments[1], (string?)arguments[2]);

        private static async ValueTask<object?> OpenAsync(RoomHub hub, string method, IReadOnlyList<object?> arguments)
        {
            var (services, type, id) = AddressIn(arguments);
            var cancellation = (CancellationToken)arguments[^1]!;
            if (method == nameof(RoomHub.WatchPresenceInRoomAsync))
                return await hub.WatchPresenceInRoomAsync(services, type, id, cancellation).ConfigureAwait(false);
            if (hub.Query is var (name, input))
                return await hub.WatchQueryOfRoomAsync(services, type, id, name, input, cancellation).ConfigureAwait(false);
            var opening = method == nameof(RoomHub.WatchRoomAsync) ? hub.WatchRoomAsync(services, type, id, cancellation)
                : hub.OlderRange is not var (before, limit) ? hub.FollowRoomAsync(services, type, id, (long)arguments[3]!, cancellation)
                : arguments[3] is 0L ? hub.ReadOlderEntriesOfRoomAsync(services, type, id, before, limit, cancellation)
                : throw RoomHub.Refusal("You can read only a part of this history, and not its older entries.", "forbidden");
            return await opening.ConfigureAwait(false);
        }
    }

    private static readonly MethodInfo Follow = typeof(RoomHub).GetMethod(nameof(RoomHub.FollowRoomAsync))!;
    private static readonly MethodInfo Watch = typeof(RoomHub).GetMethod(nameof(RoomHub.WatchRoomAsync))!;

    public ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
    {
        if (invocationContext.HubMethod.DeclaringType != typeof(RoomHub))
            return next(invocationContext);
        var (hub, arguments) = ((RoomHub)invocationContext.Hub, invocationContext.HubMethodArguments);
        if (hub.AuthorizationFailure is { } failure)
            return ValueTask.FromException<object?>(new InvalidOperationException($"An authorization handler has failed: {failure.Message}", failure));
        switch (invocationContext.HubMethodName)
        {
            case nameof(RoomHub.ReadOlderEntriesOfRoomAsync):
                hub.OlderRange = ((long?)arguments[3], (int)arguments[4]!);
                return next(new(invocationContext.Context, invocationContext.ServiceProvider, hub, Follow, [.. arguments.Take(3), 0L, arguments[^1]]));
            case nameof(RoomHub.WatchQueryOfRoomAsync):
                hub.Query = ((string?)arguments[3], (JsonElement)arguments[4]!);
                return next(new(invocationContext.Context, invocationContext.ServiceProvider, hub, Watch, [.. arguments.Take(3), arguments[^1]]));
            default:
                return next(invocationContext);
        }
    }
}
