using System.Collections.Immutable;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ClusterActors.Core.Configuration;

namespace ClusterActors.Manager.Leadership.Rules;

/// <summary>A voter's persistent state. It is durable before any reply that depends on it is sent.</summary>
internal sealed record Ballot
{
    /// <summary>The highest epoch voted for or acknowledged. The voter never again votes at or below it.</summary>
    public required long Promised { get; init; }

    /// <summary>
    /// The run that got the vote or renewed at <see cref="Promised"/>; null if the epoch has another source.
    /// </summary>
    public ManagerRun? VotedFor { get; init; }

    /// <summary>Id of this incarnation.</summary>
    public required string Incarnation { get; init; }

    /// <summary>The incarnations of all voters, including this one. Written only at first contact and by readmission.</summary>
    public required IncarnationTable Table { get; init; }

    public required VoterSet Voters { get; init; }

    /// <summary>
    /// The longest lease that a grant of this voter may still have, and so the length of its silent period after a start.
    /// </summary>
    public required TimeSpan LongestLease { get; init; }

    /// <summary>
    /// Whether the voter may vote and acknowledge: all other voters know this incarnation, or enough readmitted it.
    /// </summary>
    public bool Admitted { get; init; }

    /// <summary>
    /// Whether this node is the only voter, so that no other voter can have made a conflicting promise. That does not hold if
    /// the others were removed while they ran.
    /// </summary>
    public bool IsSoleVoter => Voters is { Voters.Length: 1, IsFromChange: false };

    /// <summary>Whether the voter still waits for its first contact with a configured set, so that it has never been part of a majority.</summary>
    public bool IsUnused => this is { Admitted: false, Promised: 0, Voters.Id.Version: 0 };

    /// <summary>
    /// Moves the ballot to another voter set. A restart may do this only to a single voter's ballot and to an unused one, because then no
    /// majority of the old set relies on it (A12). An unused one keeps the incarnations that it has confirmed (A6).
    /// </summary>
    public Ballot MovedTo(string node, VoterSet voters) => this with
    {
        Voters = voters,
        Table = IncarnationTable.Empty.With(node, new Incarnation(1, Incarnation)).Merge(Table.Where(voter => IsUnused && voters.Voters.Contains(voter))),
        LongestLease = voters.Lease > LongestLease ? voters.Lease : LongestLease,
        Admitted = (Admitted || IsUnused) && voters.Voters.Length == 1,
    };

    /// <summary>Creates the first ballot of an incarnation. A single voter needs no confirmation.</summary>
    public static Ballot Fresh(string node, string incarnation, VoterSet voters) => new()
    {
        Promised = 0,
        Incarnation = incarnation,
        Table = IncarnationTable.Empty.With(node, new Incarnation(1, incarnation)),
        Voters = voters,
        LongestLease = voters.Lease,
        Admitted = voters.Voters.Length == 1,
    };
}

/// <summary>The lifetime of a voter's ballot, from its first write until the file is lost.</summary>
/// <param name="Number">1 at first contact. Each readmission raises it by at least one.</param>
/// <param name="Id">Random, drawn when the ballot is first written.</param>
internal readonly record struct Incarnation(int Number, string Id);

/// <summary>The newest known incarnation of each voter. Immutable. The number of an entry never decreases.</summary>
internal sealed class IncarnationTable
{
    public static readonly IncarnationTable Empty = new([]);

    private IncarnationTable(ImmutableArray<KeyValuePair<string, Incarnation>> entries) => Entries = entries;

    /// <summary>The entries, in the order in which the voters were first seen.</summary>
    public ImmutableArray<KeyValuePair<string, Incarnation>> Entries { get; }

    public Incarnation? Find(string voter)
    {
        foreach (var entry in Entries)
        {
            if (entry.Key == voter)
                return entry.Value;
        }
        return null;
    }

    /// <summary>Adds or replaces a voter's entry.</summary>
    public IncarnationTable With(string voter, Incarnation incarnation)
    {
        var entry = KeyValuePair.Create(voter, incarnation);
        for (var i = 0; i < Entries.Length; i++)
        {
            if (Entries[i].Key == voter)
                return Entries[i].Value == incarnation ? this : new IncarnationTable(Entries.SetItem(i, entry));
        }
        return new IncarnationTable(Entries.Add(entry));
    }

    /// <summary>Keeps the entries of some voters.</summary>
    public IncarnationTable Where(Func<string, bool> keeps) => new(Entries.RemoveAll(entry => !keeps(entry.Key)));

    /// <summary>Keeps the entry with the higher number for each voter. Returns this object if nothing changes.</summary>
    public IncarnationTable Merge(IncarnationTable other)
    {
        var merged = this;
        if (ReferenceEquals(this, other))
            return merged;
        foreach (var (voter, incarnation) in other.Entries)
        {
            if (merged.Find(voter) is not { } known || known.Number < incarnation.Number)
                merged = merged.With(voter, incarnation);
        }
        return merged;
    }
}

/// <summary>The newest epoch that a worker has accepted. It is durable before the worker acknowledges or executes.</summary>
/// <param name="Epoch">Older epochs are rejected.</param>
/// <param name="Leader">The leader of the epoch; null if the epoch is known only from the voters.</param>
internal sealed record Fence(long Epoch, ManagerRun? Leader);

