using Akka.Actor;
using Akka.Event;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Dispatch;

/// <summary>Stops the running rooms whose records an import has replaced, or the store has lost (R18).</summary>
/// <remarks>They would notice that only at their next save.</remarks>
internal sealed class StaleRooms(RoomContext context)
{
    /// <summary>Tells a room that the store had another version of its record than <paramref name="Version"/>, which the room knew before.</summary>
    /// <param name="Version">That version.</param>
    /// <param name="IsLoss">Whether the cause is a failover, and not an import.</param>
    public sealed record Recheck(string Version, bool IsLoss) : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        /// <summary>Completes with a task, after which the room has either closed or proven its record.</summary>
        public TaskCompletionSource<Task> Begun { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public string Problem => $"The room is stopping because {(IsLoss ? "its store may have lost writes" : "a backup was imported")}.";
    }

    /// <summary>What a room reports when its last write is missing.</summary>
    public const string Loss = "The store no longer has the room's last save, as after a failover to an asynchronous replica. "
        + "The room starts again from the stored state. Rebuild its projections, whose rows may show the lost state.";

    private const int MaxConcurrency = 64;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    // The store's continuity at the beginning of the last complete check.
    private string? _checked;

    /// <summary>Completes when no room of this worker answers from a replaced record. The other rooms keep running.</summary>
    public Task StopImportedAsync(CancellationToken cancellation) => CheckAllAsync(isLoss: false, cancellation);

    /// <summary>Checks all rooms if the store may have lost writes since the last call that has succeeded. Calls must not overlap.</summary>
    public async Task StopLostAsync(IFailoverRoomStore store, CancellationToken cancellation)
    {
        using var timeout = context.Clock.NewTimeout(context.Options.CurrentCallTimeout, cancellation);
        var continuity = await store.ReadContinuityAsync(timeout.Token).ConfigureAwait(false);
        if (continuity == _checked)
            return;
        await CheckAllAsync(isLoss: true, cancellation).ConfigureAwait(false);
        _checked = continuity;
    }

    private Task CheckAllAsync(bool isLoss, CancellationToken cancellation) => Parallel.ForEachAsync(
        context.Types.All.SelectMany(type => type.Live, (type, room) => (Type: type, Id: room.Key, Live: room.Value)),
        new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency, CancellationToken = cancellation },
        (room, cancel) => CheckAsync(room.Type, room.Id, room.Live, isLoss, cancel));

    private async ValueTask CheckAsync(RoomType type, string id, LiveRoom live, bool isLoss, CancellationToken cancellation)
    {
        // A room that is loading may have read its record before the change.
        while (live.Storage is null && IsLive())
            await context.Clock.DelayAsync(PollInterval, cancellation).ConfigureAwait(false);
        if (live.Storage is not { Version: var known } storage)
            return;

        // An empty record can expire under a running room.
        var stored = await ReadVersionAsync(storage.Key, cancellation).ConfigureAwait(false);
        if (stored == known || (stored is null && storage.Expires))
            return;
        var check = new Recheck(known, isLoss);
        live.Actor.Tell(check, ActorRefs.NoSender);

        // A room that has closed by itself may never get the message.
        var ended = check.Begun.Task.Unwrap();
        while (!ended.IsCompleted && IsLive())
        {
            cancellation.ThrowIfCancellationRequested();
            await context.Clock.WaitAsync(ended, PollInterval, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        bool IsLive() => type.Live.GetValueOrDefault(id) == live;
    }

    private async Task<string?> ReadVersionAsync(RoomKey room, CancellationToken cancellation)
    {
        using var timeout = context.Clock.NewTimeout(context.Options.CurrentCallTimeout, cancellation);
        return context.Node.Store is IFailoverRoomStore store
            ? await store.ReadVersionAsync(room, timeout.Token).ConfigureAwait(false)
            : (await context.Node.Store.ReadAsync(room, timeout.Token).ConfigureAwait(false))?.Version;
    }
}
