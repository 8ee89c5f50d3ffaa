using System.Globalization;
using Xunit.Abstractions;

namespace ClusterActors.Manager.Tests.Leadership.Simulation;

/// <summary>Each rule bent by itself: a simulation that does not notice would prove nothing.</summary>
public class BentRuleSpecs(ITestOutputHelper output)
{
    private const int Seeds = 40_000;

    private static readonly Bend[] Bends =
    [
        new() { Name = "f is 0.75 L", Rules = new BentRules.LongValidity(0.75), From = 2400 },
        new() { Name = "f is 1.0 L", Rules = new BentRules.LongValidity(1), From = 1000 },
        new() { Name = "a release of any older epoch counts", Rules = new BentRules.AnyOlderRelease(), From = 260 },
        new() { Name = "a holder renews after it lapsed", RenewsAfterLapse = true },
        new() { Name = "only the one voted for may renew", Rules = new BentRules.RenewalOnlyFromTheOneVotedFor() },
        new() { Name = "a pre-vote knows no exemptions", Rules = new BentRules.PreVoteWithoutExemptions() },
        new() { Name = "a voter is not silent after a start", NoSilence = true, From = 100 },
        new() { Name = "a vote shortens a lease", Rules = new BentRules.VoteShortensLease(), From = 9800 },
        new() { Name = "the send time is read late", SentAtReadLate = true, From = 13880 },
        new() { Name = "a winner acts on its votes", ActsOnVotes = true, From = 4860 },
        new() { Name = "holding is restored after a restart", RestoresHolding = true },
        new() { Name = "a handover is taken for an expiry", TakesHandoverForExpiry = true },
        new() { Name = "each node has its own L", OwnLeases = true, From = 280 },
        new() { Name = "nothing is synced", NoSync = true },
        new() { Name = "a take does not raise the fence", Rules = new BentRules.TakeDoesNotRaise() },
        new() { Name = "a worker answers before it writes", AnswersBeforeWriting = true, From = 160 },
        new() { Name = "a lost fence is taken for 0", LostFenceIsZero = true },
        new() { Name = "a voter is readmitted at 0", Rules = new BentRules.ReadmittedAtZero(), From = 860 },
        new() { Name = "half a readmission is taken for first contact", Rules = new BentRules.HalfReadmissionConfirms(), From = 4620 },
        new() { Name = "a holder ignores that a worker calls it stale", IgnoresStaleWorkers = true, From = 23900 },
        new() { Name = "a wiped voter goes on", Rules = new BentRules.WipedVoterCounts(), From = 6160 },
        new() { Name = "a change replaces a voter", ChangesVoters = true, SwapsVoters = true, From = 2800 },
        new() { Name = "leaders do not agree on the next voters", ChangesVoters = true, SkipsAgreement = true },
        new() { Name = "first contact is taken for a new fleet", MeetsFirst = true, Rules = new BentRules.FirstContactIsFresh() },
        new() { Name = "a voter with a fence is taken for fresh", MeetsFirst = true, Rules = new BentRules.FreshDespiteFence() },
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
        var bend = Bends.Single(one => one.RestoresHolding);
        var (seed, violation) = Enumerable.Range(0, Seeds).Select(seed => (seed, SimulationRun.Try(seed, bend))).First(run => run.Item2 is not null);

        var story = SimulationRun.Retell(seed, bend, violation!);

        Assert.StartsWith($"seed {seed}: {violation}\n", story, StringComparison.Ordinal);
        Assert.Contains("STARTS", story, StringComparison.Ordinal);
        Assert.Equal(story, SimulationRun.Retell(seed, bend, violation!));
    }
}
