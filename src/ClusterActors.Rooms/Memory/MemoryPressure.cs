using ClusterActors.Core.Hosting;

namespace ClusterActors.Rooms.Memory;

/// <summary>What the <see cref="MemoryGuard"/> has learned from its collections, and decides from that. Times are in milliseconds.</summary>
internal sealed record MemoryPressure
{
    /// <summary>The memory that a room may need while it loads: several copies of a large record.</summary>
    public const long StartBytes = 2 << 20;

    /// <summary>The memory that a loaded room may need until its first call is saved.</summary>
    public const long FirstCallBytes = 1 << 20;

    /// <summary>The memory that a watch may need while it starts: its feed, and a large view or the first entries of a history.</summary>
    public const long WatchBytes = 256 << 10;

    /// <summary>Tables of this size load within the <see cref="StartBytes"/>, and may always grow to it, as a state may.</summary>
    public const long SmallTableBytes = 256 << 10;

    // Text has two bytes per character in memory, and objects have headers.
    private const int TableFactor = 3;

    // About what a room or a watch holds while it waits for its admission.
    private const long WaiterBytes = 8 << 10;

    // Time enough for the rooms that were in use to become idle and stop.
    private const int ExhaustedAfterCollections = 4;
    private const long ExhaustedAfter = 3000;

    // A collection pauses the process, so the next one waits for a multiple of its duration.
    private const int UsefulPauseFactor = 2;
    private const int FutilePauseFactor = 10;
    private const long MinExhaustedPause = 1000;

    public static readonly MemoryPressure None = new();

    /// <summary>Whether stopping the idle rooms has not helped, so that new work is refused.</summary>
    public bool IsExhausted { get; private init; }

    /// <summary>Whether no room has been able to start since a collection.</summary>
    public bool StaysShort => ShortCollections > 0;

    /// <summary>Whether no watch has been able to start since a collection.</summary>
    public bool IsFull => FullSince is not null;

    /// <summary>Whether a collection has left so little that tables must not grow. Watches and starts of rooms still have memory then.</summary>
    public bool IsCrowded { get; private init; }

    private long? FullSince { get; init; }

    private bool StaysFull { get; init; }

    private int ShortCollections { get; init; }

    private long ShortSince { get; init; }

    private long NextCollection { get; init; }

    /// <summary>Returns the memory that the rows of tables need.</summary>
    public static long MemoryOfTables(long bytes) => TableFactor * bytes;

    /// <summary>Returns how large the tables of one room may grow. It leaves half of the memory to the rest, so that the room can load again.</summary>
    public static long MaxTableBytes(MemoryUse use) => (use.Limit - use.Reserve) / 2 / TableFactor;

    /// <summary>Returns what must be spare beyond the share of the starts, so that tables may grow.</summary>
    public static long GrowthBytes(MemoryUse use) => use.Reserve / 4;

    /// <summary>Whether no room can start.</summary>
    public static bool IsShort(MemoryUse use) => use.Spare < StartBytes;

    /// <summary>Whether no watch can start.</summary>
    public static bool IsShortForWatches(MemoryUse use) => !HasSpareForWatches(WatchBytes, use.Spare, use);

    /// <summary>Whether watches and reads can take so many bytes, and still leave the starts of rooms a quarter as much as the reserve.</summary>
    public static bool HasSpareForWatches(long bytes, long spare, MemoryUse use) => spare - (use.Reserve / 4) >= bytes;

    /// <summary>Whether no further room or watch may wait. When little is spare, the waiters of each kind may take a quarter of the reserve.</summary>
    public static bool HasTooManyWaiters(int count, long spare, MemoryUse use) => spare < use.Reserve && count * WaiterBytes >= use.Reserve / 4;

    /// <summary>Whether half of the reserve is in use, so that running rooms must not grow either.</summary>
    public static bool IsCritical(MemoryUse use) => use.Spare < -use.Reserve / 2;

    /// <summary>Whether idle rooms must stop, because memory would soon be short again after a collection, or tables lack it.</summary>
    public static bool NeedsRelief(MemoryUse collected, long tableBytes = 0) =>
        collected.Spare < collected.Reserve || !HasSpareForWatches(tableBytes, collected.Spare, collected);

    /// <summary>Whether a watch is refused without waiting. Once a collection is allowed, it waits for that, because other watches may have ended.</summary>
    public bool RefusesWatches(long now) => StaysFull && now < NextCollection;

    public bool ShouldCollect(MemoryUse use, long now, long awaitedBytes = 0) =>
        (IsShort(use) || (awaitedBytes > 0 && !HasSpareForWatches(awaitedBytes, use.Spare, use))) && now >= NextCollection;

    public MemoryPressure AfterSample(MemoryUse use)
    {
        var next = IsShort(use) || ShortCollections == 0 ? this : this with { IsExhausted = false, ShortCollections = 0 };
        if (IsCrowded && HasSpareForWatches(GrowthBytes(use), use.Spare, use))
            next = next with { IsCrowded = false };
        return IsShortForWatches(use) || !IsFull ? next : next with { FullSince = null, StaysFull = false };
    }

    /// <param name="use">The memory after the collection.</param>
    /// <param name="now">When the collection has ended.</param>
    /// <param name="duration">How long it has taken.</param>
    /// <param name="stopsRooms">Whether idle rooms are stopping now, which the next collection will free.</param>
    /// <param name="tableBytes">The memory that tables are waiting for.</param>
    public MemoryPressure AfterCollection(MemoryUse use, long now, long duration, bool stopsRooms, long tableBytes = 0)
    {
        var collections = IsShort(use) ? ShortCollections + 1 : 0;
        var since = ShortCollections == 0 ? now : ShortSince;
        var isExhausted = collections >= ExhaustedAfterCollections && now - since >= ExhaustedAfter;
        var fullSince = IsShortForWatches(use) ? FullSince ?? now : (long?)null;
        var staysFull = now - fullSince >= ExhaustedAfter;
        var pause = duration * (stopsRooms || !NeedsRelief(use, tableBytes) ? UsefulPauseFactor : FutilePauseFactor);
        return new MemoryPressure
        {
            IsExhausted = isExhausted,
            ShortCollections = collections,
            ShortSince = since,
            FullSince = fullSince,
            StaysFull = staysFull,
            IsCrowded = !HasSpareForWatches(GrowthBytes(use), use.Spare, use),
            NextCollection = now + (isExhausted || staysFull ? Math.Max(pause, MinExhaustedPause) : pause),
        };
    }
}
