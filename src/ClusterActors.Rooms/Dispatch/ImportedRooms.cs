using Akka.Actor;
using Akka.Event;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Dispatch;

/// <summary>Stops the running rooms whose records an import has replaced. They would notice that only at their next save.</summary>
internal static class ImportedRooms
{
    /// <summary>Tells a room that the store had another version of its record than <paramref name="Version"/>, which the room knew before.</summary>
    public sealed record Recheck(string? Version) : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        /// <summary>Completes with a task, after which the room has either closed or proven its record.</summary>
        public TaskCompletionSource<Task> Begun { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    public const string Problem = "The room is stopping because a backup was imported.";

    private const int MaxConcurrency = 64;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Completes when no room of this worker answers from a replaced record. The other rooms keep running.</summary>
    public static Task StopAsync(RoomContext context, CancellationToken cancellation) => Parallel.ForEachAsync(
        context.Types.All.SelectMany(type => type.Live, (type, room) => (Type: type, Id: room.Key, Live: room.Value)),
        new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency, CancellationToken = cancellation },
        (room, cancel) => CheckAsync(context, room.Type, room.Id, room.Live, cancel));

    private static async ValueTask CheckAsync(RoomContext context, RoomType type, string id, LiveRoom live, CancellationToken cancellation)
    {
        var known = live.Storage?.Version;
        var stored = await context.Node.Store.ReadAsync(new RoomKey(type.Name, id), cancellation).ConfigureAwait(false);
        if (stored is null || stored.Version == known)
            return;
        var check = new Recheck(known);
        live.Actor.Tell(check, ActorRefs.NoSender);

        // A room that has closed by itself may never get the message.
        var ended = check.Begun.Task.Unwrap();
        while (!ended.IsCompleted && type.Live.GetValueOrDefault(id) == live)
        {
            cancellation.ThrowIfCancellationRequested();
            await context.Clock.WaitAsync(ended, PollInterval, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
