using Akka.Actor;
using Akka.Event;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.History;

/// <summary>
/// Moves a room's durable entries and edits to segments, trims and purges old entries, and removes garbage. It belongs to one
/// <see cref="Lifecycle.RoomActor"/>.
/// </summary>
/// <remarks>It takes one step at a time, so a segment is never removed before its write has ended. Each step is safe to repeat.</remarks>
internal sealed class HistoryArchivist(RoomContext context, SegmentStore segments, ILoadedRoom room, IActorRef actor)
{
    /// <summary>Tells the room's actor how a step changes the log; <see langword="null"/> if it has failed.</summary>
    public sealed record Ended(Func<HistoryLog, HistoryLog>? Change) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    public bool IsRunning { get; private set; }

    /// <summary>Starts a step if there is work.</summary>
    public void Continue()
    {
        var log = room.History;
        if (IsRunning || !log.IsInUse)
            return;
        var step = ArchiveStep.Next(log, room.Committed.History, context.Node.Now);
        IsRunning = step.HasWork;
        if (IsRunning)
            RunAsync(step).PipeTo(actor);
    }

    /// <returns>Whether the record has changed.</returns>
    public bool End(Ended ended)
    {
        IsRunning = false;
        if (ended.Change is { } change)
            room.History = change(room.History);
        return ended.Change is not null;
    }

    private async Task<Ended> RunAsync(ArchiveStep step)
    {
        try
        {
            using var timeout = context.Clock.NewTimeout(context.Options.CurrentCallTimeout);
            var store = segments;
            var writes = store.WriteAsync(room.Storage, step.Segments, timeout.Token);
            var removals = step.Garbage.Select(block => store.RemoveAsync(room.Key, block, timeout.Token));
            var edits = step.Edits.GroupBy(edit => HistoryLog.BlockOf(edit.Key)).Select(block => EditAsync(step.Log, block, timeout.Token));
            await Task.WhenAll(removals.Concat(edits).Append(writes)).ConfigureAwait(false);

            // The copy must have the edits that this step has made.
            if (step.EndsPurge)
                await store.BeginSegmentAtAsync(room.Storage, step.Log, step.Log.NextOrigin, timeout.Token).ConfigureAwait(false);
            var trim = step.Trims ? await FindExpiredAsync(step.Log, step.Durable).ConfigureAwait(false) : null;
            return new Ended(log =>
            {
                log = step.Complete(log);
                return (trim?.Invoke(log) ?? log).WithPurgeBegun(context.Node.Now);
            });
        }
        catch (RoomReplacedException)
        {
            // The write that this asks for fails too, which reports it and stops the room.
            return new Ended(log => log);
        }
        catch (Exception failure)
        {
            context.Monitor.Failed(room.Type, room.Key.Id, "history", $"{failure.Message} No entry is lost, and it is tried again.");
            await context.Clock.DelayAsync(RetryDelay).ConfigureAwait(false);
            return new Ended(null);
        }
    }

    private async Task EditAsync(HistoryLog log, IEnumerable<KeyValuePair<long, HistoryItem>> edits, CancellationToken cancellation)
    {
        foreach (var number in await segments.EditAsync(room.Storage, log, edits, cancellation).ConfigureAwait(false))
            context.Monitor.Failed(room.Type, room.Key.Id, "entry", $"The store has lost entry {number}, so it cannot be replaced or erased.");
    }

    /// <summary>Reads the oldest entries until one is young enough, and returns the change that trims those before it.</summary>
    /// <remarks>An entry from the future was appended under a wrong clock. Its age is unknown, but it expires no later than the entries after it.</remarks>
    private async Task<Func<HistoryLog, HistoryLog>> FindExpiredAsync(HistoryLog log, long durable)
    {
        var cursor = new HistoryCursor(segments, room.Key);
        var now = context.Node.Now;
        var first = log.First;
        var next = first;
        HistoryItem? kept = null;
        while (kept is null && next <= durable && first <= log.First + (ArchiveStep.MaxBlocks * HistoryLog.BlockSize))
        {
            // An entry that the store has lost must not stop the trimming.
            var items = await cursor.ReadFromAsync(log, next).ConfigureAwait(false);
            foreach (var item in items.DefaultIfEmpty(new HistoryItem(Time: 0)).TakeWhile(_ => kept is null && next <= durable))
            {
                next++;
                if (item.Time <= now - log.KeepAge)
                    first = next;
                else if (item.Time <= now + Tolerances.ClockSkew)
                    kept = item;
            }
        }

        var trimAt = kept is not null ? log.TrimTimeOf(kept) : first < next ? log.TrimTimeOf(new HistoryItem(now)) : 0;
        return current => (current.Id, current.KeepAge) == (log.Id, log.KeepAge) ? current.TrimmedBefore(first) with { TrimAt = trimAt } : current;
    }
}
