using System.Collections.Immutable;
using ClusterActors.Store.Log;

namespace ClusterActors.Actors.Backup.Rules;

/// <summary>The state of a worker that is taking over an origin. <see cref="FailoverRules"/> changes it.</summary>
internal sealed record FailoverState
{
    public required BackupRules Rules { get; init; }

    /// <summary>This worker.</summary>
    public required string Node { get; init; }

    /// <summary>The id of the intact store on this worker; null if there is none.</summary>
    public required string? Store { get; init; }

    /// <summary>Whether that store had a torn tail. Replicas that had to confirm writes may then have more (rule B9).</summary>
    public bool IsTorn { get; init; }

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

    /// <summary>The stores that accepted the fence, and their last records.</summary>
    public ImmutableDictionary<ReplicaId, LogPoint> Accepted { get; init; } = ImmutableDictionary<ReplicaId, LogPoint>.Empty;

    /// <summary>Whether the source was chosen by force, so that acknowledged writes may be missing.</summary>
    public bool MayLack { get; init; }

    /// <summary>Whether a register query is in flight.</summary>
    public bool IsQueryInFlight { get; init; }

    /// <summary>Consecutive failed register queries.</summary>
    public int Failures { get; init; }

    /// <summary>When the next timed step is due.</summary>
    public TimeSpan DueAt { get; init; }

    public TimeSpan FencingSince { get; init; }

    /// <summary>Whether the store on this worker is the current primary's store.</summary>
    public bool HasPrimaryStore => Store is { } store && (Register.Active is not { } active || active.Primary == new ReplicaId(Node, store));

    /// <summary>Whether the store on this worker has every acknowledged write.</summary>
    public bool HasAll => HasPrimaryStore && !(IsTorn && Register.Active is { Set.Needed: > 0 });
}

/// <summary>The planner's order to take over a partition. It lapses if the register shows that its reason is gone (rule B12).</summary>
/// <param name="Primary">The worker to take over from.</param>
/// <param name="IsPlanned">Whether that worker is alive and hands over. Otherwise it is lost, and an in-sync replica succeeds it.</param>
internal sealed record Succession(string Primary, bool IsPlanned);

/// <summary>An action of a failover. Effects are executed in order.</summary>
internal abstract record FailoverEffect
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

    /// <summary>Prefetch the store of the current primary, which is still serving, into a new directory.</summary>
    public sealed record Prepare(ReplicaId From) : FailoverEffect;

    /// <summary>Fetch a store into a new directory, or only the rest if the same store was prefetched.</summary>
    public sealed record Fetch(ReplicaId From) : FailoverEffect;

    /// <summary>Become the primary, with the existing, the fetched or an empty store.</summary>
    /// <param name="Ownership">The number that was issued.</param>
    /// <param name="Source">Where the data comes from.</param>
    /// <param name="MayLack">Whether acknowledged writes may be missing. Passed to <see cref="PrimaryRules.Start"/>.</param>
    public sealed record BecomePrimary(long Ownership, FailoverSource Source, bool MayLack) : FailoverEffect;

    /// <summary>The takeover is not possible. Nothing has changed except for the numbers issued.</summary>
    /// <param name="Reason">A human-readable reason and remedy.</param>
    /// <param name="Primary">The current primary; null if there is none.</param>
    public sealed record GiveUp(string Reason, Ownership? Primary) : FailoverEffect;
}

/// <summary>An input to <see cref="FailoverRules"/>.</summary>
internal abstract record FailoverInput
{
    private FailoverInput()
    {
    }

    public sealed record Tick : FailoverInput
    {
        public static readonly Tick Instance = new();
    }

    public sealed record RegisterAnswered(RegisterAnswer Answer) : FailoverInput;

    /// <summary>A store has accepted the ownership and now refuses older ones. <c>Last</c> is its last record.</summary>
    public sealed record Accepted(ReplicaId Replica, LogPoint Last, long Ownership) : FailoverInput;

    /// <summary>A store has accepted a newer ownership, so another worker is taking over.</summary>
    public sealed record Outbid(long Promised) : FailoverInput;

    /// <summary>An operator accepts the loss of acknowledged writes, after the takeover has started.</summary>
    public sealed record Forced : FailoverInput
    {
        public static readonly Forced Instance = new();
    }

    /// <summary>The fetch or prefetch is complete and on disk.</summary>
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
