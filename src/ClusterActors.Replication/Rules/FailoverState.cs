using System.Collections.Immutable;
using ClusterActors.Replication.Primaries;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Rules;

/// <summary>The state of a worker that is taking over an origin. <see cref="FailoverRules"/> changes it.</summary>
internal sealed record FailoverState
{
    public required BackupRules Rules { get; init; }

    /// <summary>This worker.</summary>
    public required string Node { get; init; }

    /// <summary>The intact primary's store on this worker; null if there is none.</summary>
    public required OwnStore? Own { get; init; }

    /// <summary>The id of a partition's replica on this worker; null if there is none.</summary>
    public string? LocalReplica { get; init; }

    /// <summary>Whether that replica may become the primary in place. Otherwise all data is fetched into a new store.</summary>
    public bool MayPromote { get; init; }

    /// <summary>Whether the own store may continue with its ownership number, as far as is known (rule B6).</summary>
    public bool MayResume { get; init; }

    /// <summary>
    /// Whether an operator ordered the takeover. Otherwise a worker only reclaims an origin that names it as primary.
    /// </summary>
    public required bool IsOrdered { get; init; }

    /// <summary>Whether the operator accepts the loss of acknowledged writes.</summary>
    public required bool IsForced { get; init; }

    /// <summary>The planner's order, if it started the takeover.</summary>
    public Succession? Succession { get; init; }

    /// <summary>
    /// Until when this worker yields to a takeover that has fenced its store: <see cref="BackupRules.TakeoverTimeout"/> after a
    /// start with <see cref="StoreMetadata.Promised"/> above its own number. Otherwise a server in a crash loop could never be
    /// replaced.
    /// </summary>
    public TimeSpan YieldsUntil { get; init; }

    /// <summary>
    /// Whether it has tried to prefetch from the current primary. It tries only once, because that primary may be gone.
    /// </summary>
    public bool IsPrepared { get; init; }

    public FailoverPhase Phase { get; init; }

    /// <summary>The register as last read.</summary>
    public OriginRegister Register { get; init; } = OriginRegister.Empty;

    /// <summary>The number that was issued for this attempt; 0 before.</summary>
    public long Ownership { get; init; }

    /// <summary>The replies to the probe, or the stores that accepted the fence, by worker. Null means that it has no store.</summary>
    public ImmutableSortedDictionary<string, Witness?> Replies { get; init; } = ImmutableSortedDictionary.Create<string, Witness?>(StringComparer.Ordinal);

    /// <summary>Whether <see cref="Register"/> comes from the own store, because no leader replies.</summary>
    public bool IsLeaderless { get; init; }

    /// <summary>The workers that are searched for replicas; null until they are known.</summary>
    public ImmutableArray<string>? Surveyed { get; init; }

