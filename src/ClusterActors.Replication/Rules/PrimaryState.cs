using System.Collections.Immutable;
using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Primaries;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Rules;

/// <summary>
/// The state of a primary and its replicas, including the commit point and the read lease. <see cref="PrimaryRules"/>
/// changes it.
/// </summary>
internal sealed record PrimaryState
{
    public required BackupRules Rules { get; init; }

    /// <summary>This worker and its store.</summary>
    public required ReplicaId Self { get; init; }

    public required LogTerm Term { get; init; }

    /// <summary>Sequence of the term's first record. Nothing counts as committed until that record is.</summary>
    public required long TermSequence { get; init; }

    public required TimeSpan StartedAt { get; init; }

    /// <summary>When the primary last handled a tick. A long gap means that it was blocked itself.</summary>
    public TimeSpan TickedAt { get; init; }

    /// <summary>
    /// Whether this primary was forced and may lack acknowledged writes. It contacts no replica until the register names it.
    /// </summary>
    public bool MayLackWrites { get; init; }

    public required LogIndex Log { get; init; }

    /// <summary>The last committed sequence.</summary>
    public long Committed { get; init; }

    /// <summary>The highest ownership number that this store has accepted.</summary>
    public long Promised { get; init; }

    /// <summary>The highest ownership number that this store or a replica has accepted.</summary>
    public long Outbid { get; init; }

    /// <summary>The in-sync replicas; null until the register names this primary.</summary>
    public ReplicaSet? Set { get; init; }

    /// <summary>The proposed replica set. Until the register confirms it, both sets must have each record.</summary>
    public ReplicaSet? Next { get; init; }

    /// <summary>
    /// The commit point when <see cref="Next"/> was chosen. Its replicas must reach it before the register names them.
    /// </summary>
    public long NextFrom { get; init; }

    /// <summary>The streams to current and future replicas, by node id.</summary>
    public ReplicaStreams Streams { get; init; } = ReplicaStreams.Empty;

    /// <summary>The workers chosen as replicas, best first.</summary>
    public ImmutableArray<string> Wanted { get; init; } = [];

    /// <summary>Chosen workers that are missing from the fleet, and since when.</summary>
    public ImmutableDictionary<string, TimeSpan> Missing { get; init; } = ImmutableDictionary<string, TimeSpan>.Empty;

    /// <summary>The cached register; null if it must be read again.</summary>
    public RegisterAnswer.Found? Register { get; init; }

    /// <summary>When the register was cached.</summary>
    public TimeSpan RegisterAt { get; init; }

    /// <summary>Whether a register query is in flight.</summary>
    public bool IsQueryInFlight { get; init; }

    /// <summary>The earliest time for the next query.</summary>
    public TimeSpan NextQueryAt { get; init; }

    /// <summary>Consecutive failed register queries.</summary>
    public int Failures { get; init; }

    /// <summary>When the register last confirmed this primary.</summary>
    public TimeSpan? ConfirmedAt { get; init; }

    /// <summary>When this primary learned that a newer number was issued; null if none is known.</summary>
    public TimeSpan? ContestedSince { get; init; }

    /// <summary>The primary that has replaced this one, if any.</summary>
    public Ownership? Successor { get; init; }

    /// <summary>Whether the term has ended, because another primary is active or a new number is needed.</summary>
    public bool HasEnded { get; init; }

    /// <summary>The durability of a write that is committed now.</summary>
    public AckLevel Level => Set is null ? AckLevel.Local : Rules.LevelOf(Set);

    /// <summary>Whether this store has accepted a newer ownership, and so must not serve.</summary>
    public bool IsFenced => Promised > Term.Ownership;

    /// <summary>Whether it will never serve in this term: it is fenced, or was outbid before the register named it.</summary>
    public bool IsSuperseded => IsFenced || (Set is null && ContestedSince is not null);

    /// <summary>
    /// When this local store was created because no earlier one was found, in Unix milliseconds (rule B19). It is null once the store
    /// has another ownership number, or the log has lost that record.
    /// </summary>
    public long? FoundedAt => !Rules.IsPlaced && Term.Ownership == Ownership.First && Log.Base.Term.Ownership == 0
        ? Log.Terms.Where(first => first.Term.Ownership == Ownership.First).Min(first => (long?)first.Term.Start)
        : null;