/// <summary>The voters and the lease that they all use. A majority of them elects the leader.</summary>
internal sealed record VoterSet
{
    /// <summary>The length of <see cref="VoterSetId.Hash"/> in lower-case hex digits.</summary>
    public const int HashLength = HashBytes * 2;

    private const int HashBytes = 8;

    private VoterSet()
    {
    }

    /// <summary>The set of a fleet whose lease is in a database.</summary>
    public static VoterSet None { get; } = new() { Voters = [], Lease = TimeSpan.Zero, Id = new VoterSetId(0, HashOf([], TimeSpan.Zero)) };

    /// <summary>Node ids, in ordinal order.</summary>
    public required ImmutableArray<string> Voters { get; init; }

    /// <summary>
    /// The lease L, in whole milliseconds as on the wire and on disk. It is part of the set so that all nodes use the same
    /// value.
    /// </summary>
    public required TimeSpan Lease { get; init; }

    /// <summary>Identifies the set in messages.</summary>
    public required VoterSetId Id { get; init; }

    public int Majority => Voters.Length / 2 + 1;

    /// <summary>Whether a voter was ever added or removed by command (A14). The configuration then never replaces the set.</summary>
    public bool IsFromChange => Id.Version > VoterSetId.FirstChange;

    /// <summary>Returns the set that follows this one, with other voters.</summary>
    public VoterSet Next(IEnumerable<string> voters) => Create(voters, Lease, Id.NextVersion);

    /// <summary>Returns the set that follows this one, with the same voters and another lease (A15).</summary>
    public VoterSet WithLease(TimeSpan lease) => Create(Voters, lease, Id.Version + 1);

    /// <summary>Whether this set is the other one's next, and differs only in its lease.</summary>
    public bool ChangesLeaseOf(VoterSet other) => Id.Version == other.Id.Version + 1 && Lease != other.Lease && Voters.SequenceEqual(other.Voters);

    /// <summary>Whether this set is the other one's next, and differs by one voter. Any two majorities of them then share a voter.</summary>
    public bool Follows(VoterSet other) =>
        Id.Version == other.Id.NextVersion && Lease == other.Lease && Voters.Union(other.Voters).Count() - Voters.Intersect(other.Voters).Count() == 1;

    /// <summary>Creates a voter set.</summary>
    /// <param name="voters">1 to <see cref="LeadershipLimits.MaxVoters"/> distinct names. An odd number is best, because one more voter
    /// tolerates no more failures.</param>
    /// <param name="lease">The lease L (see <see cref="LeadershipSettings"/>), truncated to milliseconds.</param>
    /// <param name="version">0 for a set that comes from the configuration.</param>
    /// <exception cref="ArgumentException">The number of voters is out of range, or a voter is listed twice.</exception>
    /// <exception cref="ArgumentOutOfRangeException">The lease is out of range.</exception>
    public static VoterSet Create(IEnumerable<string> voters, TimeSpan lease, long version = 0)
    {
        ImmutableArray<string> ordered = [.. voters.Order(StringComparer.Ordinal)];
        if (Validate(ordered) is { } reason)
            throw new ArgumentException(reason, nameof(voters));
        _ = LeadershipSettings.Of(lease);
        lease = new TimeSpan(lease.Ticks - (lease.Ticks % TimeSpan.TicksPerMillisecond));
        return new VoterSet { Voters = ordered, Lease = lease, Id = new VoterSetId(version, HashOf(ordered, lease)) };
    }

    /// <summary>Validates a list of voters. Returns the error message, or null if the list is valid.</summary>
    public static string? Validate(ImmutableArray<string> voters)
    {
        var listed = string.Join(", ", voters);
        if (voters.Length is < 1 or > LeadershipLimits.MaxVoters)
            return $"there are {voters.Length} voters ({listed}); there must be 1 to {LeadershipLimits.MaxVoters}";
        return voters.Distinct(StringComparer.Ordinal).Count() == voters.Length
            ? null
            : $"a voter is named twice ({listed}); each must be named once";
    }

    private static string HashOf(ImmutableArray<string> voters, TimeSpan lease)
    {
        var text = string.Create(CultureInfo.InvariantCulture, $"{lease.Ticks}\n{string.Join('\n', voters)}");
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, HashBytes));
    }
}

/// <summary>Identifies a voter set in every message. Votes count only within one set.</summary>
/// <param name="Version">A higher version replaces a lower one.</param>
/// <param name="Hash">Covers the voters and the lease. Sets with the same version and different hashes never cooperate.</param>
internal readonly record struct VoterSetId(long Version, string Hash)
{
    /// <summary>The versions above this one belong to fleets whose voters were changed by command. Forced versions stay below it.</summary>
    public const long FirstChange = 1L << 40;

    /// <summary>The version of the set that has one voter more or less.</summary>
    public long NextVersion => (Version > FirstChange ? Version : FirstChange + Version) + 1;

    /// <summary>Whether another set is this one's next, with one voter more or less or with another lease.</summary>
    public bool Precedes(VoterSetId other) => other.Version == NextVersion || other.Version == Version + 1;
}
