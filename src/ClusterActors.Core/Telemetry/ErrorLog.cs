using System.Diagnostics;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Activity;

namespace ClusterActors.Core.Telemetry;

/// <summary>What the errors of one entry have in common. The parts are those of <see cref="RecentError"/>, and none comes from a client.</summary>
internal readonly record struct ErrorKind(string Source, string Name, string Operation, string? Type);

/// <summary>The latest kinds of errors in the hubs or the rooms of a node. All times are <see cref="Stopwatch"/> timestamps. Thread-safe.</summary>
internal sealed class ErrorLog
{
    private sealed record Entry(long Count, long First, long Last, object Problem, string? RoomId)
    {
        // Formatting a stack trace is slow, so it waits for the first operator who looks.
        public string? Trace => field ??= Failure is null ? null : Wording.Shortened($"{Failure}", MaxTraceLength);

        public string Message => Wording.Shortened(Failure is null ? $"{Problem}" : MessageOf(Failure), MaxMessageLength);

        private Exception? Failure => field ??= Problem is Exception thrown ? ThrownExceptions.Readable(thrown, "The code") : null;
    }

    private const int MaxMessageLength = 500;
    private const int MaxTraceLength = 4000;

    private static readonly TimeSpan Retention = TimeSpan.FromHours(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<ErrorKind, Entry> _entries = [];

    /// <summary>Counts an error. If the log is full, a new kind replaces the one that has been absent longest.</summary>
    /// <param name="now">When it has happened.</param>
    /// <param name="kind">Its kind.</param>
    /// <param name="problem">An exception or a description.</param>
    /// <param name="roomId">The room in which it has happened, if any.</param>
    public void Add(long now, ErrorKind kind, object problem, string? roomId = null)
    {
        lock (_lock)
        {
            _entries[kind] = _entries.TryGetValue(kind, out var earlier) && IsRecent(earlier, now)
                ? new Entry(earlier.Count + 1, earlier.First, now, problem, roomId)
                : new Entry(1, now, now, problem, roomId);
            if (_entries.Count > ActivityView.MaxErrors)
                _entries.Remove(_entries.MinBy(entry => entry.Value.Last).Key);
        }
    }

    /// <summary>Returns the errors of the last hour, beginning with the newest.</summary>
    /// <param name="now">The current time.</param>
    /// <param name="node">The id of this node.</param>
    /// <param name="withDetails">Whether to include texts and room ids, which can contain personal data.</param>
    public RecentError[] Read(long now, string node, bool withDetails)
    {
        KeyValuePair<ErrorKind, Entry>[] entries;
        lock (_lock)
            entries = [.. _entries];
        return [.. entries.Where(each => IsRecent(each.Value, now)).OrderByDescending(each => each.Value.Last).Select(each => Describe(each.Key, each.Value))];

        RecentError Describe(ErrorKind kind, Entry entry)
        {
            var error = new RecentError(kind.Source, kind.Name, kind.Operation, entry.Count, AgoMs(entry.First), AgoMs(entry.Last), [node], kind.Type);
            return withDetails ? error with { RoomId = entry.RoomId, Message = entry.Message, Trace = entry.Trace } : error;
        }

        long AgoMs(long time) => (long)Math.Max(Stopwatch.GetElapsedTime(time, now).TotalMilliseconds, 0);
    }

    private static bool IsRecent(Entry entry, long now) => Stopwatch.GetElapsedTime(entry.Last, now) < Retention;

    // An exception that wraps another often says only what was being done. An overridden message can be null.
    private static string MessageOf(Exception failure)
    {
        var message = failure.Message ?? "";
        return failure.InnerException?.Message is { } cause && !message.Contains(cause, StringComparison.Ordinal) ? $"{message} {cause}" : message;
    }
}
