using ClusterActors.Rooms.Projections;
using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

/// <summary>When a fleet removes the rows of rooms that it does not have.</summary>
public class ProjectionRemovalSpecs
{
    [Theory]
    [InlineData(false, "other=0")]
    [InlineData(true, "a=1 other=0")]
    public async Task A_store_that_first_runs_a_projection_removes_no_row_also_after_a_restart(bool hasRooms, string rows)
    {
        await using var rig = WithForeignRow();
        if (hasRooms)
            await rig.PutAsync("a", count: 1);

        await rig.StartAsync();
        await rig.CrashAsync();
        await rig.StartAsync();

        await rig.ShowsRemovalAsync("skipped");
        Assert.Equal(rows, rig.Table.Content);
    }

    [Fact]
    public async Task A_rebuild_removes_no_row_until_the_store_has_a_room()
    {
        await using var rig = await WithForeignRow().StartAsync();

        await rig.RebuildAsync();
        await rig.ShowsRemovalAsync("empty-store");
        Assert.Equal("other=0", rig.Table.Content);

        await rig.PutAsync("restored", count: 1);
        await rig.RebuildAsync();
        await rig.ShowsRemovalAsync("done");
        Assert.Equal("other=deleted restored=1", rig.Table.Content);
    }

    [Fact]
    public async Task The_first_rollout_removes_no_row_but_the_return_after_a_rollback_does()
    {
        await using var rig = WithForeignRow();
        await rig.PutAsync("a", count: 1);
        rig.HasOutsiders = true;
        await rig.StartAsync();

        rig.HasOutsiders = false;
        await JobRig.UntilAsync(async () => await rig.ReadPassAsync() is { Removal: RowRemoval.Skipped });
        Assert.Equal("a=1 other=0", rig.Table.Content);

        rig.HasOutsiders = true;
        await JobRig.UntilAsync(async () => await rig.ReadPassAsync() is { HasOutsiders: true });
        await rig.PutAsync("a", count: 2);
        rig.HasOutsiders = false;

        await rig.ShowsRemovalAsync("done");
        Assert.Equal("a=2 other=deleted", rig.Table.Content);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_removal_waits_for_a_failing_room_and_is_done_when_that_is_delivered(bool crashes)
    {
        await using var rig = WithForeignRow();
        await rig.PutAsync("a", count: 1);
        await rig.PutAsync("b", count: 2);
        await rig.StartAsync();
        rig.Table.Before = rooms => rooms.Any(room => room.Id == "b") ? throw new FormatException() : Task.CompletedTask;

        await rig.RebuildAsync();
        await rig.ShowsRemovalAsync("waiting");
        if (crashes)
        {
            await rig.CrashAsync();
            rig.Start();
        }

        var attempts = rig.Table.Batches.Count;
        await Eventually.HoldsAsync(() => rig.Table.Batches.Count > attempts + 2, "the room fails again");
        Assert.Equal("a=1 b=2 other=0", rig.Table.Content);
        rig.Table.Before = _ => Task.CompletedTask;

        await rig.ShowsRemovalAsync("done");
        Assert.Equal("a=1 b=2 other=deleted", rig.Table.Content);
    }

    [Theory]
    [InlineData("Forbidden", false, false, false)] // a crash in the first pass
    [InlineData("Forbidden", true, false, false)] // the first rollout
    [InlineData("Forbidden", false, true, true)] // version 0.17 has noticed a rollback
    [InlineData("Skipped", true, false, true)] // a rollback
    [InlineData("Done", true, false, true)]
    [InlineData("Due", false, false, true)] // an order is not forgotten
    [InlineData("Waiting", true, false, true)]
    public void A_pass_removes_rows_only_after_a_rollback_or_for_an_earlier_order(string last, bool hasEnded, bool followsRollback, bool removes)
    {
        var pass = new ProjectionPass(Version: 1, StartedAt: 1)
        {
            Removal = Enum.Parse<RowRemoval>(last),
            EndedAt = hasEnded ? 2 : null,
            FollowsRollback = followsRollback,
        };

        var next = ProjectionPass.Needed(pass, hasOutsiders: false, hasCanary: false, highest: 0, now: 3);

        Assert.Equal(removes, next.OwesRemoval);
    }

    private static ProjectionRig WithForeignRow()
    {
        var rig = new ProjectionRig();
        rig.Table.Write(new SavedRoom<Tally>("other", Version: 1, IsDeleted: false, new Tally()));
        return rig;
    }
}
