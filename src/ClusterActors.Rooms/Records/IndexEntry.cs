namespace ClusterActors.Rooms.Records;

/// <summary>How much work waits for an operator.</summary>
internal readonly record struct SetAsideCounts(int Jobs, int Calls, int Alarms)
{
    public static SetAsideCounts operator +(SetAsideCounts left, SetAsideCounts right) =>
        new(left.Jobs + right.Jobs, left.Calls + right.Calls, left.Alarms + right.Alarms);
}

/// <summary>The values of <see cref="AlarmEntry.Due"/> from one to another, including both.</summary>
internal readonly record struct IndexRange(long From, long Until);

/// <summary>What an entry of the alarm index means. Only this file knows how its numbers encode that, which is part of the stored format.</summary>
/// <remarks>Rules R12 to R17 in <c>src/ClusterActors.Rooms/RULES.md</c> describe the cases.</remarks>
internal closed record IndexEntry
{
    /// <summary>Has a scanner wake the room at a time.</summary>
    /// <param name="At">The time in Unix milliseconds.</param>
    /// <param name="WasDueSoon">
    /// Whether that was within <see cref="RoomRecord.MaxRetryDelay"/> when the entry was added. Entries stored by version 0.10 lack the mark.
    /// </param>
    public sealed record Wake(long At, bool WasDueSoon) : IndexEntry
    {
        // The high bits of the token of an entry that was due soon (R14).
        private const long ShortMark = 0x5A5A_5A00_0000_0000;
        private const long RandomBits = 0xFF_FFFF_FFFF;

        public override long Due => At;

        public static Wake Decode(long due, long token) => new(due, WasDueSoon: (token & ~RandomBits) == ShortMark);

        protected override long NewToken() => WasDueSoon ? ShortMark | (Random.Shared.NextInt64() & RandomBits) : base.NewToken();
    }

    /// <summary>Takes the place of a <see cref="Wake"/> in a room that waits only for alarms that are set aside.</summary>
    public sealed record SetAsideAlarms : IndexEntry
    {
        public override long Due => RoomRecord.Never;
    }

    /// <summary>Marks a room that has jobs or set-aside work, so that these are found without a scan. It is never due.</summary>
    /// <param name="SetAside">The work that waits for an operator. The stored counts end at 255 jobs, 4,095 calls and 255 alarms.</param>
    /// <param name="HasActiveJobs">Whether the room has a job that is not set aside.</param>
    public sealed record WorkMarker(SetAsideCounts SetAside, bool HasActiveJobs) : IndexEntry
    {
        // Three ranges follow each other. The counts are the offset within a range.
        private const long RangeSize = 1L << 28;
        private const long OnlySetAside = 0xF000_0000_0000;
        private const long Both = OnlySetAside + RangeSize;
        private const long OnlyActive = Both + RangeSize;
        private const int JobsShift = 20;
        private const int AlarmsShift = 12;
        private const int MaxCalls = 0xFFF;
        private const int MaxOthers = 0xFF;

        public static IndexRange All => new(OnlySetAside, OnlyActive);

        public static IndexRange WithSetAside => new(OnlySetAside, OnlyActive - 1);

        public static IndexRange WithActiveJobs => new(Both, OnlyActive);

        public static IndexRange WithoutActiveJobs => new(OnlySetAside, Both - 1);

        public override long Due => !HasActiveJobs ? OnlySetAside + Counts : Counts == 0 ? OnlyActive : Both + Counts;

        private int Counts =>
            (Math.Min(SetAside.Jobs, MaxOthers) << JobsShift) | (Math.Min(SetAside.Alarms, MaxOthers) << AlarmsShift) | Math.Min(SetAside.Calls, MaxCalls);

        /// <summary>Returns the marker that a record needs; <see langword="null"/> if it needs none.</summary>
        public static WorkMarker? For(RoomRecord record)
        {
            var setAside = new SetAsideCounts(
                record.Jobs.IsEmpty ? 0 : record.Jobs.Count(job => job.Value.IsGivenUp),
                record.Relations.Outgoing.IsEmpty ? 0 : record.Relations.Outgoing.Count(call => call.IsSetAside),
                record.Alarms.IsEmpty ? 0 : record.Alarms.Count(alarm => alarm.Value.IsSetAside));
            var hasActiveJobs = record.HasActiveJobs;
            return hasActiveJobs || setAside != default ? new(setAside, hasActiveJobs) : null;
        }

        public static WorkMarker? Decode(long due) => due is >= OnlySetAside and <= OnlyActive && (int)(due % RangeSize) is var counts
            ? new(new SetAsideCounts(counts >> JobsShift, counts & MaxCalls, (counts >> AlarmsShift) & MaxOthers), HasActiveJobs: due >= Both)
            : null;
    }

    /// <summary>Says that a room may have a change that a projection has not received. It is never due.</summary>
    /// <param name="HashBits">11 bits of the projection's hash. Two projections can have the same.</param>
    /// <param name="CreatedAt">When it was created, in Unix milliseconds. Only the second is stored.</param>
    public sealed record ProjectionMarker(int HashBits, long CreatedAt) : IndexEntry
    {
        private const long First = 0xF800_0000_0000;
        private const long Last = 0xFFFF_FFFF_FFFF;
        private const int HashMask = 0x7FF;
        private const int HashShift = 32;

        public override long Due => First + ((long)HashBits << HashShift) + Math.Clamp(CreatedAt / 1000, 0, uint.MaxValue);

        /// <summary>Returns the marker of the projection with a hash, for a time in Unix milliseconds.</summary>
        public static ProjectionMarker For(long hash, long now) => new((int)((hash >> 8) & HashMask), now);

        /// <summary>Returns the range of a projection's markers that were created between two times.</summary>
        public static IndexRange Between(long hash, long from, long until) => new(For(hash, from).Due, For(hash, until).Due);

        public static ProjectionMarker? Decode(long due) =>
            due is >= First and <= Last ? new((int)((due >> HashShift) & HashMask), (due & uint.MaxValue) * 1000) : null;
    }

    /// <summary>
    /// Is always due, and a scanner removes it while a worker has the room type without the projection. If it is missing, such a worker may have
    /// changed rooms since it was added.
    /// </summary>
    /// <param name="Projection">The projection's name, which takes the place of a room's id.</param>
    /// <param name="Hash">The projection's hash, which takes the place of the token.</param>
    public sealed record Canary(string Projection, long Hash) : IndexEntry
    {
        private const string RoomType = "fleet.projection";
        private const long AlwaysDue = 1;

        public override long Due => AlwaysDue;

        /// <summary>The type of the projected rooms, with which the projection's name begins.</summary>
        public string ProjectedType => Projection.Split('/')[0];

        /// <summary>Its stored form, which is the same on all workers.</summary>
        public AlarmEntry Stored => AlarmIndex.EntryOf(new RoomKey(RoomType, Projection), NewPosition());

        public static Canary? Decode(AlarmEntry entry) => entry is { Due: AlwaysDue, Room.Type: RoomType } ? new(entry.Room.Id, entry.Token) : null;

        protected override long NewToken() => Hash;
    }

    /// <summary>Lies after the year 9999 and in none of the ranges. A later version may have added it, so it is left alone.</summary>
    public sealed record Unknown(long Value) : IndexEntry
    {
        public override long Due => Value;
    }

    private static readonly long LastTime = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    private IndexEntry()
    {
    }

    /// <summary>Its <see cref="AlarmEntry.Due"/> in the store.</summary>
    public abstract long Due { get; }

    /// <summary>Decodes a stored entry.</summary>
    public static IndexEntry Of(AlarmEntry entry) =>
        entry.Due == RoomRecord.Never ? new SetAsideAlarms()
        : entry.Due <= LastTime ? Canary.Decode(entry) ?? (IndexEntry)Wake.Decode(entry.Due, entry.Token)
        : WorkMarker.Decode(entry.Due) ?? ProjectionMarker.Decode(entry.Due) ?? (IndexEntry)new Unknown(entry.Due);

    /// <summary>Whether a stored entry is a <see cref="WorkMarker"/> or a <see cref="ProjectionMarker"/>.</summary>
    public static bool IsMarker(AlarmEntry entry) => Of(entry) is WorkMarker or ProjectionMarker;

    /// <summary>Returns the entry of a room that next has work at a time. Both times are Unix milliseconds.</summary>
    public static IndexEntry ForWakeAt(long due, long now) =>
        due == RoomRecord.Never ? new SetAsideAlarms() : new Wake(due, WasDueSoon: due - now <= RoomRecord.MaxRetryDelay);

    /// <summary>Encodes it with a new token.</summary>
    public IndexPosition NewPosition() => new(Due, NewToken());

    protected virtual long NewToken() => Random.Shared.NextInt64(1, long.MaxValue);
}
