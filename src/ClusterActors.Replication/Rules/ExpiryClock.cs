using System.Collections.Immutable;
using ClusterActors.Protocol.Data;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Rules;

/// <summary>A reading of both clocks, in milliseconds.</summary>
/// <param name="Time">The wall clock, as Unix time. It can jump.</param>
/// <param name="Steady">The monotonic clock, from an arbitrary start.</param>
internal readonly record struct ClockReading(long Time, long Steady);

/// <summary>
/// Decides when entries expire. An entry stores a wall-clock expiry time, so that other servers and later runs can use it. A
/// jump of the wall clock must not shorten lifetimes or delete entries:
/// <list type="bullet">
/// <item>An entry that this primary wrote expires by the monotonic clock.</item>
/// <item>An older entry is hidden when it has expired by the wall clock, and deleted when every clock offset of the last
/// hour agrees. If it had already expired when this primary started, deletion also waits an hour from that start.</item>
/// </list>
/// </summary>
internal sealed record ExpiryClock
{
    /// <summary>
    /// How long the wall clock must be stable before it alone can cause a deletion, in milliseconds. An hour is enough for
    /// time synchronization or an operator to correct a clock, and waiting costs only space.
    /// </summary>
    public const long DeletionDelay = 60 * 60 * 1000;

    // Smaller differences are not jumps: the clocks are read at slightly different times, and may drift.
    private const long Tolerance = 1000;

    // Beyond this many jumps, the oldest offsets are merged.
    private const int MaxOffsets = 64;

    /// <summary>The wall clock's offset from the monotonic clock, valid from a record and a time on.</summary>
    private readonly record struct Offset(long First, long Since, long Ahead);

    private readonly LogTerm _term;
    private readonly ClockReading _termStart;
    private readonly ImmutableArray<Offset> _offsets;

    private ExpiryClock(LogTerm term, ClockReading begun)
    {
        (_term, _termStart) = (term, begun);
        _offsets = [new Offset(0, begun.Steady, begun.Time - begun.Steady)];
    }

    private ExpiryClock(ExpiryClock before, ImmutableArray<Offset> offsets)
    {
        (_term, _termStart) = (before._term, before._termStart);
        _offsets = offsets;
    }

    /// <summary>Creates the clock for a primary's term.</summary>
    public static ExpiryClock Begin(LogTerm term, ClockReading now) => new(term, now);

    /// <summary>Records a jump of the wall clock, if any. Called before each write and about once a second.</summary>
    /// <param name="now">The current reading.</param>
    /// <param name="next">Sequence of the next record.</param>
    public ExpiryClock Observe(ClockReading now, long next)
    {
        var ahead = now.Time - now.Steady;
        if (Math.Abs(ahead - _offsets[^1].Ahead) <= Tolerance)
            return this;
        var offsets = _offsets;
        if (offsets.Length == MaxOffsets)
        {
            // Keep the lower offset: expiring late is safer than expiring early.
            var merged = offsets[1] with { First = offsets[0].First, Ahead = Math.Min(offsets[0].Ahead, offsets[1].Ahead) };
            offsets = offsets.RemoveAt(0).SetItem(0, merged);
        }

        return new ExpiryClock(this, offsets.Add(new Offset(next, now.Steady, ahead)));
    }

    /// <summary>Returns the wall-clock expiry time of an entry that is written now.</summary>
    /// <param name="life">The time to live.</param>
    /// <param name="now">The last observed reading.</param>
    public long ExpiryOf(TimeSpan life, ClockReading now) => now.Steady + _offsets[^1].Ahead + (long)life.TotalMilliseconds;

    /// <summary>Whether an entry has expired and must be hidden.</summary>
    /// <param name="version">The write that stored it.</param>
    /// <param name="expiry">Its wall-clock expiry time; 0 for none.</param>
    /// <param name="now">The current reading.</param>
    public bool IsExpired(EntryVersion version, long expiry, ClockReading now) =>
        expiry != 0 && (ClockOffsetOf(version) is { } ahead ? now.Steady + ahead : now.Time) >= expiry;

    /// <summary>Whether an entry may be deleted.</summary>
    /// <inheritdoc cref="IsExpired"/>
    public bool IsDeletable(EntryVersion version, long expiry, ClockReading now) =>
        IsExpired(version, expiry, now)
        && (ClockOffsetOf(version) is not null || (now.Steady + LowestSince(now.Steady - DeletionDelay) >= expiry && expiry > HeldThrough(now)));

    /// <summary>Returns the expiry time on the current wall clock. It differs from the stored time only after a jump.</summary>
    /// <inheritdoc cref="IsExpired"/>
    public long Shown(EntryVersion version, long expiry, ClockReading now) =>
        expiry != 0 && ClockOffsetOf(version) is { } ahead && ahead != _offsets[^1].Ahead ? expiry - ahead + _offsets[^1].Ahead : expiry;

    /// <summary>
    /// Entries that expired by this time are not deleted yet, because this primary found them expired less than an hour ago.
    /// </summary>
    public long HeldThrough(ClockReading now) => now.Steady - _termStart.Steady < DeletionDelay ? _termStart.Time : 0;

    /// <summary>
    /// The latest expiry time that an expired entry can have. It is in the future after the clock was set back.
    /// </summary>
    public long Latest(ClockReading now) => Math.Max(now.Time, now.Steady + _offsets.Max(offset => offset.Ahead));

    /// <summary>The clock offset when this primary wrote an entry; <see langword="null"/> if another primary wrote it.</summary>
    private long? ClockOffsetOf(EntryVersion version)
    {
        if (version.Ownership != _term.Ownership || version.Start != _term.Start)
            return null;
        var at = _offsets.Length - 1;
        while (at > 0 && _offsets[at].First > version.Sequence)
            at--;
        return _offsets[at].Ahead;
    }

    private long LowestSince(long moment)
    {
        var lowest = _offsets[^1].Ahead;
        for (var at = _offsets.Length - 1; at > 0 && _offsets[at].Since > moment; at--)
            lowest = Math.Min(lowest, _offsets[at - 1].Ahead);
        return lowest;
    }
}