    /// <summary>The state that must survive a crash.</summary>
    public StoreMetadata File => new(Self.Store, Term, Promised, Set, Next);

    /// <summary>The end of the read lease that the replicas grant; unlimited if no replica has to confirm writes.</summary>
    public TimeSpan ServesUntil
    {
        get
        {
            if (Set is null || IsFenced || HasEnded || Committed < TermSequence)
                return TimeSpan.MinValue;
            if (Set.Needed == 0 && ConfirmedAt is null)
                return TimeSpan.MinValue;
            var until = Quorum.LeaseOf(Set, Streams, Rules);
            return Next is not null && Quorum.LeaseOf(Next, Streams, Rules) is var other && other < until ? other : until;
        }
    }

    /// <summary>
    /// Returns what to send to a worker now, or null. A primary that can no longer commit sends nothing, because each append
    /// would extend the time for which its replicas refuse the next primary.
    /// </summary>
    public StreamStep? NextFor(string node, TimeSpan now) =>
        HasEnded || IsSuperseded || !Streams.TryGetValue(node, out var stream) ? null : Streaming.Next(stream, Log, Rules, now);

    public PrimaryState With(ReplicaStream stream) => this with { Streams = Streams.With(stream) };

    /// <summary>Returns the preference for a worker as a replica; 0 is best.</summary>
    public int Rank(string node) => Wanted.IndexOf(node) is >= 0 and var rank ? rank : int.MaxValue;

    /// <summary>Whether a replica responds, or has been away for less than <paramref name="timeout"/>.</summary>
    public bool IsResponding(ReplicaId replica, TimeSpan timeout, TimeSpan now) =>
        Streams.TryGetValue(replica.Node, out var stream)
        && (stream.Store is null || stream.Store == replica.Store)
        && (stream.UnreachableFor(now, Rules) is not { } away || away < timeout);
}

/// <summary>An action of a primary. Effects are executed in order.</summary>
internal closed record PrimaryEffect
{
    private PrimaryEffect()
    {
    }

    /// <summary>Save the metadata durably before executing the next effect.</summary>
    public sealed record Save(StoreMetadata File) : PrimaryEffect;

    /// <summary>Read the register.</summary>
    public sealed record Read : PrimaryEffect
    {
        public static readonly Read Instance = new();
    }

    /// <summary>Set the register if it still has the given revision.</summary>
    public sealed record Change(long Revision, OriginRegister Value) : PrimaryEffect
    {
        /// <summary>Whether the voters have lost the entry that this change writes.</summary>
        public bool Restores { get; init; }
    }

    /// <summary>Open and maintain a link to a worker.</summary>
    public sealed record Dial(string Node) : PrimaryEffect;

    /// <summary>Close the link to a worker, and tell its replica, if any, that it can be deleted.</summary>
    public sealed record Release(string Node, ReplicaId? Replica) : PrimaryEffect;

    /// <summary>This primary's number is obsolete, but no takeover has completed. Take over again with a new number.</summary>
    public sealed record RenewOwnership : PrimaryEffect
    {
        public static readonly RenewOwnership Instance = new();
    }

    /// <summary>Another worker is the primary.</summary>
    public sealed record End(Ownership Primary) : PrimaryEffect;

    /// <summary>The in-sync replicas have changed.</summary>
    /// <param name="Before">The previous set; null for the first.</param>
    /// <param name="Now">The new set.</param>
    /// <param name="Wanted">The configured number of replicas.</param>
    public sealed record Changed(ReplicaSet? Before, ReplicaSet Now, int Wanted) : PrimaryEffect;
}

