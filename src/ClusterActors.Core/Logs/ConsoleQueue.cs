using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;

namespace ClusterActors.Core.Logs;

/// <summary>
/// Writes to the console on a thread of its own, because a full pipe or a paused terminal blocks a write without limit. A caller waits for its
/// line, so that none is lost when the process exits. While the console is blocked, lines are queued, and dropped above a limit. Thread-safe.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "It lives as long as the process.")]
internal sealed class ConsoleQueue
{
    private sealed record Entry(Action Write, Action<string> Warn, ManualResetEventSlim? Written);

    private readonly BlockingCollection<Entry> _entries;
    private readonly TimeSpan _timeout;
    private volatile bool _isBlocked;
    private long _dropped;

    /// <param name="capacity">How many lines may wait.</param>
    /// <param name="timeout">How long a write may take before the console counts as blocked.</param>
    public ConsoleQueue(int capacity, TimeSpan timeout)
    {
        _entries = new BlockingCollection<Entry>(capacity);
        _timeout = timeout;
        new Thread(Run) { Name = "console", IsBackground = true }.UnsafeStart();
    }

    /// <summary>The queue of this process. Standard output and standard error share it, as they share a lock in .NET.</summary>
    public static ConsoleQueue Shared { get; } = new(capacity: 10_000, TimeSpan.FromSeconds(1));

    /// <summary>Writes a line.</summary>
    /// <param name="write">Writes it to the console.</param>
    /// <param name="warn">Writes a warning about dropped lines in the same format.</param>
    public void Write(Action write, Action<string> warn)
    {
        // The event creates no handle, so it needs no disposal.
        var entry = new Entry(write, warn, _isBlocked ? null : new ManualResetEventSlim());
        if (!_entries.TryAdd(entry))
            Interlocked.Increment(ref _dropped);
        else if (entry.Written?.Wait(_timeout) == false)
            _isBlocked = true;
    }

    private static void Try(Action write)
    {
        try
        {
            write();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or InvalidOperationException)
        {
            // The disk is full, or the writer was closed. An exception here would end the process.
        }
    }

    private void Run()
    {
        foreach (var entry in _entries.GetConsumingEnumerable())
        {
            Try(entry.Write);
            if (_entries.Count == 0)
            {
                _isBlocked = false;
                if (Interlocked.Exchange(ref _dropped, 0) is > 0 and var dropped)
                    Try(() => entry.Warn(FormattableString.Invariant($"Dropped {dropped} log lines, because the console was blocked")));
            }

            entry.Written?.Set();
        }
    }
}
