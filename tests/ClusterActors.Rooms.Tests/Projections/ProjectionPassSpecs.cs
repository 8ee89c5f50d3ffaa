using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Projections;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Time;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public class ProjectionPassSpecs
{
    private const int Many = 2500;

    [Fact]
    public async Task A_new_projection_receives_the_existing_rooms_in_batches_without_starting_or_writing_one()
    {
        await using var rig = await WithManyRoomsAsync();
        await rig.PutAsync("only-loaded", """{"format":1,"calls":[]}""");
        var backlog = 0;
        rig.Table.Before = _ => Task.FromResult(backlog = Math.Max(backlog, rig.Projection.Backlog.Pending));

        await rig.StartAsync();

        Assert.Equal((Many, Many), (rig.Table.Rows.Count, (await rig.ReadPassAsync())!.Delivered));
        Assert.Empty(rig.Script.Events);
        Assert.InRange(rig.Rooms.Store.Writes, 1, 6);
        Assert.InRange(backlog, 1, 4 * DeliveryQueue.MaxBatch);
        Assert.All(rig.Table.Batches, batch => Assert.Equal(batch.Rooms.OrderBy(room => room.Id, StringComparer.Ordinal), batch.Rooms));
    }

    [Fact]
    public async Task After_a_crash_a_pass_continues_where_it_was()
    {
        await using var rig = await WithManyRoomsAsync();
        rig.Table.Before = rooms => rooms[^1].Id is ['2', ..] ? RoomHarness.Gate().Task : Task.CompletedTask;
        rig.Start();
        await JobRig.UntilAsync(async () => await rig.ReadPassAsync() is { Delivered: > 0 });
        await rig.CrashAsync();
        rig.Table.Batches.Clear();
        rig.Table.Before = _ => Task.CompletedTask;

        await rig.StartAsync();

        Assert.Equal(Many, rig.Table.Rows.Count);
        Assert.DoesNotContain(rig.Table.Batches.SelectMany(batch => batch.Rooms), room => room.Id == "0000");
    }

    [Fact]
    public async Task A_pass_goes_on_past_failing_and_unreadable_rooms_and_they_are_delivered_once_they_can_be()
    {
        await using var rig = await WithManyRoomsAsync();
        await rig.PutAsync("0005", """{"format":99}""");
        rig.Table.Before = rooms => rooms.Any(room => room.Id == "0009") ? throw new FormatException() : Task.CompletedTask;

        await rig.StartAsync();

        var pass = (await rig.ReadPassAsync())!;
        Assert.Equal((Many - 2, 2, 2), (pass.Delivered, pass.Failed, rig.Markers));
        await rig.CrashAsync();
        rig.Table.Before = _ => Task.CompletedTask;
        rig.Start();
        await rig.Rooms.Runtime.Caller.DeleteNowAsync(new RoomKey("script", "0005"), default);
        await rig.SettlesAsync();
        Assert.Equal((true, 9), (rig.Table.Rows["0005"].IsDeleted, rig.Table.Rows["0009"].State!.Count));
    }

    [Fact]
    public async Task In_an_outage_a_pass_waits_and_stores_no_marker()
    {
        await using var rig = new ProjectionRig();
        await rig.PutAsync("a", count: 1);
        await rig.PutAsync("b", count: 2);
        rig.Table.IsDown = true;

        rig.Start();
        await Eventually.HoldsAsync(() => rig.Table.Batches.Count > 6, "several attempts fail");

        Assert.Equal((0, 1), (rig.Markers, rig.Rooms.Store.Writes));
        rig.Table.IsDown = false;
        await rig.Table.ShowsAsync("a=1 b=2");
    }

    [Fact]
    public async Task After_a_restore_a_pass_replaces_newer_rows_and_removes_those_of_missing_rooms()
    {
        await using var rig = await new ProjectionRig().StartAsync();
        await rig.Rooms.Room.CallAsync(new Increment());
        var backup = (await rig.Store.ReadAsync(RoomHarness.Key, default))!.Json;
        await rig.Rooms.Room.CallAsync(new Increment());
        rig.Table.Write(new SavedRoom<Tally>("gone", ProjectionPass.VersionAfter(0, RoomClock.System.UtcNow), IsDeleted: false, new Tally()));
        await rig.Table.ShowsAsync("a=2 gone=0");
        await rig.SettlesAsync();
        await rig.PutAsync("a", System.Text.Encoding.UTF8.GetString(backup.Span));

        await rig.RebuildAsync();

        await rig.Table.ShowsAsync("a=1 gone=deleted");
    }

    [Fact]
    public async Task A_save_that_a_pass_has_missed_gets_a_version_above_that_of_the_pass()
    {
        await using var rig = await new ProjectionRig().StartAsync();
        await rig.Rooms.Room.CallAsync(new Increment());
        await rig.SettlesAsync();
        var frozen = rig.Rooms.Store.HoldNextWrite();
        var writes = rig.Rooms.Store.Writes;
        var call = rig.Rooms.Room.CallAsync(new Increment());
        await Eventually.HoldsAsync(() => rig.Rooms.Store.Writes > writes, "the save has begun");

        var ahead = RoomClock.System.Now + 60_000;
        await ProjectionPass.ChangeAsync(rig.Store, ProjectionRig.Name, last => ProjectionPass.Restarted(last, highest: 0, ahead), default);
        await rig.PassEndsAsync();
        Assert.Equal("a=1", rig.Table.Content);
        frozen.SetResult();
        await call;

        await rig.Table.ShowsAsync("a=2");
    }

    [Fact]
    public async Task What_a_worker_without_the_projection_has_changed_is_delivered_when_it_has_gone()
    {
        await using var rig = await new ProjectionRig().StartAsync();
        await Task.WhenAll(rig.Rooms["a"].CallAsync(new Increment()), rig.Rooms["b"].CallAsync(new Increment()));
        await rig.SettlesAsync();
        rig.HasOutsiders = true;
        await JobRig.UntilAsync(async () => await rig.ReadPassAsync() is { HasOutsiders: true });

        await rig.PutAsync("a", count: 7);
        await rig.PutAsync("b", """{"format":1,"calls":[[1,2,3,4,0,0]]}""");
        rig.HasOutsiders = false;

        await rig.Table.ShowsAsync("a=7 b=deleted");
        Assert.Contains(rig.Table.Batches.SelectMany(batch => batch.Rooms), room => room is { Id: "b", IsDeleted: true });
    }

    [Fact]
    public async Task A_worker_that_stops_beside_one_without_the_projection_leaves_a_pass_to_its_successor()
    {
        await using var rig = await new ProjectionRig().StartAsync();
        await rig.Rooms["a"].CallAsync(new Increment());
        await rig.SettlesAsync();

        await rig.StopBesideOutsiderAsync();
        await rig.PutAsync("a", count: 7);
        rig.Start();

        await rig.Table.ShowsAsync("a=7");
    }

    [Fact]
    public async Task What_a_release_without_the_projection_has_changed_is_delivered_when_the_projection_returns()
    {
        await using var rig = await new ProjectionRig().StartAsync();
        await rig.Rooms.Room.CallAsync(new Increment());
        await rig.SettlesAsync();
        Assert.Equal([rig.Projection.Index.Canary], rig.Store.Alarms);
        await rig.CrashAsync();

        await using (var older = new RoomHarness(rig.Store).WithKeeper())
        {
            await older.Room.CallAsync(new Increment());
            await Eventually.EqualsAsync(0, () => rig.Store.Alarms.Count, "the entries of the index");
        }

        rig.Start();
        await rig.Table.ShowsAsync("a=2");
    }

    [Fact]
    public async Task A_worker_without_the_room_type_removes_the_canary_only_while_another_has_that_type_without_the_projection()
    {
        await using var rig = await new ProjectionRig().StartAsync();
        var canary = rig.Projection.Index.Canary;
        await Eventually.HoldsAsync(() => rig.Store.Alarms.Contains(canary), "the canary is stored");
        await rig.CrashAsync();
        var later = canary with { Due = canary.Due + 1, Room = new RoomKey("auction", "lot") };
        await rig.Store.AddAlarmAsync(later, default);
        var fleet = new FleetView();
        await using var service = new RoomHarness(rig.Store, route: fleet.Over, services: services => services.AddRoom<AuctionRoom>()).WithKeeper();

        await Eventually.HoldsAsync(() => !rig.Store.Alarms.Contains(later), "the scanner has passed the canary");
        await service.FinishMessagesAsync();
        Assert.Contains(canary, rig.Store.Alarms);
        Assert.True(service.Runtime.Projections.KeepsCanary(canary));

        fleet.TypeOfOutsider = "script";
        Assert.False(service.Runtime.Projections.KeepsCanary(canary));
    }

    [Theory]
    [InlineData(false, false, true, false)] // nothing has happened
    [InlineData(false, false, false, true)] // a release without the projection has run
    [InlineData(false, true, false, false)] // a rollout has begun
    [InlineData(true, true, false, false)] // it goes on
    [InlineData(true, false, true, true)] // it has ended
    public void A_pass_begins_again_when_the_last_worker_without_the_projection_has_gone(bool hadOutsiders, bool hasOutsiders, bool hasCanary, bool begins)
    {
        var last = new ProjectionPass(Version: 5_000_000, StartedAt: 1) { EndedAt = 2, HasOutsiders = hadOutsiders };

        var next = ProjectionPass.Needed(last, hasOutsiders, hasCanary, highest: 0, now: 3);

        Assert.Equal((begins, begins, hasOutsiders), (next.Version > last.Version, next.EndedAt is null, next.HasOutsiders));
    }

    private static async Task<ProjectionRig> WithManyRoomsAsync()
    {
        var rig = new ProjectionRig();
        for (var id = 0; id < Many; id++)
            await rig.PutAsync($"{id:0000}", id);
        return rig;
    }

    private sealed class FleetView : IRoomRouter
    {
        private IRoomRouter? _local;

        public string? TypeOfOutsider { get; set; }

        public FleetView Over(IRoomRouter local)
        {
            _local = local;
            return this;
        }

        public bool HasOutsiders(IndexEntry.Canary canary) => canary.ProjectedType == TypeOfOutsider;

        public void Send(RoomRequest request) => _local!.Send(request);
    }
}
