using System.Globalization;
using Xunit.Abstractions;

namespace ClusterActors.Replication.Tests.Simulation;

/// <summary>Each rule bent by itself: a simulation that does not notice would prove nothing.</summary>
public class BentRuleSpecs(ITestOutputHelper output)
{
    private const int Seeds = 20_000;

    private static readonly Bend[] Bends =
    [
        new("a wiped owner starts as a new one") { WipedOwnerIsNew = true },
        new("two takers get the same number") { SharesNumbers = true, From = 130 },
        new("the register takes every change") { ComparesNothing = true },
        new("an unchecked start has no term of its own") { StartsTheSameTerm = true, TrustsItsOwnDisk = true, From = 250 },
        new("one fenced copy is enough where one copy is") { OneFenceIsEnough = true },
        new("a wiped copy counts as the one before") { IgnoresStores = true, From = 2_650 },
        new("a promise is not persisted") { ForgetsPromises = true, From = 4_650 },
        new("an owner serves before its term is committed") { ServesBeforeItsTerm = true },
        new("reads show what is not committed") { ReadsBeforeCommit = true },
        new("entries are ahead of commit") { EntriesAheadOfCommit = true },
        new("an owner acknowledges before it syncs") { OwnerDoesNotSync = true },
        new("a copy acknowledges before it syncs") { CopyDoesNotSync = true },
        new("what was acknowledged to an older term counts") { CountsOlderTerms = true, From = 2_450 },
        new("a copy answers an owner after it let in a newer one") { AnswersAfterPromise = true, From = 4_290 },
        new("a copy acknowledges its own end") { AcknowledgesItsOwnEnd = true },
        new("logs are compared by sequence only") { ComparesSequencesOnly = true },
        new("copies are released before others have all") { ReleasesTooEarly = true },
        new("an owner changes its copies without the register") { ChangesAlone = true },
        new("the new copies alone are enough before the register has them") { BelievesChangesAtOnce = true, From = 860 },
        new("reads need no lease") { ReadsWithoutLease = true, From = 380 },
        new("a copy lets a new owner in at once") { LetsInAtOnce = true },
        new("an owner says that he has stopped, and goes on") { StopsInWordsOnly = true },
        new("entries that come late are taken") { TakesLateEntries = true, From = 230 },
        new("half of what was fetched is taken for a disk that was kept") { HalfIsWhole = true },
        new("what an owner had before a crash is taken for the beginning of what he has now") { ContinuesAnotherOwner = true, From = 26_490 },
        new("the log is dropped before the entries are on the disk") { DropsBeforeFlush = true },
        new("a release on an old link counts") { HeedsOldLinks = true },
        new("a tail that was found is not synced") { FoundTailIsNotSynced = true },
        new("a fenced primary seeds a replica with uncommitted records") { SeedsUncommittedRecords = true },
        new("a replica is promoted with its uncommitted records") { IsPartition = true, PromotesUncommittedRecords = true, From = 13_150 },
        new("a replica is promoted without the records that it lacks") { IsPartition = true, PromotesWithoutFetching = true, From = 220 },
        new("a promoted replica is deleted when its takeover fails") { IsPartition = true, DeletesPromotedStores = true },
        new("a restarted primary trusts its own disk") { DisksGoBack = true, TrustsItsOwnDisk = true },
        new("a restarted replica is trusted alone") { DisksGoBack = true, TrustsRestartedReplicas = true, From = 80 },
    ];

    public static TheoryData<string> Names => [.. Bends.Select(bend => bend.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public void The_simulation_detects_a_deliberately_broken_rule(string name)
    {
        var bend = Array.Find(Bends, one => one.Name == name)!;
        for (var seed = bend.From; seed < bend.From + Seeds; seed++)
        {
            if (SimulationRun.Try(seed, bend) is not { } violation)
                continue;
            output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{name}: seed {seed}: {violation}"));
            return;
        }

        Assert.Fail($"{name}, and {Seeds} seeds from {bend.From} on did not notice");
    }

    [Fact]
    public void A_failing_seed_produces_the_same_trace_each_time()
    {
        var bend = Bends.Single(one => one.WipedOwnerIsNew);
        var (seed, violation) = Enumerable.Range(0, Seeds).Select(seed => (seed, SimulationRun.Try(seed, bend))).First(run => run.Item2 is not null);

        var story = SimulationRun.Retell(seed, bend, violation!);

        Assert.StartsWith($"seed {seed}: {violation}\n", story, StringComparison.Ordinal);
        Assert.Contains("STARTS", story, StringComparison.Ordinal);
        Assert.Equal(story, SimulationRun.Retell(seed, bend, violation!));
    }
}