    /// <summary>The workers that the searched ones remember, whether or not the leader lists them.</summary>
    public ImmutableSortedSet<string> Remembered { get; init; } = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);

    /// <summary>Whether this worker has no store, and may have lost the registers with the same disk (rule B19).</summary>
    public bool IsFounding => this is { Rules.IsSoleVoter: true, Own: null, IsForced: false };

    /// <summary>Whether an operator has said that the fleet is new.</summary>
    public bool IsFleetNew { get; init; }

    /// <summary>The other workers that are listed or remembered, and have not said whether they have a replica.</summary>
    public IEnumerable<string> Unsearched => Remembered.Union(Surveyed ?? []).Where(node => node != Node && !Replies.ContainsKey(node));

    /// <summary>What that search has found, in place of the register; null before.</summary>
    public OriginRegister? Found { get; init; }

    /// <summary>Whether the entry of <see cref="Register"/> comes from that search.</summary>
    public bool IsSurveyed => Found?.Active is { } entry && entry == Register.Active;

    /// <summary>The highest ownership number that a store has accepted from another takeover.</summary>
    public long Seen { get; init; }

    /// <summary>When <see cref="Seen"/> last rose.</summary>
    public TimeSpan SeenAt { get; init; }

    /// <summary>The last number that the register remembered, if stores know later ones; otherwise null.</summary>
    public long? ForgottenAfter { get; init; }

    /// <summary>Whether <see cref="IsBehind"/> held in an earlier attempt.</summary>
    public bool WasBehind { get; init; }

    /// <summary>Whether the source was chosen by force, so that acknowledged writes may be missing.</summary>
    public bool MayLackWrites { get; init; }

    /// <summary>Whether a register query is in flight.</summary>
    public bool IsQueryInFlight { get; init; }

    /// <summary>Consecutive failed register queries.</summary>
    public int Failures { get; init; }

    /// <summary>When the next timed step is due.</summary>
    public TimeSpan DueAt { get; init; }

    public TimeSpan StartedAt { get; init; }

    /// <summary>When the probe or fence was first sent.</summary>
    public TimeSpan FirstRequestAt { get; init; }

    public IEnumerable<Witness> Accepted => Replies.Values.OfType<Witness>();

    /// <summary>Whether the store on this worker is the current primary's store.</summary>
    public bool HasPrimaryStore => Own is { } own && (Register.Active is not { } active || active.Primary == own.Id);

    /// <summary>Whether the current primary's store is on this worker, but became a replica for a takeover that never completed.</summary>
    public bool HasDemotedStore => LocalReplica is { } store && Register.Active?.Primary == new ReplicaId(Node, store);

    /// <summary>The replica on this worker, if it is to become the primary in place (rule B16).</summary>
    public ReplicaId? Promotable =>
        this is { MayPromote: true, IsForced: false, Own: null, LocalReplica: { } store, Register.Active: { } active }
            && active.Members.Contains(new ReplicaId(Node, store))
            ? new ReplicaId(Node, store)
            : null;

    /// <summary>Whether the register or a replica proves that the own store is older than it was (rule B13).</summary>
    public bool IsBehind => WasBehind || (this is { HasPrimaryStore: true, Own: { } own, Register.Active: { } active }
        && (own.File.IsOlderThan(active) || Accepted.Any(store => active.Set.Has(store.Id) && own.IsOlderThan(store))));

    /// <summary>The stores of the register's members that have replied. The primary's counts unless it is known to be too old.</summary>
    public Witnesses Witnesses
    {
        get
        {
            var active = Register.Active!;
            var stores = Accepted.Where(store => active.Set.Has(store.Id) || (store.Id == active.Primary && store.Last.Term.Ownership >= active.Number));
            var replied = Replies.Keys.ToHashSet();
            if (active.Primary.Node == Node && !HasDemotedStore)
                replied.Add(Node);
            if (HasPrimaryStore && !IsBehind)
                stores = stores.Append((Own! with { IsConfirmed = Own.IsConfirmed && ForgottenAfter is null }).Witness);
            return new Witnesses(active, [.. stores], replied);
        }
    }

    /// <summary>Adds a reply. A store that has replied is not forgotten when its worker later has none.</summary>
    public FailoverState With(string node, Witness? store) =>
        store is null && Replies.ContainsKey(node) ? this : this with { Replies = Replies.SetItem(node, store) };

    public FailoverState WithObservedPromise(Witness? store, TimeSpan now) =>
        store?.Promised.Ownership > Seen ? this with { Seen = store.Promised.Ownership, SeenAt = now } : this;

    /// <summary>Returns the register with what this worker knows and the voters have lost (rule B14).</summary>
    public OriginRegister Restore(OriginRegister register) => Own is { File.Set: not null } own
        ? register.RestoredFrom(own.Id, own.File)
        : register.Active is null && Found is { Active: not null } found ? found with { Issued = Math.Max(found.Issued, register.Issued) } : register;
}

/// <summary>The planner's order to take over a partition. It lapses if the register shows that its reason is gone (rule B12).</summary>
/// <param name="Primary">The worker to take over from.</param>
/// <param name="IsPlanned">Whether that worker is alive and hands over. Otherwise it is lost, and an in-sync replica succeeds it.</param>
internal sealed record Succession(string Primary, bool IsPlanned);

/// <summary>An action of a failover. Effects are executed in order.</summary>
internal closed record FailoverEffect
{
    private FailoverEffect()
    {
    }

    /// <summary>Read the register.</summary>
    public sealed record Read : FailoverEffect
    {
        public static readonly Read Instance = new();
    }

    /// <summary>Set the register if it still has the given revision.</summary>
    public sealed record Change(long Revision, OriginRegister Value) : FailoverEffect;

    /// <summary>Send the fence to these stores until they accept it.</summary>
    /// <param name="Ownership">The number that was issued.</param>
    /// <param name="Stores">The stores.</param>
    /// <param name="AndOthers">Whether to ask all other workers too, because a forced takeover uses any data it can find.</param>
    public sealed record Fence(long Ownership, ImmutableArray<ReplicaId> Stores, bool AndOthers) : FailoverEffect;

    /// <summary>Ask these workers for the state of their stores until they reply.</summary>
    public sealed record Probe(ImmutableArray<string> Nodes) : FailoverEffect;

    /// <summary>Ask the leader for the workers that could have a replica.</summary>
    public sealed record ListWorkers : FailoverEffect
    {
        public static readonly ListWorkers Instance = new();
    }

    /// <summary>Fetch the records that follow the own log in its last term.</summary>
    public sealed record Extend(ReplicaId From, LogPoint After) : FailoverEffect;

    /// <summary>Continue as the primary with the own store and its ownership number.</summary>
    public sealed record Resume : FailoverEffect
    {
        public static readonly Resume Instance = new();
    }

    /// <summary>Prefetch the store of the current primary, which is still serving, into a new directory.</summary>
    public sealed record Prepare(ReplicaId From) : FailoverEffect;

    /// <summary>Fetch a store into a new directory, or only the rest if the same store was prefetched.</summary>
    public sealed record Fetch(ReplicaId From) : FailoverEffect;

    /// <summary>Complete the log of the replica on this worker, and make it the primary's store.</summary>
    /// <param name="Store">The replica's id. It must still be fenced with this attempt's number.</param>
    /// <param name="From">The store whose records it lacks; null if it has them all. Its log must be unchanged when it is read.</param>
    /// <param name="After">A sequence through which the two logs are sure to match.</param>
    public sealed record Promote(string Store, Witness? From, long After) : FailoverEffect;

    /// <summary>Become the primary, with the existing, the fetched or an empty store.</summary>
    /// <param name="Ownership">The number that was issued.</param>
    /// <param name="Source">Where the data comes from.</param>
    /// <param name="MayLackWrites">Whether acknowledged writes may be missing. Passed to <see cref="PrimaryRules.Start"/>.</param>
    public sealed record BecomePrimary(long Ownership, FailoverSource Source, bool MayLackWrites) : FailoverEffect
    {
        /// <summary>Whether the result takes the id of the own store, because it has everything that the register expects there.</summary>
        public bool KeepsId { get; init; }
    }

    /// <summary>The takeover is not possible. Nothing has changed except for the numbers issued.</summary>
    /// <param name="Reason">A human-readable reason and remedy.</param>
    /// <param name="Primary">The current primary; null if there is none.</param>
    public sealed record GiveUp(string Reason, Ownership? Primary) : FailoverEffect;
}

