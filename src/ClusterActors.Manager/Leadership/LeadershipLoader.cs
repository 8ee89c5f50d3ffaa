using System.Globalization;
using Akka.Event;
using ClusterActors.Manager.Leadership.Database;
using ClusterActors.Manager.Leadership.Files;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Store.Files;

namespace ClusterActors.Manager.Leadership;

/// <summary>Builds a node's first state from its files and new random ids.</summary>
internal static class LeadershipLoader
{
    /// <exception cref="IOException">Access to a file is denied, or the process lacks descriptors or memory.</exception>
    public static LeadershipStep Start(LeadershipOptions options, LeadershipCommands.Open open, ILoggingAdapter log, TimeSpan now)
    {
        if (options.Database is not null)
        {
            var self = new ListedNode(new ManagerRun(open.Name, NewId(options.Random)), options.Node, IsManager: options.Manager.Current is not null);
            return LeaseElection.Instance.Start(self, options.IsWorker, options.Lease, now);
        }

        var step = LeadershipDecisions.Start(Of(options, open, log), now);
        if (options.Manager.Current is not null && open.Rank is null && !step.State.Voters.IsFromChange)
        {
            log.Warning(
                "{Name} is not in clustersServer ({Voters}): this manager does not vote and becomes leader only by a handover. "
                    + "Add it with 'voters add', or check whether its clustersHost or host is spelled differently there",
                open.Name, string.Join(", ", open.Voters));
        }

        return step;
    }

    /// <summary>
    /// Reads the files. A damaged file is logged, and its content is never guessed. A corrupt ballot is set aside.
    /// </summary>
    private static LeadershipStart Of(LeadershipOptions options, LeadershipCommands.Open open, ILoggingAdapter log)
    {
        var ballot = options.Ballots.Load().ThrowIfObstructed();
        var fence = options.IsWorker ? options.Fences.Load().ThrowIfObstructed() : null;
        if (ballot is Stored<Ballot>.Damaged damagedBallot)
        {
            log.Error(
                "The ballot {File} cannot be used: {Reason}. This server does not vote until you run 'readmit {Node}' (or force-authority, "
                    + "if there are fewer than two other voters).",
                options.Ballots.FilePath, damagedBallot.Reason, options.Node);
            if (damagedBallot.IsUnreadable)
                log.Warning("The ballot {File} is not set aside, so the next write of a ballot overwrites it", options.Ballots.FilePath);
            else
                SetAside(options.Ballots, log);
        }

        if (fence is Stored<Fence>.Damaged damagedFence)
        {
            log.Error("The fence {File} cannot be used: {Reason}. This worker rejects commands until a majority of the voters has reported the newest epoch.",
                options.Fences.FilePath, damagedFence.Reason);
        }

        return new LeadershipStart
        {
            Self = new ManagerRun(open.Name, NewId(options.Random)),
            Voters = VoterSet.Create(open.Voters, options.Lease),

            // A manager that is not configured as a voter may be added later.
            Rank = open.Rank ?? (options.Manager.Current is not null && !open.Voters.Contains(open.Name) ? open.Voters.Length : null),
            RankedBefore = [.. open.Voters.Take(open.Rank ?? 0)],
            IsWorker = options.IsWorker,
            Ballot = (ballot as Stored<Ballot>.Found)?.Value,
            BallotDamaged = ballot is Stored<Ballot>.Damaged,
            Fence = (fence as Stored<Fence>.Found)?.Value,
            FreshIncarnation = NewId(options.Random),
            Random = new RandomStream((ulong)options.Random.NextInt64()),
        };
    }

    private static void SetAside(BallotFile ballots, ILoggingAdapter log)
    {
        try
        {
            log.Info("The damaged ballot is kept as {File}", ballots.SetAside());
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.Warning("The damaged ballot {File} cannot be moved and will be overwritten: {Reason}", ballots.FilePath, failure.Message);
        }
    }

    private static string NewId(Random random) => random.NextInt64().ToString("x16", CultureInfo.InvariantCulture);
}
