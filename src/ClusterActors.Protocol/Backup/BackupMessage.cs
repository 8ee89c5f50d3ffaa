using System.Buffers;
using System.Globalization;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Backup;

/// <summary>
/// A message between two workers about one origin, on a link opened by <see cref="BackupStreamRequest"/> (PROTOCOL.md
/// section 4.10). Records have the same bytes as in the log. Keys are bytes, and numbers are non-negative.
/// </summary>
internal closed record BackupMessage
{
    /// <summary>Maximum size of a message: 16 MiB.</summary>
    public const int MaxBytes = 16 * 1024 * 1024;

    /// <summary>Maximum size of the parameter line before the body, including its line end.</summary>
    public const int MaxLineBytes = 16 * 1024;

    /// <summary>Maximum size of the records in one message.</summary>
    public const int MaxBodyBytes = MaxBytes - MaxLineBytes;

    /// <summary>Maximum characters of a human-readable text. Longer texts are truncated.</summary>
    public const int MaxWords = 500;

    private BackupMessage()
    {
    }

    /// <summary>The bytes after the parameter line.</summary>
    internal virtual ReadOnlyMemory<byte> Body => default;

    /// <summary>Action 41, primary to replica: consecutive records.</summary>
    /// <param name="Term">The primary's term.</param>
    /// <param name="After">The record before the first one in this message.</param>
    /// <param name="Commit">The last committed sequence.</param>
    /// <param name="Sent">A number that the replica echoes.</param>
    /// <param name="Records">The records. An empty append is a heartbeat that carries the commit point.</param>
    public sealed record Append(PeerTerm Term, EntryVersion After, long Commit, long Sent, ReadOnlyMemory<byte> Records) : BackupMessage
    {
        internal override ReadOnlyMemory<byte> Body => Records;
    }

    /// <summary>Action 42, replica to primary: the replica's progress.</summary>
    /// <param name="Term">The term of the request.</param>
    /// <param name="Store">The replica's store id.</param>
    /// <param name="Through">The last synced sequence that matches the primary's log.</param>
    /// <param name="Sent">The number from the request.</param>
    public sealed record Ack(PeerTerm Term, string Store, long Through, long Sent) : BackupMessage
    {
        /// <summary>Why the request was refused; <see langword="null"/> if it was accepted.</summary>
        public AckRefusal? Refused { get; init; }

        /// <summary>The highest term that the replica has accepted, if it is relevant to the refusal.</summary>
        public PeerTerm? Promised { get; init; }

        /// <summary>The record to continue from, for <see cref="AckRefusal.Behind"/>.</summary>
        public EntryVersion? Last { get; init; }

        /// <summary>A human-readable reason for the operator.</summary>
        public string? Why { get; init; }
    }

    /// <summary>Action 43, primary to replica: one part of a snapshot that replaces the replica's data.</summary>
    /// <param name="Term">The primary's term.</param>
    /// <param name="Point">The last record that the snapshot includes.</param>
    /// <param name="Part">The part number, from 0.</param>
    /// <param name="IsLast">Whether this is the final part.</param>
    /// <param name="Sent">A number that the replica echoes.</param>
    /// <param name="Records">Put records.</param>
    public sealed record Snapshot(PeerTerm Term, EntryVersion Point, long Part, bool IsLast, long Sent, ReadOnlyMemory<byte> Records) : BackupMessage
    {
        internal override ReadOnlyMemory<byte> Body => Records;
    }

    /// <summary>Action 44, primary to replica: the replica is no longer needed.</summary>
    /// <param name="Term">The primary's term.</param>
    /// <param name="Store">The id of the store to release.</param>
    public sealed record Release(PeerTerm Term, string Store) : BackupMessage;

    /// <summary>Action 45, primary to replica: compare a range of entries.</summary>
    /// <param name="Term">The primary's term.</param>
    /// <param name="Point">The last record that the compared entries include.</param>
    /// <param name="After">The key before the range; empty to start with the first.</param>
    /// <param name="Through">Last key of the range; empty: to the end.</param>
    /// <param name="Count">Entries in the range.</param>
    /// <param name="Hash">Their hash.</param>
    public sealed record Scrub(
        PeerTerm Term, EntryVersion Point, ReadOnlyMemory<byte> After, ReadOnlyMemory<byte> Through, long Count, UInt128 Hash) : BackupMessage;

    /// <summary>Action 45, replica to primary: the reply to <see cref="Scrub"/>.</summary>
    /// <param name="Store">The replica's store id.</param>
    /// <param name="Point">The point from the request, or the replica's own if it is at another point.</param>
    /// <param name="After">The key from the request.</param>
    /// <param name="IsSame">Whether the range matches.</param>
    /// <param name="Why">What differs, or why the range could not be compared.</param>
    public sealed record Scrubbed(string Store, EntryVersion Point, ReadOnlyMemory<byte> After, bool IsSame, string? Why = null) : BackupMessage;

    /// <summary>Action 46, to a replica or the old primary: refuse older ownerships from now on.</summary>
    /// <param name="Ownership">The new ownership number.</param>
    public sealed record Fence(long Ownership) : BackupMessage
    {
        /// <summary>
        /// The term of a fenced primary that forwards the fence to its replicas and will not serve in that term again;
        /// <see langword="null"/> if the sender is taking over.
        /// </summary>
        public PeerTerm? By { get; init; }
    }

    /// <summary>Action 46, the reply to <see cref="Fence"/>.</summary>
    /// <param name="Store">The id of the replying store.</param>
    /// <param name="Promised">The highest term that it has accepted.</param>
    /// <param name="Last">Its last record.</param>
    /// <param name="Commit">The last sequence that it knows to be committed; 0 if it has not caught up with a primary since it started.</param>
    public sealed record Fenced(string Store, PeerTerm Promised, EntryVersion Last, long Commit) : BackupMessage
    {
        /// <summary>Milliseconds until the store can be fenced; <see langword="null"/> if no wait is needed.</summary>
        public long? WaitMs { get; init; }

        /// <summary>Why the store refuses the fence; <see langword="null"/> if it does not.</summary>
        public string? Refused { get; init; }
    }

    /// <summary>Action 47, <see cref="FetchKind.Entries"/>: requests entries.</summary>
    /// <param name="After">The key to start after; empty to start with the first.</param>
    /// <param name="Most">Maximum bytes of records in the reply.</param>
    public sealed record FetchEntries(ReadOnlyMemory<byte> After, int Most) : BackupMessage;

    /// <summary>Action 47, <see cref="FetchKind.Log"/>: requests log records.</summary>
    /// <param name="After">The sequence to start after.</param>
    /// <param name="Most">Maximum bytes of records in the reply.</param>
    public sealed record FetchLog(long After, int Most) : BackupMessage;

    /// <summary>Action 47, the reply to <see cref="FetchEntries"/> and <see cref="FetchLog"/>.</summary>
    /// <param name="What">What was requested.</param>
    /// <param name="Point">The last record that the entries include, or the last record of the log.</param>
    /// <param name="HasMore">Whether more records follow.</param>
    /// <param name="Records">The records.</param>
    public sealed record Fetched(FetchKind What, EntryVersion Point, bool HasMore, ReadOnlyMemory<byte> Records) : BackupMessage
    {
        internal override ReadOnlyMemory<byte> Body => Records;
    }

    /// <summary>Action 50, on a <see cref="StreamUse.Forward"/> link: requests from the dialer, or responses to it.</summary>
    /// <param name="Received">From the dialer, the total bytes of items that it has received on this link; otherwise 0.</param>
    /// <param name="Items">Items of <see cref="Partitions.StoreCodec"/>. May be empty.</param>
    public sealed record Forwarded(long Received, ReadOnlyMemory<byte> Items) : BackupMessage
    {
        internal override ReadOnlyMemory<byte> Body => Items;
    }

    /// <summary>Action 51, on a shared link: asks for a stream on the message's channel (PROTOCOL.md section 4.19).</summary>
    internal sealed record OpenChannel(string Origin, StreamUse Use) : BackupMessage;

    /// <summary>Action 52: grants the stream.</summary>
    internal sealed record ChannelOpened : BackupMessage;

    /// <summary>Action 53: refuses or ends the stream.</summary>
    internal sealed record CloseChannel(string? Why) : BackupMessage;

    /// <summary>Action 54: makes a primary open the link's snapshot, and complete no write until <see cref="Resume"/>.</summary>
    internal sealed record Pause : BackupMessage;

    /// <summary>Action 55: ends the link's pause.</summary>
    internal sealed record Resume : BackupMessage;

    /// <summary>Action 56, the reply to <see cref="Pause"/> and <see cref="Resume"/>.</summary>
    /// <param name="Refused">Why the pause has not begun, or has not lasted; <see langword="null"/> if it has.</param>
    internal sealed record Paused(string? Refused) : BackupMessage;
}

