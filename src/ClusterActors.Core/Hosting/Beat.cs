namespace ClusterActors.Core.Hosting;

/// <summary>Paces one sender of batches, such as a link or a store's commits, so that its batches grow while the CPU is short.</summary>
/// <remarks>
/// Most of a batch's cost does not depend on its size. Without a beat, a busy machine spends what it saves on smaller batches, until
/// everything waits. The sender asks for the <see cref="Hold"/> when it has an item, waits that long, and calls <see cref="Note"/> for the
/// batch. A batch after a pause is never held. Use it from one thread at a time.
/// </remarks>
/// <param name="time">A monotonic clock.</param>
/// <param name="interval">Returns the least time between two batches.</param>
/// <param name="tick">The resolution of the timers. A shorter hold is skipped, because it would last a whole tick.</param>
internal sealed class Beat(TimeProvider time, Func<TimeSpan> interval, TimeSpan tick = default)
{
    // A caller that waits for each result gains nothing from a hold, however busy other processes keep the machine.
    private const int MaxLoneItems = 6;
    private const int UnheldAfterLoneItems = 64;

    private long? _lastBatch;
    private bool _isHeld;
    private int _loneItems;
    private int _unheld;

    /// <summary>Creates a beat that follows the <see cref="CpuShortage"/> of this process.</summary>
    public Beat()
        : this(TimeProvider.System, CpuShortage.OfProcess.BatchInterval, TimerTick.OfSystem)
    {
    }

    /// <summary>Returns how long the next batch should wait for further items. It is zero while the machine has spare CPU.</summary>
    public TimeSpan Hold()
    {
        if (_unheld > 0 || _lastBatch is not { } last)
            return TimeSpan.Zero;

        // Timers count whole milliseconds.
        var hold = TimeSpan.FromMilliseconds((int)(interval() - time.GetElapsedTime(last)).TotalMilliseconds);
        if (hold <= TimeSpan.Zero || hold < tick)
            return TimeSpan.Zero;
        _isHeld = true;
        return hold;
    }

    /// <summary>Notes that a batch leaves now.</summary>
    /// <param name="items">Its number of items.</param>
    public void Note(int items)
    {
        if (_isHeld)
            _loneItems = items > 1 ? 0 : _loneItems + 1;
        _unheld = _isHeld && _loneItems >= MaxLoneItems ? UnheldAfterLoneItems : Math.Max(_unheld - 1, 0);
        _isHeld = false;
        _lastBatch = time.GetTimestamp();
    }
}
