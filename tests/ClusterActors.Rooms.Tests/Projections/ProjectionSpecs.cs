using System.Text;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Projections;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Time;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public class ProjectionSpecs
{
    private sealed class TextRows : IRoomProjection<string>
    {
        public Task ApplyAsync(IReadOnlyList<SavedRoom<string>> rooms, CancellationToken cancel) => Task.CompletedTask;
    }

    private sealed class BrokenRows : IRoomProjection<Tally>
    {
        public Task ApplyAsync(IReadOnlyList<SavedRoom<Tally>> rooms, CancellationToken cancel) => throw new IOException("No such column.");
    }

    [Fact]
    public async Task Saves_and_deletions_arrive_with_rising_versions_and_leave_no_marker()
    {
        await using var rig = await new ProjectionRig().StartAsync();

        await rig.Rooms.Room.CallAsync(new Increment());
        await rig.Table.ShowsAsync("a=1");
        await rig.Rooms.Room.DeleteAsync();
        await rig.Table.ShowsAsync("a=deleted");
        await rig.Rooms.Room.CallAsync(new Increment());
        await rig.Table.ShowsAsync("a=1");
        await rig.Rooms.Runtime.Caller.DeleteNowAsync(RoomHarness.Key, default);
        await rig.Table.ShowsAsync("a=deleted");

        await rig.SettlesAsync();
        Assert.Distinct(rig.Table.Batches.Select(batch => batch.Writer));
    }

    [Fact]
    public async Task A_call_that_saves_no_state_delivers_nothing_and_stores_no_marker()
    {
        await using var rig = await new ProjectionRig().StartAsync();

        await rig.Rooms.RunAsync(room => room.Alarms.Set("later", TimeSpan.FromDays(1)));

        Assert.Equal((0, 0, 0), (rig.Markers, rig.Projection.Backlog.Pending, rig.Table.Batches.Count));
    }

    [Fact]
    public async Task Many_saves_share_one_marker_and_do_not_wait_for_a_projection_that_hangs()
    {
        await using var rig = await new ProjectionRig { Timing = new() }.StartAsync();
        var gate = RoomHarness.Gate();
        rig.Table.Before = _ => gate.Task;
        var added = 0;
        rig.Rooms.Store.BeforeAddAlarm = () => Task.FromResult(Interlocked.Increment(ref added));

        for (var save = 0; save < 50; save++)
            await rig.Rooms.Room.CallAsync(new Increment());
        Assert.Equal(1, rig.Markers);

        // The worker may add its canary once more meanwhile.
        Assert.InRange(added, 1, 2);
        gate.SetResult();

        await rig.Table.ShowsAsync("a=50");
        Assert.InRange(rig.Table.Batches.Count, 1, 2);
    }

    [Fact]
    public async Task A_room_type_without_a_projection_stores_no_version()
    {
        await using var rooms = new RoomHarness();

        await rooms.Room.CallAsync(new Increment());

        Assert.DoesNotContain("\"version\"", Encoding.UTF8.GetString((await rooms.Store.ReadAsync(RoomHarness.Key, default))!.Json.Span));
    }

    [Fact]
    public async Task After_a_crash_the_next_process_delivers_the_saves_and_deletions_without_the_rooms_code()
    {
        await using var rig = await new ProjectionRig().StartAsync();
        await rig.Rooms["b"].CallAsync(new Increment());
        await rig.Table.ShowsAsync("b=1");
        rig.Table.IsDown = true;
        await rig.Rooms["a"].CallAsync(new Increment());
        await rig.Rooms["b"].DeleteAsync();
        var pass = await rig.ReadPassAsync();

        await rig.CrashAsync();
        rig.Script.Events.Clear();
        rig.Table.IsDown = false;
        rig.Start();

        await rig.Table.ShowsAsync("a=1 b=deleted");
        await rig.SettlesAsync();
        Assert.Equal((0, pass), (rig.Script.CountOf("start"), await rig.ReadPassAsync()));
    }

    [Fact]
    public async Task A_worker_that_begins_to_lead_takes_over_markers_whatever_their_age()
    {
        await using var rig = await new ProjectionRig { Timing = new() { OrphanAge = TimeSpan.FromDays(1) } }.StartAsync();
        rig.Table.IsDown = true;
        await rig.Rooms["a"].CallAsync(new Increment());

        await rig.CrashAsync();
        rig.Table.IsDown = false;
        rig.Start();

        await rig.Table.ShowsAsync("a=1");
    }

    [Fact]
    public async Task The_leading_worker_takes_over_an_old_marker_and_has_its_room_save_again()
    {
        await using var rig = await new ProjectionRig().StartAsync();
        await rig.PutAsync("a", count: 1);

        await rig.Store.AddAlarmAsync(rig.Projection.Index.NewMarker("a", RoomClock.System.Now - TimeSpan.MillisecondsPerHour), default);

        await rig.Table.ShowsAsync("a=1");
        await rig.SettlesAsync();
        Assert.NotEqual(0, (await KeySpecs.RecordAsync(rig.Rooms)).Version);
    }

    [Fact]
    public async Task A_deletion_is_delivered_even_if_its_record_has_expired_during_the_outage()
    {
        await using var rig = await new ProjectionRig().StartAsync();
        await rig.Rooms.Room.CallAsync(new Increment());
        await rig.Table.ShowsAsync("a=1");
        rig.Table.IsDown = true;
        await rig.Rooms.Room.DeleteAsync();
        await rig.CrashAsync();
        await rig.ExpireAsync("a");

        rig.Table.IsDown = false;
        rig.Start();

        await rig.Table.ShowsAsync("a=deleted");
        await rig.SettlesAsync();
    }

    [Fact]
    public async Task A_save_whose_outcome_is_unknown_is_delivered()
    {
        await using var rig = await new ProjectionRig().StartAsync();
        await rig.Rooms.Room.CallAsync(new Count());
        rig.Rooms.Store.OnNextWrite(async write =>
        {
            await write();
            throw new IOException("The reply is lost.");
        });

        await rig.Rooms.Room.CallAsync(new Increment());

        await rig.Table.ShowsAsync("a=1");
        await rig.SettlesAsync();
    }

    [Fact]
    public async Task A_version_rises_although_the_clock_is_behind_the_stored_one_and_the_room_is_deleted()
    {
        await using var rig = await new ProjectionRig().StartAsync();
        var ahead = ProjectionPass.VersionAfter(0, RoomClock.System.UtcNow) + TimeSpan.MicrosecondsPerHour;
        await rig.PutAsync("a", $$"""{"format":1,"state":{"count":1},"stateVersion":1,"version":{{ahead}}}""");

        await rig.Rooms.Room.DeleteAsync();

        await rig.Table.ShowsAsync("a=deleted");
        Assert.True(rig.Table.Rows["a"].Version > ahead);
    }

    [Fact]
    public async Task A_room_that_always_fails_holds_up_no_other_and_is_shown_until_it_is_corrected()
    {
        await using var rig = await new ProjectionRig().StartAsync();
        rig.Table.Before = rooms => rooms.Any(room => room is { Id: "7", State.Count: 1 }) ? throw new FormatException("Too long.") : Task.CompletedTask;

        await Task.WhenAll(Enumerable.Range(0, 100).Select(id => rig.Rooms[$"{id}"].CallAsync(new Increment())));

        await Eventually.HoldsAsync(() => rig.Projection.Backlog is { Pending: 1, Failing: 1 }, "only one room waits");
        var (id, _, error) = Assert.Single(rig.Projection.Backlog.Examples);
        Assert.Equal((99, "7", "FormatException: Too long."), (rig.Table.Rows.Count, id, error));
        Assert.Contains("project", rig.Rooms.Failures);
        await rig.Rooms["7"].CallAsync(new Increment());
        await Eventually.EqualsAsync(100, () => rig.Table.Rows.Count, "the rows");
    }

    [Fact]
    public async Task A_failing_state_is_given_up_when_another_worker_has_replaced_it()
    {
        await using var rig = await new ProjectionRig().StartAsync();
        rig.Table.Before = rooms => rooms[0].State!.Count == 1 ? throw new FormatException() : Task.CompletedTask;
        await rig.Rooms.Room.CallAsync(new Increment());

        await rig.PutAsync("a", count: 5);

        await rig.Table.ShowsAsync("a=5");
    }

    [Fact]
    public async Task A_batch_that_does_not_return_in_time_is_delivered_again()
    {
        await using var rig = await new ProjectionRig().StartAsync();
        rig.Table.IsDown = true;
        await rig.Rooms.Room.CallAsync(new Increment());

        // The attempt in flight still has the long limit, so it must not be the one that hangs.
        rig.Rooms.Runtime.Options.CallTimeout = TimeSpan.FromMilliseconds(100);
        var attempts = rig.Table.Batches.Count;
        await Eventually.HoldsAsync(() => rig.Table.Batches.Count > attempts + 1, "a later attempt begins");
        rig.Table.Before = _ => RoomHarness.Gate().Task;
        await Eventually.HoldsAsync(() => rig.Projection.Backlog.Examples.Any(room => room.Problem.Contains("RoomOptions.CallTimeout")), "it times out");
        rig.Table.Before = _ => Task.CompletedTask;
        rig.Table.IsDown = false;

        await rig.Table.ShowsAsync("a=1");
    }

    [Fact]
    public async Task An_outage_of_the_target_costs_no_writes_also_after_a_crash_and_ends_by_itself()
    {
        await using var rig = await new ProjectionRig().StartAsync();
        rig.Table.IsDown = true;
        await Task.WhenAll(Enumerable.Range(0, 3).Select(id => rig.Rooms[$"{id}"].CallAsync(new Increment())));
        await rig.CrashAsync();
        var markers = rig.Store.Alarms.ToHashSet();
        var attempts = rig.Table.Batches.Count;

        rig.Start();
        await Eventually.HoldsAsync(() => rig.Table.Batches.Count > attempts + 7 && rig.Projection.Backlog.Failing == 3, "several attempts fail");

        Assert.Equal(0, rig.Rooms.Store.Writes);
        Assert.Equal(markers, rig.Store.Alarms.ToHashSet());
        Assert.True(rig.Projection.Backlog.Lag > TimeSpan.Zero);
        rig.Table.IsDown = false;
        await rig.Table.ShowsAsync("0=1 1=1 2=1");
    }

    [Fact]
    public async Task Nothing_is_delivered_until_the_application_has_started()
    {
        await using var rig = new ProjectionRig();
        using var started = new CancellationTokenSource();
        rig.Start(WorkGate.UntilStarted(started.Token));

        for (var save = 0; save < 20; save++)
            await rig.Rooms.Room.CallAsync(new Increment());
        Assert.Empty(rig.Table.Batches);
        await started.CancelAsync();

        await rig.Table.ShowsAsync("a=20");
    }

    [Fact]
    public async Task A_worker_that_stops_delivers_its_last_saves_and_removes_their_markers()
    {
        await using var rig = await new ProjectionRig { Timing = new() }.StartAsync();
        await rig.Rooms.Room.CallAsync(new Increment());
        await rig.Rooms.Room.CallAsync(new Increment());

        await rig.Projection.Keeper.FlushAsync();

        Assert.Equal(("a=2", 0), (rig.Table.Content, rig.Markers));
    }

    [Fact]
    public async Task A_test_room_waits_for_its_projections_and_reports_one_that_fails_without_holding_up_the_other()
    {
        var table = new TallyTable();
        await using var room = TestRoom.Start<ScriptRoom>(services: services =>
        {
            table.AddTo(services.AddSingleton<Script>());
            services.AddRoomProjection<ScriptRoom, BrokenRows>();
        });
        await room.WaitForProjectionsAsync();

        await room.CallAsync(new Increment());
        await room.AdvanceAsync(TimeSpan.FromDays(1));
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(room.WaitForProjectionsAsync);

        Assert.Equal("test=1", table.Content);
        Assert.Equal("The projection script/BrokenRows has failed for the room test. IOException: No such column.", failure.Message);
    }

    [Fact]
    public void A_class_that_is_no_projection_of_the_rooms_state_is_refused_with_what_to_implement()
    {
        var services = new ServiceCollection();

        var other = Assert.Throws<ArgumentException>(services.AddRoomProjection<ScriptRoom, TextRows>);
        var none = Assert.Throws<ArgumentException>(services.AddRoomProjection<ScriptRoom, TallyTable>);
        var abstraction = Assert.Throws<ArgumentException>(services.AddRoomProjection<ScriptRoom, AbstractRows>);

        Assert.Contains("takes the state System.String", other.Message);
        Assert.Contains("Implement IRoomProjection<Tally>", other.Message);
        Assert.Contains("implement IRoomProjection<Tally>", none.Message);
        Assert.Contains("is abstract", abstraction.Message);
        Assert.Empty(services);
    }

    [Fact]
    public void The_entries_of_a_projection_keep_their_place_in_the_alarm_index()
    {
        var index = new ProjectionIndex(ProjectionClass.Of(typeof(ScriptRoom), typeof(TallyRows)));

        var marker = index.NewMarker("a", now: 1_800_000_000_500);

        Assert.Equal((0x4FAA794609257AFB, 1L), (index.Canary.Token, index.Canary.Due));
        Assert.Equal((0xFD7A6B49D200, 1_800_000_000_000), (marker.Due, ProjectionIndex.TimeOf(marker)));
        Assert.True(marker.Due > IndexEntry.WorkMarker.All.Until);
    }

    private abstract class AbstractRows : IRoomProjection<Tally>
    {
        public abstract Task ApplyAsync(IReadOnlyList<SavedRoom<Tally>> rooms, CancellationToken cancel);
    }
}
