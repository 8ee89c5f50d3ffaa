using Akka.Actor;
using Akka.Event;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Lifecycle;

namespace ClusterActors.Rooms.History;

/// <summary>Moves a room's durable entries to segments, trims old entries and removes garbage. It belongs to one <see cref="RoomActor"/>.</summary>
/// <remarks>It takes one step at a time, so a segment is never removed before its write has ended. Each step is safe to repeat.</remarks>
internal sealed class HistoryArchivist(RoomRuntime runtime, RoomInstance instance, IActorRef actor)
{
    /// <summary>Tells the room's actor how a step changes the log; <see langword="null"/> if it has failed.</summary>
    public sealed record Ended(Func<HistoryLog, HistoryLog>? Change) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private const int MaxWrites = 64;
    private const int MaxBlocks = 16;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    public bool IsRunning { get; private set; }

    /// <summary>Starts a step if there is work.</summary>
    public void Continue()
    {
        var log = instance.History;
        var committed = instance.Committed.History;
        if (IsRunning || !log.IsInUse)
            return;
        var durable = log.Id == committed.Id ? committed.Last : 0;
        HistorySegment[] segments = [.. log.SegmentsToWrite().TakeWhile(segment => segment.Last <= durable).Take(MaxWrites)];
        HistoryRange[] garbage =
        [
            .. log.Garbage.Where(range => committed.Garbage.Exists(each => (each.Id, each.To) == (range.Id, range.To)))
                .SelectMany(range => range.Blocks())
                .Take(MaxBlocks),
        ];
        var trims = log.Ages && log.First <= durable && log.TrimAt <= runtime.Node.Now;
        IsRunning = segments.Length > 0 || garbage.Length > 0 || trims;
        if (IsRunning)
            RunAsync(segments, garbage, trims ? log : null, durable).PipeTo(actor);
    }

    /// <returns>Whether the record has changed.</returns>
    public bool End(Ended ended)
    {
        IsRunning = false;
        if (ended.Change is { } change)
            instance.History = change(instance.History);
        return ended.Change is not null;
    }

    private async Task<Ended> RunAsync(HistorySegment[] segments, HistoryRange[] garbage, HistoryLog? aging, long durable)
    {
        try
        {
            using var timeout = new CancellationTokenSource(runtime.Options.CurrentCallTimeout);
            var writes = segments.Select(segment => runtime.Segments.WriteAsync(instance.Key, segment, timeout.Token));
            var removals = garbage.Select(block => runtime.Segments.RemoveAsync(instance.Key, block, timeout.Token));
            await Task.WhenAll(writes.Concat(removals)).ConfigureAwait(false);
            var trim = aging is null ? null : await FindExpiredAsync(aging, durable).ConfigureAwait(false);
            return new Ended(log =>
            {
                log = segments.Aggregate(log, (all, segment) => all.WithWritten(segment));
                log = garbage.Aggregate(log, (all, block) => all.WithRemoved(block));
                return trim?.Invoke(log) ?? log;
            });
        }
        catch (Exception failure)
        {
            runtime.Monitor!.Failed(instance.Type, instance.Key.Id, "history", $"{failure.Message} No entry is lost, and it is tried again.");
            await Task.Delay(RetryDelay, TimeProvider.System).ConfigureAwait(false);
            return new Ended(null);
        }
    }

    /// <summary>Reads the oldest entries until one is young enough, and returns the change that trims those before it.</summary>
    private async Task<Func<HistoryLog, HistoryLog>> FindExpiredAsync(HistoryLog log, long durable)
    {
        var reader = new HistoryReader(runtime, instance.Type, instance.Key);
        var expiredUpTo = runtime.Node.Now - log.KeepAge;
        var first = log.First;
        var last = Math.Min(durable, log.First + (MaxBlocks * HistoryLog.BlockSize));
        HistoryItem? kept = null;
        while (kept is null && first <= last)
        {
            // An entry that the store has lost must not stop the trimming.
            var items = await reader.ReadFromAsync(log, first).ConfigureAwait(false);
            var expired = items.TakeWhile(item => item.Time <= expiredUpTo).Count();
            kept = items.ElementAtOrDefault(expired);
            first = Math.Min(first + (items.Count == 0 ? 1 : expired), durable + 1);
        }

        var trimAt = kept is null ? 0 : log.TrimTimeOf(kept);
        return current => (current.Id, current.KeepAge) == (log.Id, log.KeepAge) ? current.TrimmedBefore(first) with { TrimAt = trimAt } : current;
    }
}