/// <summary>An input to <see cref="PrimaryRules"/>.</summary>
internal closed record PrimaryInput
{
    private PrimaryInput()
    {
    }

    public sealed record Tick : PrimaryInput
    {
        public static readonly Tick Instance = new();
    }

    /// <summary>The log has grown or was synced.</summary>
    public sealed record Wrote(LogIndex Log) : PrimaryInput;

    /// <summary>A link to a worker is open.</summary>
    public sealed record Linked(string Node) : PrimaryInput;

    /// <summary>The link to a worker has closed or could not be opened.</summary>
    public sealed record Lost(string Node) : PrimaryInput;

    /// <summary>A replica has replied.</summary>
    public sealed record Answered(string Node, ReplicaAnswer Answer) : PrimaryInput;

    /// <summary>A snapshot through <c>Point</c> was sent. The next append shows whether the replica loaded it.</summary>
    public sealed record Loaded(string Node, LogPoint Point) : PrimaryInput;

    public sealed record RegisterAnswered(RegisterAnswer Answer) : PrimaryInput;

    /// <summary>The other workers that could hold a replica, best first.</summary>
    /// <param name="Nodes">Their node ids.</param>
    /// <param name="IsSettled">Whether all workers have had time to register. Otherwise a missing one may only be late.</param>
    public sealed record WorkersKnown(ImmutableArray<string> Nodes, bool IsSettled) : PrimaryInput;

    /// <summary>A worker that is taking over asks this store to accept its ownership number.</summary>
    public sealed record Fenced(long Ownership) : PrimaryInput;
}

/// <summary>The result of a primary's decision: the new state, and the effects to execute in order.</summary>
internal readonly record struct PrimaryStep(PrimaryState State, ImmutableArray<PrimaryEffect> Effects)
{
    public static PrimaryStep Of(PrimaryState state) => new(state, []);

    public PrimaryStep With(PrimaryState state) => new(state, Effects);

    public PrimaryStep Then(PrimaryEffect effect) => new(State, Effects.Add(effect));

    /// <summary>Replaces the state and adds the effect that persists it.</summary>
    public PrimaryStep Save(PrimaryState state) => With(state).Then(new PrimaryEffect.Save(state.File));
}

/// <summary>The metadata of a store, which must survive a crash (rules B1, B6 and B10).</summary>
/// <param name="Store">The store's random id.</param>
/// <param name="Term">The newest term started or, on a replica, accepted. Its ownership is 0 until one is issued.</param>
/// <param name="Promised">The highest ownership accepted. If it is above the term's, the store is fenced.</param>
/// <param name="Set">The in-sync replicas; null if the register never named this primary.</param>
/// <param name="Next">The proposed replica set, until the register confirms it.</param>
internal sealed record StoreMetadata(string Store, LogTerm Term, long Promised, ReplicaSet? Set, ReplicaSet? Next)
{
    /// <summary>Whether the store was the primary when it stopped, and has not been fenced.</summary>
    public bool MayResume => Set is not null && Promised <= Term.Ownership;

    /// <summary>Whether a partition's primary store may continue as a replica: it is fenced, or the register never named it (rule B16).</summary>
    public bool MayBecomeReplica => Term.Ownership > 0 && !MayResume;

    /// <summary>Returns the metadata with which this store continues as a replica. It keeps its id and its promise.</summary>
    public StoreMetadata AsReplica() => new(Store, Promised > Term.Ownership ? new LogTerm(Promised, 0) : Term, Math.Max(Promised, Term.Ownership), null, null);

    /// <summary>
    /// Whether a register entry of this store is newer than any that it has proposed, so that its disk has gone back in time.
    /// A withdrawn proposal takes the version after its own.
    /// </summary>
    public bool IsOlderThan(Ownership entry) =>
        entry.Number > Term.Ownership || (entry.Number == Term.Ownership && entry.Set.Version > (Next?.Version + 1 ?? Set?.Version ?? 0));

    /// <summary>
    /// Returns the metadata of the next term. Its start number is the time, so that a disk that has gone back in time, or a
    /// new fleet that a backup is restored into, repeats no term and no version (rule B1).
    /// </summary>
    /// <param name="ownership">A newly issued ownership number; null to keep the current one.</param>
    /// <param name="unixMilliseconds">The wall clock.</param>
    public StoreMetadata NextTerm(long? ownership, long unixMilliseconds) => ownership is { } issued
        ? new StoreMetadata(Store, new LogTerm(issued, Math.Max(1, unixMilliseconds)), issued, null, null)
        : this with { Term = Term with { Start = Math.Max(Term.Start + 1, unixMilliseconds) } };
}

/// <summary>A message that a replica has not acknowledged yet.</summary>
/// <param name="At">When it was sent. Unique within a stream.</param>
/// <param name="Bytes">Its length.</param>
internal readonly record struct SentItem(TimeSpan At, int Bytes);
