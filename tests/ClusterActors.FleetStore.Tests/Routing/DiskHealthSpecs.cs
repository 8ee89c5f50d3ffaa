using ClusterActors.FleetStore.Partitions;
using ClusterActors.FleetStore.Placement;

namespace ClusterActors.FleetStore.Tests.Routing;

public class DiskHealthSpecs
{
    [Theory]
    [InlineData("stalled", null, "b c", true, true)]
    [InlineData("stalled", null, "b", true, true)]
    [InlineData("stalled", null, "", true, false)]
    [InlineData(null, "full", "b c", true, true)]
    [InlineData(null, "full", "b", true, false)]
    [InlineData(null, "full", "b", false, true)]
    [InlineData(null, "full", "", false, false)]
    [InlineData(null, null, "a b", true, null)]
    public void A_worker_is_not_ready_only_if_the_others_can_do_its_work(string? stall, string? full, string healthy, bool needsTwoDisks, bool? isLocal)
    {
        var table = new PlacementTable { Healthy = healthy.Split(' ', StringSplitOptions.RemoveEmptyEntries) };

        var impairment = DiskHealthActor.Judge("a", table, stall, full, needsTwoDisks);

        Assert.Equal((stall ?? full, isLocal), (impairment?.Reason, impairment?.IsLocal));
    }

    [Fact]
    public void A_single_instance_is_only_degraded() =>
        Assert.False(DiskHealthActor.Judge("a", PlacementTable.Unused, "stalled", null, needsTwoDisks: false)!.IsLocal);

    [Fact]
    public void A_worker_with_space_is_degraded_while_the_others_stop_all_puts()
    {
        var table = new PlacementTable { Healthy = ["a"], Rows = [new PartitionRow { IsFull = true }] };

        Assert.False(DiskHealthActor.Judge("a", table, null, null, needsTwoDisks: true)!.IsLocal);
    }

    [Theory]
    [InlineData(null, 1, 2, true)]
    [InlineData(1, 1, 1, false)]
    [InlineData(1, 2, 3, false)]
    [InlineData(1, 3, 3, true)]
    public void Damaged_files_are_opened_again_when_they_have_changed_and_rested(int? refused, int seen, int now, bool isDue) =>
        Assert.Equal(isDue, new RepairWatch(refused, seen).IsDue(now));
}
