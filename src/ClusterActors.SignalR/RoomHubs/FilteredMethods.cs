using System.Reflection;
using ClusterActors.RoomHubs;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Shows the application's filters one method for a call, one for a view and one for a history, whichever variant a client has invoked.</summary>
/// <remarks>
/// A client could otherwise avoid a filter that guards one variant by invoking another. After the last filter, SignalR looks up the method of a
/// replaced context by its C# name. <see cref="RoomHub"/> has a method under each of those names, which continues with the variant.
/// </remarks>
internal sealed class FilteredMethods : IHubFilter
{
    private static readonly MethodInfo Call = MethodOf("ClusterActors.Call");
    private static readonly MethodInfo Watch = MethodOf("ClusterActors.Watch");
    private static readonly MethodInfo Follow = MethodOf("ClusterActors.Follow");

    public ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next) =>
        next(invocationContext.HubMethod.DeclaringType == typeof(RoomHub) ? ForFilters(invocationContext) : invocationContext);

    private static HubInvocationContext ForFilters(HubInvocationContext call) => (call.HubMethodName, call.HubMethodArguments) switch
    {
        (nameof(RoomHub.CallRoomAsync), [var services, var type, var id, var name, var input, var key, _, ..]) =>
            Replace(call, Call, [services, type, id, name, input, key]),
        (nameof(RoomHub.WatchRoomAsync), [var services, var type, var id, _, var cancellation]) => Replace(call, Watch, [services, type, id, cancellation]),

        // Older entries can be any part of the history, so filters see a follow from its start.
        (nameof(RoomHub.ReadOlderEntriesOfRoomAsync), [var services, var type, var id, _, _, var cancellation]) =>
            Replace(call, Follow, [services, type, id, 0L, cancellation]),
        (nameof(RoomHub.ContinueCallOfRoomAsync) or nameof(RoomHub.ContinueWatchOfRoomAsync) or nameof(RoomHub.ContinueFollowOfRoomAsync), _) =>
            throw RoomHub.NotOffered("this method to clients"),
        _ => call,
    };

    private static HubInvocationContext Replace(HubInvocationContext call, MethodInfo method, object?[] arguments)
    {
        ((RoomHub)call.Hub).VariantArguments = call.HubMethodArguments;
        return new(call.Context, call.ServiceProvider, call.Hub, method, arguments);
    }

    private static MethodInfo MethodOf(string nameOnWire) =>
        typeof(RoomHub).GetMethods().Single(method => method.GetCustomAttribute<HubMethodNameAttribute>()?.Name == nameOnWire);
}
