using System.Collections.Immutable;
using ClusterActors.Protocol.Data;
using ClusterActors.Store.Log;

namespace ClusterActors.Actors.Backup.Rules;

/// <summary>
/// An owner of an origin and its copies. What is committed, and whether reads may be served, can be asked at any moment; the rest is
/// decided by <see cref="PrimaryRules"/>.
/// </summary>
internal sealed record PrimaryState
{
    /// <summary>What is configured.</summary>
    public required BackupRules Rules { get; init; }

    /// <summary>This worker and its store.</summary>
    public required ReplicaId Self { get; init; }

    /// <summary>The term that this owner writes in.</summary>
    public required LogTerm Term { get; init; }

    /// <summary>Sequence of the record that began the term: nothing counts as committed before that does.</summary>
    public required long TermSequence { get; init; }

    /// <summary>When the owner began.</summary>
    public required TimeSpan StartedAt { get; init; }

    /// <summary>When the primary last handled a tick. A long gap means that it was blocked itself.</summary>
    public TimeSpan TickedAt { get; init; }

    /// <summary>Whether an operator forced this owner in, and something that was acknowledged may be missing: it touches no copy before it is in force.</summary>
    public bool MayLack { get; init; }

    /// <summary>The log as it is.</summary>
    public required LogIndex Log { get; init; }

    /// <summary>Sequence through which all is committed.</summary>
    public long Committed { get; init; }

    /// <summary>The highest ownership that was let in.</summary>
    public long Promised { get; init; }

    /// <summary>The copies that count; null before the register names this owner.</summary>
    public ReplicaSet? Set { get; init; }

    /// <summary>The copies that are to count, while it is not known whether they do: until then both sets must have a record.</summary>
    public ReplicaSet? Next { get; init; }

    /// <summary>What was committed when <see cref="Next"/> was chosen: its copies must have that before the register names them.</summary>
    public long NextFrom { get; init; }

    /// <summary>The workers that hold copies, or are to.</summary>
    public ImmutableSortedDictionary<string, ReplicaStream> Streams { get; init; } = ImmutableSortedDictionary.Create<string, ReplicaStream>(StringComparer.Ordinal);

    /// <summary>Where copies are wanted, the best first.</summary>
    public ImmutableArray<string> Wanted { get; init; } = [];

    /// <summary>Workers where a copy is wanted and that are not there, and since when.</summary>
    public ImmutableDictionary<string, TimeSpan> Missing { get; init; } = ImmutableDictionary<string, TimeSpan>.Empty;

    /// <summary>The register as it was a moment ago; null while it has to be read again.</summary>
    public RegisterAnswer.Found? Register { get; init; }

    /// <summary>When that was.</summary>
    public TimeSpan RegisterAt { get; init; }

    /// <summary>Whether the register is being asked.</summary>
    public bool IsAsking { get; init; }

    /// <summary>When it may be asked next.</summary>
    public TimeSpan AskAt { get; init; }

    /// <summary>How many times running it could not be asked.</summary>
    public int Failures { get; init; }

    /// <summary>When the register last said that this owner is the one.</summary>
    public TimeSpan? ConfirmedAt { get; init; }

    /// <summary>Since when a newer number than this owner's is known to be issued; null when none is.</summary>
    public TimeSpan? ContestedSince { get; init; }

    /// <summary>Who owns the data now, when it is not this owner any more.</summary>
    public Ownership? Successor { get; init; }

    /// <summary>Whether the owner is over: another one is in force, or a new number is needed.</summary>
    public bool IsOver { get; init; }

    /// <summary>What a write that is committed now is given.</summary>
    public AckLevel Level => Set is null ? AckLevel.Local : Rules.LevelOf(Set);

    /// <summary>Whether an ownership that was issued later was let in, so that nothing may be served.</summary>
    public bool IsFenced => Promised > Term.Ownership;

    /// <summary>What must be known after a crash.</summary>
    public PrimaryFile File => new(Self.Store, Term, Promised, Set, Next);

