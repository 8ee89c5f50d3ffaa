using System.Collections.Immutable;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Records;

/// <summary>The position of a room's entry in its shard of the alarm index.</summary>
internal sealed record IndexPosition(long Due, long Token);

/// <summary>What is stored for a room, apart from its <see cref="Storage.CallReceipts"/>.</summary>
/// <param name="State">The state as JSON; <see langword="null"/> if the room has never saved or was deleted.</param>
/// <param name="Alarms">The alarms by name.</param>
/// <param name="Indexed">The index entry that wakes the room no later than its first alarm needs.</param>
internal sealed record RoomRecord(byte[]? State, ImmutableDictionary<string, Alarm> Alarms, IndexPosition? Indexed)
{
    /// <summary>After this many milliseconds, a room with undelivered one-way calls is woken, and tries again.</summary>
    public const long OneWayRetryDelay = 5000;

    /// <summary>After this many milliseconds, a room with subscribers is woken, and checks them.</summary>
    public const long SubscriberCheckDelay = 30_000;

    /// <summary>The longest <see cref="RetryDelay"/>.</summary>
    public const long MaxRetryDelay = 5 * TimeSpan.MillisecondsPerMinute;

    /// <summary>The time of work that is set aside. It is at the end of the year 9999, and is part of the stored format.</summary>
    public const long Never = 253_402_300_799_998;

    public static RoomRecord Empty { get; } = new(null, ImmutableDictionary.Create<string, Alarm>(StringComparer.Ordinal), null);

    /// <summary>The version of <see cref="State"/>; <see langword="null"/> if there is none, or version 0.7 has written the record.</summary>
    public int? StateVersion { get; init; }

    /// <summary>The <see cref="JsonDialects.SampleOf"/> the naming policy of <see cref="State"/>. Records of version 0.8 lack it.</summary>
    public string? Naming { get; init; }

    /// <summary>The <see cref="SavedRoom{TState}.Version"/> of its state; 0 if its type has no projection. Records of version 0.9 lack it.</summary>
    public long Version { get; init; }

    /// <summary>The turn that has saved its state, if that was traced and its type has a projection.</summary>
    public TraceOrigin? Trace { get; init; }

    /// <summary>
    /// When messages were last committed that may not have been sent, in Unix milliseconds; 0 if all were. See
    /// <see cref="Subscribers.LostMessages"/>.
    /// </summary>
    public long PublishedAt { get; init; }

    /// <summary>Its one-way calls and subscribers.</summary>
    public RoomRelations Relations { get; init; } = RoomRelations.None;

    public HistoryLog History { get; init; } = HistoryLog.Empty;

    public TableLog Tables { get; init; } = TableLog.Empty;

    /// <summary>Its jobs. See <see cref="JobTable"/>.</summary>
    public ImmutableDictionary<string, Job> Jobs { get; init; } = Job.None;

    /// <summary>The position of its <see cref="IndexEntry.WorkMarker"/>. Records of version 0.9 lack it.</summary>
    public IndexPosition? Marker { get; init; }

    /// <summary>The turns that may have killed a process.</summary>
    public ImmutableDictionary<string, UnfinishedTurn> Unfinished { get; init; } = UnfinishedTurn.None;

    /// <summary>The keys that its calls have used, as of the last write; <see langword="null"/> if there are none. They outlive a deletion.</summary>
    public StoredKeys? Keys { get; init; }

    /// <summary>Whether it has a job that is not set aside.</summary>
    public bool HasActiveJobs => !Jobs.IsEmpty && Jobs.Any(job => !job.Value.IsSetAside);

    /// <summary>Whether the room has no state, alarms, history, rows or jobs.</summary>
    public bool IsEmpty => State is null && Alarms.IsEmpty && History.Last == 0 && !Tables.HasRows && Jobs.IsEmpty;

    /// <inheritdoc cref="RoomRelations.IsDeleted"/>
    public bool IsDeleted => IsEmpty && Relations.IsDeleted;

    /// <summary>Whether the record is needed only as a fence and for its receipts and keys.</summary>
    public bool Expires => IsEmpty && !Relations.IsInUse && !MayHaveSegments;

    /// <summary>Whether it has a history or rows, or has yet to remove the segments of deleted ones.</summary>
    public bool MayHaveSegments => History.IsInUse || Tables.IsInUse;

    /// <summary>Whether it has segments to write, purge or remove even if nothing calls it.</summary>
    public bool MustTidy => History.NeedsWake || Tables.NeedsWake;

    /// <summary>Whether turns must wait until segments have been written or removed.</summary>
    public bool IsLagging => History.IsLagging || Tables.IsLagging;

    /// <summary>Whether the room's next actor must start right after a move.</summary>
    public bool MustContinue => Relations.NeedsWake || HasActiveJobs;

    /// <summary>Whether the room has work for which the alarm index may have to wake it.</summary>
    public bool NeedsWake => !Alarms.IsEmpty || MustContinue || MustTidy;

    /// <summary>When the first alarm is due; <see cref="long.MaxValue"/> if there is none.</summary>
    public long FirstDue => Alarms.IsEmpty ? long.MaxValue : Alarms.Min(alarm => alarm.Value.Due);

    /// <summary>Returns the milliseconds until an alarm, a job or a one-way call is tried again: 1 s, then 2 s, and so on up to 5 minutes.</summary>
    public static long RetryDelay(int earlierFailures) => Math.Min(1000L << Math.Clamp(earlierFailures, 0, 16), MaxRetryDelay);

    /// <summary>Whether its entry of the alarm index wakes the room as soon as a job needs that.</summary>
    public bool WakesForJobs(long now) => Jobs.Values.All(job => job.IsSetAside || Indexed?.Due <= Math.Max(now, job.IsGivenUp ? 0 : job.RetryAt));

    /// <summary>Returns the record with the marker that its work needs (R15). It returns the same object if it has that already.</summary>
    public RoomRecord Marked()
    {
        var marker = IndexEntry.WorkMarker.For(this);
        return marker?.Due == Marker?.Due ? this : this with { Marker = marker?.NewPosition() };
    }

    /// <summary>Returns the record with the index entry that its alarms and its unfinished work need (R13).</summary>
    /// <remarks>An entry that is too early is kept until it is due, so that postponing an alarm costs no further write.</remarks>
    /// <param name="now">The current time.</param>
    /// <param name="recheckAt">When to wake the room for an alarm that is due already. The past means immediately.</param>
    /// <param name="isMoving">Whether the room's actor is stopping, so that the next one must take over its work.</param>
    public RoomRecord Reindexed(long now, long recheckAt, bool isMoving = false)
    {
        if (!NeedsWake)
            return Indexed is null ? this : this with { Indexed = null };
        var needed = FirstDue > now ? FirstDue : Math.Max(recheckAt, now);
        if (MustContinue)
            needed = Math.Min(needed, isMoving ? now : Jobs.Values.Select(job => job.NextWake(now)).Append(Relations.NextWake(now)).Min());
        needed = Math.Min(needed, Tables.NextWake(now));
        needed = Math.Min(needed, History.NextWake(now));
        var isUseful = Indexed is { } entry && entry.Due <= needed && (entry.Due > now || needed == now);
        if (isUseful || (needed == long.MaxValue && Indexed is null))
            return this;
        return this with { Indexed = needed == long.MaxValue ? null : IndexEntry.ForWakeAt(needed, now).NewPosition() };
    }
}
