namespace ClusterActors.Replication.Tests.Simulation;

/// <summary>One rule that is broken on purpose, by a worker that does not do what it is told.</summary>
internal sealed record Bend(string Name)
{
    public static readonly Bend None = new("nothing");

    /// <summary>Seed to begin with: a little before the first that notices, where finding that one takes long.</summary>
    public int From { get; init; }

    public bool WipedOwnerIsNew { get; init; }

    /// <summary>Two who ask for a number at the same time may get the same.</summary>
    public bool SharesNumbers { get; init; }

    /// <summary>The register takes every change, whatever it was made from.</summary>
    public bool ComparesNothing { get; init; }

    public bool StartsTheSameTerm { get; init; }

    public bool OneFenceIsEnough { get; init; }

    public bool IgnoresStores { get; init; }

    public bool ForgetsPromises { get; init; }

    public bool ServesBeforeItsTerm { get; init; }

    public bool ReadsBeforeCommit { get; init; }

    public bool EntriesAheadOfCommit { get; init; }

    public bool OwnerDoesNotSync { get; init; }

    public bool CopyDoesNotSync { get; init; }

    public bool CountsOlderTerms { get; init; }

    /// <summary>A copy answers an owner after it has let in a newer one, as if that had what the older one sent.</summary>
    public bool AnswersAfterPromise { get; init; }

    public bool AcknowledgesItsOwnEnd { get; init; }

    public bool ComparesSequencesOnly { get; init; }

    public bool ReleasesTooEarly { get; init; }

    public bool ChangesAlone { get; init; }

    public bool BelievesChangesAtOnce { get; init; }

    public bool ReadsWithoutLease { get; init; }

    public bool LetsInAtOnce { get; init; }

    public bool TakesLateEntries { get; init; }

    /// <summary>An owner tells his copies that he has stopped, and goes on.</summary>
    public bool StopsInWordsOnly { get; init; }

    /// <summary>What had been fetched when the worker crashed is taken for what was there before.</summary>
    public bool HalfIsWhole { get; init; }

    /// <summary>What was fetched from an owner before he crashed is taken for the beginning of what he has now.</summary>
    public bool ContinuesAnotherOwner { get; init; }

    public bool DropsBeforeFlush { get; init; }

    /// <summary>A release counts whenever it comes, also on a link that there was before.</summary>
    public bool HeedsOldLinks { get; init; }

    public bool FoundTailIsNotSynced { get; init; }

    /// <summary>A fenced primary seeds a replica with its whole log instead of its committed entries.</summary>
    public bool SeedsUncommittedRecords { get; init; }

    public override string ToString() => Name;

    /// <summary>Bends no rule: the origin is a partition, with the planner's orders and promotion in place.</summary>
    public bool IsPartition { get; init; }

    public bool PromotesUncommittedRecords { get; init; }

    public bool PromotesWithoutFetching { get; init; }

    /// <summary>A replica that was promoted for a takeover that failed is deleted, although the register names it.</summary>
    public bool DeletesPromotedStores { get; init; }

    /// <summary>Bends no rule: disks of workers and voters go back in time, one at a time, and no disk is lost.</summary>
    public bool DisksGoBack { get; init; }

    public bool TrustsItsOwnDisk { get; init; }

    public bool TrustsRestartedReplicas { get; init; }
}
