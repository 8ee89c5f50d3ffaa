using ClusterActors.Manager.Leadership.Rules;

namespace ClusterActors.Manager.Tests.Leadership.Simulation;

/// <summary>One rule that is broken on purpose, by other rules or by a node that does not do what it is told.</summary>
internal sealed record Bend
{
    public static readonly Bend None = new() { Name = "nothing" };

    public required string Name { get; init; }

    /// <summary>Seed to begin with: a little before the first that notices, where finding that one takes long.</summary>
    public int From { get; init; }

    public LeadershipRules Rules { get; init; } = LeadershipRules.Standard;

    /// <summary>What is written survives a crash only if it was written a while ago.</summary>
    public bool NoSync { get; init; }

    /// <summary>The worker goes on before its fence is on disk.</summary>
    public bool AnswersBeforeWriting { get; init; }

    public bool LostFenceIsZero { get; init; }

    public bool NoSilence { get; init; }

    public bool ActsOnVotes { get; init; }

    /// <summary>The send time of a renewal is read after it was sent.</summary>
    public bool SentAtReadLate { get; init; }

    public bool RestoresHolding { get; init; }

    public bool RenewsAfterLapse { get; init; }

    /// <summary>A holder that a worker calls stale does nothing about it.</summary>
    public bool IgnoresStaleWorkers { get; init; }

    /// <summary>The target of a handover believes that the previous lease has run out.</summary>
    public bool TakesHandoverForExpiry { get; init; }

    public bool OwnLeases { get; init; }

    /// <summary>No broken rule: operators add and remove voters.</summary>
    public bool ChangesVoters { get; init; }

    /// <summary>No broken rule: operators also restart the nodes with longer and shorter leases.</summary>
    public bool ChangesLease { get; init; }

    /// <summary>No broken rule: the voters meet for the first time, as <see cref="Founding"/> describes.</summary>
    public bool MeetsFirst { get; init; }

    /// <summary>A leader changes the voters without storing the next set in the register first.</summary>
    public bool SkipsAgreement { get; init; }

    /// <summary>A change replaces a voter, instead of adding or removing one.</summary>
    public bool SwapsVoters { get; init; }

    public override string ToString() => Name;
}
