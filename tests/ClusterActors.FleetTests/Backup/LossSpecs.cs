using System.Diagnostics;
using System.Globalization;
using ClusterActors.FleetTests.Data;
using ClusterActors.FleetTests.Nodes;

namespace ClusterActors.FleetTests.Backup;

/// <summary>
/// Workers of a fleet that are lost under load, with their disks or without. Writes are refused while a level cannot be given, so that each that was acknowledged has
/// the copies it was promised.
/// </summary>
[Trait("Category", "Gate")]
public sealed class LossSpecs
{
    private const string Refuse = "backup.whenShort=refuse";

    [Fact]
    public async Task Acknowledged_writes_survive_the_loss_of_a_worker_and_its_disk()
    {
        await using var fleet = new DataFleet(2, 4, null, Refuse);
        await fleet.HealAsync();
        await fleet.LoseAsync(null, Loss.Wiped(0));
    }

    [Fact]
    [Trait("Category", "Soak")]
    public async Task Acknowledged_writes_survive_kills_of_primary_and_replica_and_the_loss_of_one_disk_at_a_time()
    {
        await using var fleet = new DataFleet(2, 1, null, Refuse);
        await fleet.HealAsync();
        await fleet.LoseAsync(null, Loss.Killed(0), Loss.Killed(1));
        await fleet.LoseAsync(null, Loss.Wiped(0));
        await fleet.LoseAsync(null, Loss.Damaged(1));

        // By now the log has lost its beginning, and the new copy gets the entries first.
        await fleet.LoseAsync(new LoadShape { Clients = 2, OwnKeys = 6, Burst = 3, Lengths = [300_000, 100] }, Loss.Wiped(1));
        await fleet.LoseAsync(null, Loss.Damaged(0));
        await fleet.LoseAsync(null, Loss.Left(0));
    }

    [Fact]
    [Trait("Category", "Soak")]
    public async Task With_acks_all_acknowledged_writes_survive_the_loss_of_two_of_three_disks()
    {
        await using var fleet = new DataFleet(3, 2, null, Refuse, "backup.copies=2", "backup.acks=all");
        await fleet.HealAsync();
        await fleet.LoseAsync(null, Loss.Wiped(0), Loss.Wiped(1));
        await fleet.LoseAsync(null, Loss.Wiped(0), Loss.Wiped(2));
    }

    [Theory]
    [Trait("Category", "Soak")]
    [InlineData("local", 1, 0)]
    [InlineData("one", 1, 1)]
    [InlineData("one", 2, 1)]
    [InlineData("all", 2, 2)]
    public async Task Acknowledged_writes_survive_repeated_random_losses_that_the_acks_level_tolerates(string acks, int copies, int disks)
    {
        var minutes = double.Parse(Environment.GetEnvironmentVariable(ResizeUnderLoadSpecs.SoakMinutes) ?? "10", CultureInfo.InvariantCulture);
        var seed = Random.Shared.Next(10, 1_000_000);
        var random = new Random(seed);

        // One more than are needed: copies move, and are lost while they are filled.
        var workers = copies + 2;
        await using var fleet = new DataFleet(workers, seed, null, Refuse, $"backup.copies={copies}", $"backup.acks={acks}");
        await fleet.HealAsync();
        var watch = Stopwatch.StartNew();
        while (watch.Elapsed < TimeSpan.FromMinutes(minutes))
        {
            var lost = Enumerable.Range(0, workers).OrderBy(_ => random.Next()).Take(random.Next(1, workers + 1)).ToArray();
            var shape = random.Next(4) == 0 ? new LoadShape { Clients = 2, OwnKeys = 6, Burst = 3, Lengths = [300_000, 100] } : null;
            await fleet.LoseAsync(shape, [.. lost.Select((worker, place) => place < disks && random.Next(2) == 0 ? Loss.Wiped(worker) : Loss.Killed(worker))]);
        }
    }
}
