using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Projections;
using ClusterActors.Rooms.Time;

namespace ClusterActors.Rooms.Tests;

/// <summary>Projections after a clock was a day ahead and has been corrected.</summary>
public class ProjectionClockSpecs
{
    [Fact]
    public async Task A_room_that_is_created_again_replaces_the_row_of_its_deletion()
    {
        await using var rig = await WithRowsFromTheFutureAsync();
        await rig.Rooms.Room.DeleteAsync();
        await rig.SettlesAsync();
        await rig.CrashAsync();
        await rig.ExpireAsync("a");

        // Until the gate opens, the worker does not read the highest version.
        using var started = new CancellationTokenSource();
        rig.Start(WorkGate.UntilStarted(started.Token));
        await rig.Rooms.Room.CallAsync(new Increment());
        await started.CancelAsync();

        await rig.Table.ShowsAsync("a=1 b=6");
    }

    [Fact]
    public async Task A_restore_replaces_and_removes_rows_from_the_future()
    {
        await using var rig = await WithRowsFromTheFutureAsync();
        await rig.CrashAsync();
        await rig.PutAsync("a", count: 2);
        await rig.ExpireAsync("b");
        rig.Start();

        await rig.RebuildAsync();

        await rig.Table.ShowsAsync("a=2 b=deleted");
    }

    [Fact]
    public async Task The_marker_from_the_future_of_a_crashed_worker_is_delivered()
    {
        await using var rig = await new ProjectionRig().StartAsync();

        await rig.PutAsync("a", count: 3);
        await rig.Store.AddAlarmAsync(rig.Projection.Index.NewMarker("a", RoomClock.System.Now + TimeSpan.MillisecondsPerDay), default);

        await rig.Table.ShowsAsync("a=3");
        await rig.SettlesAsync();
    }

    private static async Task<ProjectionRig> WithRowsFromTheFutureAsync()
    {
        var rig = await new ProjectionRig().StartAsync();
        var ahead = ProjectionPass.VersionAfter(0, RoomClock.System.UtcNow) + TimeSpan.MicrosecondsPerDay;
        foreach (var id in new[] { "a", "b" })
        {
            await rig.PutAsync(id, $$"""{"format":1,"state":{"count":5},"stateVersion":1,"version":{{ahead}}}""");
            await rig.Rooms[id].CallAsync(new Increment());
        }

        await rig.Table.ShowsAsync("a=6 b=6");
        await rig.SettlesAsync();
        return rig;
    }
}