    /// <summary>Until when reads may be served, on the leases of the copies; the end of time where none are needed.</summary>
    public TimeSpan ServesUntil
    {
        get
        {
            if (Set is null || IsFenced || IsOver || Committed < TermSequence)
                return TimeSpan.MinValue;
            if (Set.Needed == 0 && ConfirmedAt is null)
                return TimeSpan.MinValue;
            var until = Quorum.LeaseOf(Set, Streams, Rules);
            return Next is not null && Quorum.LeaseOf(Next, Streams, Rules) is var other && other < until ? other : until;
        }
    }

    /// <summary>
    /// What is to be sent to a worker now; null when nothing is. An owner that can commit nothing any more is silent: whatever it sent would keep its copies from
    /// listening to the next one.
    /// </summary>
    public StreamStep? NextFor(string node, TimeSpan now) =>
        IsOver || IsFenced || (Set is null && ContestedSince is not null) || !Streams.TryGetValue(node, out var stream) ? null : Streaming.Next(stream, Log, Rules, now);

    /// <summary>The same, with one stream replaced.</summary>
    public PrimaryState With(ReplicaStream stream) => this with { Streams = Streams.SetItem(stream.Node, stream) };

    /// <summary>How much a worker is wanted, 0 the most.</summary>
    public int Rank(string node) => Wanted.IndexOf(node) is >= 0 and var rank ? rank : int.MaxValue;

    /// <summary>Whether a copy that counts answers, or did not long ago.</summary>
    /// <param name="copy">The copy.</param>
    /// <param name="patience">How long it may be away.</param>
    /// <param name="now">The time.</param>
    public bool IsThere(ReplicaId copy, TimeSpan patience, TimeSpan now) =>
        Streams.TryGetValue(copy.Node, out var stream)
        && (stream.Store is null || stream.Store == copy.Store)
        && (stream.AwayFor(now, Rules) is not { } away || away < patience);
}

/// <summary>What an owner is to do, in the order given.</summary>
internal abstract record PrimaryEffect
{
    private PrimaryEffect()
    {
    }

    /// <summary>Write this down, durably, before anything that follows is done.</summary>
    /// <param name="File">It.</param>
    public sealed record Save(PrimaryFile File) : PrimaryEffect;

    /// <summary>Read the register.</summary>
    public sealed record Read : PrimaryEffect
    {
        /// <summary>The only one.</summary>
        public static readonly Read Instance = new();
    }

    /// <summary>Change the register if it still has that revision.</summary>
    /// <param name="Revision">The revision.</param>
    /// <param name="Value">What it is to say.</param>
    public sealed record Change(long Revision, OriginRegister Value) : PrimaryEffect;

    /// <summary>Keep a link to a worker.</summary>
    /// <param name="Node">Which one.</param>
    public sealed record Dial(string Node) : PrimaryEffect;

    /// <summary>A worker is done with: let go of the link, and if it holds a copy tell it that it is not needed any more.</summary>
    /// <param name="Node">Which one.</param>
    /// <param name="Copy">The copy that may be deleted; null where there is none.</param>
    public sealed record Release(string Node, ReplicaId? Copy) : PrimaryEffect;

    /// <summary>The number that this owner holds is worth nothing any more, but nobody else has taken the data over: own it anew.</summary>
    public sealed record OwnAnew : PrimaryEffect
    {
        /// <summary>The only one.</summary>
        public static readonly OwnAnew Instance = new();
    }

    /// <summary>Somebody else owns the data.</summary>
    /// <param name="Owner">Who.</param>
    public sealed record End(Ownership Owner) : PrimaryEffect;

    /// <summary>The copies that count have changed.</summary>
    /// <param name="Before">Which counted before; null at the beginning.</param>
    /// <param name="Now">Which count now.</param>
    /// <param name="Wanted">How many are wanted.</param>
    public sealed record Changed(ReplicaSet? Before, ReplicaSet Now, int Wanted) : PrimaryEffect;
}

