using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Subscribers;

/// <summary>A live room that may be stopped.</summary>
internal readonly record struct IdleRoom(RoomType Type, string Id, LiveRoom Live);

/// <summary>Keeps rooms running while they have subscribers. No method throws.</summary>
/// <remarks>
/// An idle room stops only if its group is empty. A room with timers must also start without a call: when a client subscribes, after a
/// move, and after a failure. For the last, each worker asks the rooms of its subscribers to start at intervals, which costs no write.
/// </remarks>
internal static class SubscribedRooms
{
    public static readonly TimeSpan StartInterval = TimeSpan.FromSeconds(5);

    private static readonly ParallelOptions Limit = new() { MaxDegreeOfParallelism = 64 };

    /// <summary>Starts a room's object unless it is running or was deleted. The room itself reports a failure.</summary>
    public static async Task StartAsync(RoomContext context, RoomKey room) =>
        await context.Caller.SendAsync(room, new StartRequest()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Starts a room that is moving on its next worker, if it has subscribers.</summary>
    public static async Task RestartAsync(RoomContext context, RoomKey room)
    {
        if (await HasSubscribersAsync(context, room).ConfigureAwait(false))
            await StartAsync(context, room).ConfigureAwait(false);
    }

    /// <summary>Starts the rooms with timers that have subscribers on this worker.</summary>
    public static async Task StartAllAsync(RoomContext context)
    {
        var subscribed = await context.Node.Audience.ListSubscribedAsync().ConfigureAwait(false);
        var rooms = subscribed.Where(room => context.Types.Find(room.Type) is { IsStartedBySubscribers: true });
        await Parallel.ForEachAsync(rooms, Limit, (room, _) => new(StartAsync(context, room))).ConfigureAwait(false);
    }

    /// <summary>Asks this worker's idle rooms to stop, except for those that have subscribers.</summary>
    public static Task StopIdleAsync(RoomContext context) =>
        StopAsync(context, IdleFor(context, context.Options.IdleTimeout), new StopIfIdle(context.Options.IdleTimeout, IsEviction: false));

    /// <summary>Lists the rooms that have no work, and have not been used for some time. They may have subscribers.</summary>
    public static IEnumerable<IdleRoom> IdleFor(RoomContext context, TimeSpan time) => context.Types.All
        .SelectMany(type => type.Live, (type, room) => new IdleRoom(type, room.Key, room.Value))
        .Where(room => !room.Live.HasWork && room.Live.IdleFor >= time);

    /// <summary>Asks rooms to stop, except for those that have subscribers.</summary>
    public static Task StopAsync(RoomContext context, IEnumerable<IdleRoom> rooms, StopIfIdle request) => Parallel.ForEachAsync(
        rooms,
        Limit,
        async (room, _) =>
        {
            if (!room.Type.KnowsSubscribers && await HasSubscribersAsync(context, new RoomKey(room.Type.Name, room.Id)).ConfigureAwait(false))
                room.Live.NoteUse();
            else
                room.Live.Actor.Tell(request, Akka.Actor.ActorRefs.NoSender);
        });

    private static async Task<bool> HasSubscribersAsync(RoomContext context, RoomKey room) =>
        (await context.Node.Audience.MembersAsync(room, isCountOnly: true).ConfigureAwait(false)).Count > 0;
}
