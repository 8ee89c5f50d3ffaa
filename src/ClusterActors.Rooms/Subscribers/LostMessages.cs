using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Subscribers;

/// <summary>Makes sure that subscribers learn of messages that a room has committed and may not have sent (R10).</summary>
/// <remarks>
/// A write whose calls have published sets <see cref="RoomRecord.PublishedAt"/>. The actor clears it when it stops, or has not
/// published for <see cref="Quiet"/>. An actor that finds it set reports a gap, so it is enough to start the room again.
/// </remarks>
internal static class LostMessages
{
    /// <summary>After this many milliseconds, the group has passed a message on, or reports the gap itself.</summary>
    public const long Quiet = 5000;

    private const int MaxChecks = 16;

    /// <summary>Starts a room whose actor has failed. If that fails too, it reports the gap itself. It never throws.</summary>
    public static async Task RestartAsync(RoomContext context, RoomKey room)
    {
        var failedAt = context.Clock.Now;
        try
        {
            await context.Caller.WakeAsync(room, token: 0).ConfigureAwait(false);
        }
        catch (RoomException)
        {
            await ReportAsync(context, room, failedAt).ConfigureAwait(false);
        }
    }

    /// <summary>Checks the rooms that have subscribers here, after another worker has failed. Nothing else may call them soon.</summary>
    /// <remarks>A room that knows its subscribers starts in any case, because it stays in memory for them.</remarks>
    public static async Task CheckSubscribedAsync(RoomContext context) => await Parallel.ForEachAsync(
        await context.Node.Audience.ListSubscribedAsync().ConfigureAwait(false),
        new ParallelOptions { MaxDegreeOfParallelism = MaxChecks },
        async (room, _) =>
        {
            if (context.Types.Find(room.Type) is { KnowsSubscribers: true } || await MayHaveLostAsync(context, room).ConfigureAwait(false))
                await RestartAsync(context, room).ConfigureAwait(false);
        }).ConfigureAwait(false);

    /// <summary>Reports a gap to those who were subscribed at a time, in Unix milliseconds.</summary>
    public static Task ReportAsync(RoomContext context, RoomKey room, long publishedAt)
    {
        if (context.Types.Find(room.Type) is { } type)
            context.Monitor.Failed(type, room.Id, "publish", "Its last messages may be lost, so its subscribers are notified of a gap.");
        var age = Math.Clamp(context.Clock.Now - publishedAt - Tolerances.ClockSkew, 0, int.MaxValue);
        return context.Node.Audience.ReportGapAsync(room, TimeSpan.FromMilliseconds(age));
    }

    private static async Task<bool> MayHaveLostAsync(RoomContext context, RoomKey room)
    {
        try
        {
            using var timeout = context.Clock.NewTimeout(context.Options.CurrentCallTimeout);
            return await context.Node.Store.ReadAsync(room, timeout.Token).ConfigureAwait(false) is { } stored
                && RoomRecordJson.Read(stored.Json, out _).PublishedAt != 0;
        }
        catch (Exception)
        {
            // The start of the room reports what is wrong.
            return true;
        }
    }
}
