using System.Globalization;
using ClusterActors.Manager.Leadership.Rules;
using Xunit.Abstractions;

namespace ClusterActors.Manager.Tests.Leadership.Simulation;

public class SimulationSpecs(ITestOutputHelper output)
{
    private const int Seeds = 1_000;
    private const int SoakSeeds = 5_000;

    /// <summary>Environment variable with another number of seeds.</summary>
    private const string SeedsVariable = "CLUSTERACTORS_AUTHORITY_SEEDS";

    private static readonly string[] NotSimulated =
    [
        nameof(LeadershipNotice.OtherVoters), nameof(LeadershipNotice.ConfigurationOverruled), nameof(LeadershipNotice.VotersChanged), nameof(LeadershipNotice.Dropped),
        nameof(LeadershipNotice.DatabaseLost), nameof(LeadershipNotice.DatabaseRegained), nameof(LeadershipNotice.Outnumbered),
    ];

    [Fact]
    public void At_most_one_leader_acts_and_service_recovers_under_random_faults() =>
        Run(0, int.TryParse(Environment.GetEnvironmentVariable(SeedsVariable), CultureInfo.InvariantCulture, out var asked) ? asked : Seeds);

    /// <summary>The seeds that the other spec leaves out.</summary>
    [Fact]
    [Trait("Category", "Soak")]
    public void At_most_one_leader_acts_and_service_recovers_under_random_faults_with_many_seeds() => Run(Seeds, SoakSeeds);

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public void At_most_one_leader_acts_and_service_recovers_while_voters_change() =>
        RunWithChanges(0, int.TryParse(Environment.GetEnvironmentVariable(SeedsVariable), CultureInfo.InvariantCulture, out var asked) ? asked : Seeds / 4);

    [Fact]
    [Trait("Category", "Soak")]
    public void At_most_one_leader_acts_and_service_recovers_while_voters_change_with_many_seeds() => RunWithChanges(Seeds / 4, SoakSeeds / 4);

    [Fact]
    public void At_most_one_leader_acts_and_service_recovers_with_the_timings_of_the_shortest_lease()
    {
        var bend = Bend.None with { Rules = new ShortestLease() };
        foreach (var seed in Enumerable.Range(0, Seeds / 10))
        {
            if (SimulationRun.Try(seed, bend) is { } violation)
                Assert.Fail(SimulationRun.Retell(seed, bend, violation));
        }
    }

    [Fact]
    public void At_most_one_leader_acts_and_service_recovers_while_nodes_restart_with_longer_and_shorter_leases()
    {
        var bend = Bend.None with { ChangesVoters = true, ChangesLease = true };
        var seeds = int.TryParse(Environment.GetEnvironmentVariable(SeedsVariable), CultureInfo.InvariantCulture, out var asked) ? asked : Seeds / 5;
        List<(TimeSpan From, TimeSpan To)> changes = [];
        for (var seed = 0; seed < seeds; seed++)
        {
            var simulation = new Simulation(seed, bend);
            if (Record.Exception(simulation.Run) is { } failure)
                Assert.Fail(failure is Violation ? SimulationRun.Retell(seed, bend, failure.Message) : $"seed {seed}: {failure}");
            changes.AddRange(simulation.Changes!.LeaseChanges);
        }

        output.WriteLine($"{changes.Count} changes of the lease in {seeds} seeds, {changes.Count(change => change.To > change.From)} to a longer one");
        Assert.Contains(changes, change => change.To > change.From);
        Assert.Contains(changes, change => change.To < change.From);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public void Only_a_new_fleet_elects_before_a_lease_has_passed()
    {
        var bend = Bend.None with { MeetsFirst = true };
        var seeds = int.TryParse(Environment.GetEnvironmentVariable(SeedsVariable), CultureInfo.InvariantCulture, out var asked) ? asked : Seeds / 4;
        List<Founding> fleets = [];
        HashSet<Type> noted = [];
        for (var seed = 0; seed < seeds; seed++)
        {
            var simulation = new Simulation(seed, bend);
            if (Record.Exception(simulation.Run) is { } failure)
                Assert.Fail(failure is Violation ? SimulationRun.Retell(seed, bend, failure.Message) : $"seed {seed}: {failure}");
            fleets.Add(simulation.Founding!);
            noted.UnionWith(simulation.Noted);
        }

        var early = fleets.Where(fleet => fleet.HasActedEarly).ToList();
        var fresh = fleets.Count(fleet => fleet.Past == FleetPast.None);
        output.WriteLine($"{early.Count} of {fresh} new fleets elected early, in {seeds} seeds");
        Assert.All(early, fleet => Assert.Equal(FleetPast.None, fleet.Past));
        Assert.True(early.Count > fresh / 2, $"only {early.Count} of {fresh} new fleets elected early");
        Assert.Equal(Enum.GetValues<FleetPast>(), fleets.Select(fleet => fleet.Past).Distinct().Order());
        Assert.Contains(typeof(LeadershipNotice.NeedsReadmission), noted);
    }

    private void RunWithChanges(int first, int end)
    {
        var (bend, changes) = (Bend.None with { ChangesVoters = true }, 0);
        for (var seed = first; seed < end; seed++)
        {
            var simulation = new Simulation(seed, bend);
            if (Record.Exception(simulation.Run) is { } failure)
                Assert.Fail(failure is Violation ? SimulationRun.Retell(seed, bend, failure.Message) : $"seed {seed}: {failure}");
            changes += simulation.Changes!.Count;
        }

        output.WriteLine($"{changes} changes in {end - first} seeds");
        Assert.True(changes > end - first, $"only {changes} changes");
    }

    private void Run(int first, int end)
    {
        var watch = System.Diagnostics.Stopwatch.StartNew();
        List<long> returned = [];
        HashSet<Type> noted = [];
        for (var seed = first; seed < end; seed++)
        {
            if (SimulationRun.Try(seed, Bend.None, returned, noted) is { } violation)
                Assert.Fail(SimulationRun.Retell(seed, Bend.None, violation));
        }

        // All of it was tried: whatever can be noted was, but for what has to do with changes of the voters.
        Assert.Equal(
            typeof(LeadershipNotice).GetNestedTypes().Select(type => type.Name).Except(NotSimulated).Order(),
            noted.Select(type => type.Name).Except(NotSimulated).Order());

        returned.Sort();
        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{end - first} seeds, {(end - first) / watch.Elapsed.TotalSeconds:0} a second; service back after {Leases(returned[^1])} L at worst, {Leases(returned[returned.Count * 99 / 100])} L p99, {Leases(returned[returned.Count / 2])} L median"));
    }

    private static string Leases(long time) => (time / (double)Simulation.Lease).ToString("0.00", CultureInfo.InvariantCulture);

    /// <summary>The timings of a lease of one second, stretched to the simulation's lease. The vote takes a larger part of it.</summary>
    private sealed class ShortestLease : LeadershipRules
    {
        public override LeadershipSettings Settings(TimeSpan lease)
        {
            var (shortest, factor) = (base.Settings(TimeSpan.FromSeconds(1)), lease.TotalSeconds);
            return base.Settings(lease) with
            {
                VoteTimeout = shortest.VoteTimeout * factor,
                VoteLease = shortest.VoteLease * factor,
                Stagger = shortest.Stagger * factor,
            };
        }
    }
}
