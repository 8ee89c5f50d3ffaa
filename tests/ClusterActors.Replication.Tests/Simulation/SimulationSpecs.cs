using System.Globalization;
using Xunit.Abstractions;

namespace ClusterActors.Replication.Tests.Simulation;

public class SimulationSpecs(ITestOutputHelper output)
{
    private const int Seeds = 1_000;
    private const int SoakSeeds = 5_000;

    /// <summary>Environment variable with another number of seeds.</summary>
    private const string SeedsVariable = "CLUSTERACTORS_BACKUP_SEEDS";

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public void Random_faults_cause_no_lost_write_or_stale_read_and_service_recovers() =>
        Run(0, SeedCount, Bend.None);

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public void A_partition_keeps_the_same_guarantees_with_ordered_takeovers_and_promotion_in_place() => Run(0, SeedCount, Bend.None with { IsPartition = true });

    [Fact]
    public void A_worker_with_a_demoted_store_and_an_unregistered_one_takes_its_partition_back() => Run(51_714, 51_715, Bend.None with { IsPartition = true });

    [Theory]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    [InlineData(false)]
    [InlineData(true)]
    public void A_rolled_back_worker_or_voter_disk_loses_no_acknowledged_write(bool isPartition) =>
        Run(0, SeedCount, Bend.None with { DisksGoBack = true, IsPartition = isPartition });

    /// <summary>The seeds that the other spec leaves out.</summary>
    [Fact]
    [Trait("Category", "Soak")]
    public void Random_faults_cause_no_lost_write_or_stale_read_and_service_recovers_with_many_seeds() => Run(Seeds, SoakSeeds, Bend.None);

    private static int SeedCount => int.TryParse(Environment.GetEnvironmentVariable(SeedsVariable), CultureInfo.InvariantCulture, out var asked) ? asked : Seeds;

    private void Run(int first, int end, Bend bend)
    {
        var watch = System.Diagnostics.Stopwatch.StartNew();
        List<long> returned = [];
        for (var seed = first; seed < end; seed++)
        {
            if (SimulationRun.Try(seed, bend, returned) is { } violation)
                Assert.Fail(SimulationRun.Retell(seed, bend, violation));
        }

        Assert.True(returned.Count > (end - first) * 0.9, $"only {returned.Count} runs stayed within the promised faults");
        returned.Sort();
        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{end - first} seeds, {(end - first) / watch.Elapsed.TotalSeconds:0} a second; service back after {Leases(returned[^1])} L at worst, {Leases(returned[returned.Count * 99 / 100])} L p99, {Leases(returned[returned.Count / 2])} L median"));
    }

    private static string Leases(long time) => (time / (double)Simulation.Lease).ToString("0.00", CultureInfo.InvariantCulture);
}
