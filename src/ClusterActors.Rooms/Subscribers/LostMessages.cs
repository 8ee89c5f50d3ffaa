using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Lifecycle;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Subscribers;

/// <summary>Makes sure that subscribers learn of messages that a room has committed and may not have sent.</summary>
/// <remarks>
/// A write whose calls have published sets <see cref="RoomRecord.PublishedAt"/>. The instance clears it when it stops, or has not
/// published for <see cref="Quiet"/>. An instance that finds it set reports a gap, so it is enough to start the room again.
/// </remarks>
internal static class LostMessages
{
    /// <summary>After this many milliseconds, the group has passed a message on, or reports the gap itself.</summary>
    public const long Quiet = 5000;

    private const int MaxChecks = 16;

    /// <summary>Starts a room whose instance has failed. If that fails too, it reports the gap itself. It never throws.</summary>
    public static async Task RestartAsync(RoomRuntime runtime, RoomKey room)
    {
        var failedAt = runtime.Clock.Now;
        try
        {
            await runtime.WakeAsync(room, token: 0).ConfigureAwait(false);
        }
        catch (RoomException)
        {
            await ReportAsync(runtime, room, failedAt).ConfigureAwait(false);
        }
    }

    /// <summary>Checks the rooms that have subscribers here, after another worker has failed. Nothing else may call them soon.</summary>
    /// <remarks>A room that knows its subscribers starts in any case, because it stays in memory for them.</remarks>
    public static async Task CheckSubscribedAsync(RoomRuntime runtime) => await Parallel.ForEachAsync(
        await runtime.Node.Audience.ListSubscribedAsync().ConfigureAwait(false),
        new ParallelOptions { MaxDegreeOfParallelism = MaxChecks },
        async (room, _) =>
        {
            if (runtime.FindType(room.Type) is { KnowsSubscribers: true } || await MayHaveLostAsync(runtime, room).ConfigureAwait(false))
                await RestartAsync(runtime, room).ConfigureAwait(false);
        }).ConfigureAwait(false);

    /// <summary>Reports a gap to those who were subscribed at a time, in Unix milliseconds.</summary>
    public static Task ReportAsync(RoomRuntime runtime, RoomKey room, long publishedAt)
    {
        if (runtime.FindType(room.Type) is { } type)
            runtime.Monitor!.Failed(type, room.Id, "publish", "Its last messages may be lost, so its subscribers are notified of a gap.");
        var age = Math.Clamp(runtime.Clock.Now - publishedAt - RoomActor.ClockTolerance, 0, int.MaxValue);
        return runtime.Node.Audience.ReportGapAsync(room, TimeSpan.FromMilliseconds(age));
    }

    private static async Task<bool> MayHaveLostAsync(RoomRuntime runtime, RoomKey room)
    {
        try
        {
            using var timeout = runtime.Clock.NewTimeout(runtime.Options.CurrentCallTimeout);
            return await runtime.Node.Store.ReadAsync(room, timeout.Token).ConfigureAwait(false) is { } stored
                && RoomRecordJson.Read(stored.Json, out _).PublishedAt != 0;
        }
        catch (Exception)
        {
            // The start of the room reports what is wrong.
            return true;
        }
    }
}