/// <summary>Why a replica refused a message (PROTOCOL.md section 4.10).</summary>
internal enum AckRefusal
{
    /// <summary>It has accepted a newer term, so the sender is no longer the primary.</summary>
    Fenced,

    /// <summary>It lacks the preceding records or has conflicting ones. The reply names the point to continue from.</summary>
    Behind,

    /// <summary>It cannot accept records yet.</summary>
    Waits,

    /// <summary>Its store is damaged or cannot be written.</summary>
    Broken,
}

/// <summary>What to fetch from a store (PROTOCOL.md section 4.10).</summary>
internal enum FetchKind
{
    /// <summary>The entries, in key order.</summary>
    Entries,

    /// <summary>The log records, in sequence order.</summary>
    Log,
}

/// <summary>
/// A primary's term, <c>ownership.start</c> on the wire (PROTOCOL.md section 4.10). Terms compare by ownership first, and
/// the greater term wins.
/// </summary>
/// <param name="Ownership">The ownership number from the origin's register.</param>
/// <param name="Start">Counts the primary's starts within that ownership.</param>
internal readonly record struct PeerTerm(long Ownership, long Start) : IComparable<PeerTerm>
{
    /// <summary>Parses a term: two integers from 0 to 2^63-1, digits only, separated by a dot.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out PeerTerm term)
    {
        term = default;
        var dot = text.IndexOf((byte)'.');
        if (dot < 0
            || !NumberReading.TryReadWhole(text[..dot], long.MaxValue, out var ownership)
            || !NumberReading.TryReadWhole(text[(dot + 1)..], long.MaxValue, out var start))
            return false;
        term = new PeerTerm(ownership, start);
        return true;
    }

    /// <summary>Writes the term in its wire format.</summary>
    public void Write(IBufferWriter<byte> writer)
    {
        ArgumentNullException.ThrowIfNull(writer);
        writer.WriteNumber(Ownership);
        writer.Write("."u8);
        writer.WriteNumber(Start);
    }

    /// <inheritdoc/>
    public int CompareTo(PeerTerm other) =>
        Ownership != other.Ownership ? Ownership.CompareTo(other.Ownership) : Start.CompareTo(other.Start);

    /// <summary>Returns the term in its wire format.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Ownership}.{Start}");
}

/// <summary>The purpose of a link between workers (PROTOCOL.md section 4.10).</summary>
internal enum StreamUse
{
    /// <summary>A primary sends its records to a replica.</summary>
    Copy,

    /// <summary>A worker that is taking over reads from a replica or the old primary.</summary>
    Read,

    /// <summary>A worker or an operator sends requests to the fleet store (PROTOCOL.md section 4.14).</summary>
    Forward,

    /// <summary>An operator imports into a local store, with the messages of <see cref="Forward"/>.</summary>
    Import,
}