/// <summary>An input to <see cref="FailoverRules"/>.</summary>
internal closed record FailoverInput
{
    private FailoverInput()
    {
    }

    public sealed record Tick : FailoverInput
    {
        public static readonly Tick Instance = new();
    }

    public sealed record RegisterAnswered(RegisterAnswer Answer) : FailoverInput;

    /// <summary>A worker has replied to a probe or fence. <c>Store</c> is null if it has no store of the origin.</summary>
    public sealed record Replied(string Node, Witness? Store) : FailoverInput
    {
        /// <summary>The workers that one without a store remembers.</summary>
        public IEnumerable<string> Remembers { get; init; } = [];
    }

    /// <summary>The workers that could have a replica, and whether all have had time to register.</summary>
    public sealed record WorkersListed(ImmutableArray<string> Nodes, bool IsSettled) : FailoverInput;

    /// <summary>An operator has said that the fleet is new.</summary>
    public sealed record Bootstrapped : FailoverInput
    {
        public static readonly Bootstrapped Instance = new();
    }

    /// <summary>An operator accepts the loss of acknowledged writes, after the takeover has started.</summary>
    public sealed record Forced : FailoverInput
    {
        public static readonly Forced Instance = new();
    }

    /// <summary>The fetch, prefetch or promotion is complete and on disk.</summary>
    public sealed record Fetched : FailoverInput
    {
        public static readonly Fetched Instance = new();
    }

    /// <summary>The fetch failed, and its partial data was discarded.</summary>
    public sealed record NotFetched(string Reason) : FailoverInput;
}

/// <summary>The phases of a failover.</summary>
internal enum FailoverPhase
{
    /// <summary>Reading the register.</summary>
    Reading,

    /// <summary>Comparing the own store with its replicas.</summary>
    Checking,

    /// <summary>Fetching the records that the own log lacks.</summary>
    Extending,

    /// <summary>Searching other workers for replicas that the register does not know.</summary>
    Surveying,

    /// <summary>Prefetching while the current primary still serves, so that it stops only for the remainder.</summary>
    Preparing,

    /// <summary>Requesting an ownership number.</summary>
    Issuing,

    /// <summary>Giving up, after making sure that no pending register change can name this worker's store.</summary>
    Leaving,

    /// <summary>Asking enough stores to refuse older primaries.</summary>
    Fencing,

    /// <summary>Fetching the data.</summary>
    Fetching,

    /// <summary>Making the replica on this worker the primary's store.</summary>
    Promoting,

    /// <summary>Finished, successfully or not.</summary>
    Finished,
}

/// <summary>Where a new primary gets its data.</summary>
internal enum FailoverSource
{
    /// <summary>Its existing store, which has every committed record.</summary>
    Kept,

    /// <summary>Another store.</summary>
    Fetched,

    /// <summary>Its replica, which has become the primary's store.</summary>
    Promoted,

    /// <summary>It starts empty: the origin is new, or a forced takeover found no store.</summary>
    Nothing,
}

/// <summary>The result of a failover decision: the new state, and the effects to execute in order.</summary>
internal readonly record struct FailoverStep(FailoverState State, ImmutableArray<FailoverEffect> Effects)
{
    public static FailoverStep Of(FailoverState state) => new(state, []);

    public FailoverStep With(FailoverState state) => new(state, Effects);

    public FailoverStep Then(FailoverEffect effect) => new(State, Effects.Add(effect));
}