/// <summary>What can happen to an owner.</summary>
internal abstract record PrimaryInput
{
    private PrimaryInput()
    {
    }

    /// <summary>Time has passed; nothing else.</summary>
    public sealed record Tick : PrimaryInput
    {
        /// <summary>The only one.</summary>
        public static readonly Tick Instance = new();
    }

    /// <summary>The log has grown, or more of it is on the disk.</summary>
    /// <param name="Log">What it is now.</param>
    public sealed record Wrote(LogIndex Log) : PrimaryInput;

    /// <summary>A link to a worker is open.</summary>
    /// <param name="Node">Which one.</param>
    public sealed record Linked(string Node) : PrimaryInput;

    /// <summary>The link to a worker is over, or none could be opened.</summary>
    /// <param name="Node">Which one.</param>
    public sealed record Lost(string Node) : PrimaryInput;

    /// <summary>A copy answered.</summary>
    /// <param name="Node">Which worker.</param>
    /// <param name="Answer">What it said.</param>
    public sealed record Answered(string Node, ReplicaAnswer Answer) : PrimaryInput;

    /// <summary>All of the entries were sent to a copy. Whether it took them shows when it is sent what stands behind them.</summary>
    /// <param name="Node">Which worker.</param>
    /// <param name="Point">The last record they hold.</param>
    public sealed record Loaded(string Node, LogPoint Point) : PrimaryInput;

    /// <summary>The register was asked, and that is what came of it.</summary>
    /// <param name="Answer">It.</param>
    public sealed record RegisterAnswered(RegisterAnswer Answer) : PrimaryInput;

    /// <summary>Which workers could hold a copy, the best first; this one is not among them.</summary>
    /// <param name="Nodes">Their node ids.</param>
    /// <param name="IsSettled">Whether everybody has had the time to be known: otherwise one that is missing may only be late.</param>
    public sealed record WorkersKnown(ImmutableArray<string> Nodes, bool IsSettled) : PrimaryInput;

    /// <summary>Somebody is about to take the data over, and asks this store to let his ownership in.</summary>
    /// <param name="Ownership">The number that was issued to him.</param>
    public sealed record Fenced(long Ownership) : PrimaryInput;
}

/// <summary>What became of a decision of an owner.</summary>
/// <param name="State">The state from then on.</param>
/// <param name="Effects">What is to be done, in order.</param>
internal readonly record struct PrimaryStep(PrimaryState State, ImmutableArray<PrimaryEffect> Effects)
{
    /// <summary>Nothing is to be done.</summary>
    public static PrimaryStep Of(PrimaryState state) => new(state, []);

    /// <summary>And the state is another one.</summary>
    public PrimaryStep With(PrimaryState state) => new(state, Effects);

    /// <summary>And something is to be done.</summary>
    public PrimaryStep Then(PrimaryEffect effect) => new(State, Effects.Add(effect));

    /// <summary>And the state is another one that must be known again after a crash.</summary>
    public PrimaryStep Save(PrimaryState state) => With(state).Then(new PrimaryEffect.Save(state.File));
}

/// <summary>What an owner must know again after a crash (rules B1, B6 and B10).</summary>
/// <param name="Store">The store's random id.</param>
/// <param name="Term">The newest term it has begun; ownership 0 before the authority has issued one.</param>
/// <param name="Promised">The highest ownership that it has let in; with a higher one than its own it owns nothing for now.</param>
/// <param name="Set">The copies that count; null while it was never in force.</param>
/// <param name="Next">The copies that are to count, while that is not known to be in the register.</param>
internal sealed record PrimaryFile(string Store, LogTerm Term, long Promised, ReplicaSet? Set, ReplicaSet? Next);

/// <summary>Something that a copy has not acknowledged yet.</summary>
/// <param name="At">When it was sent; no two have the same.</param>
/// <param name="Bytes">Its length.</param>
internal readonly record struct SentItem(TimeSpan At, int Bytes);
