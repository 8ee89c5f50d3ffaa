using System.Collections.Concurrent;
using Akka.Actor;
using ClusterActors.Rooms.Jobs;
using ClusterActors.Rooms.Operations;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Time;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public class JobRecoverySpecs
{
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(1);

    [Fact]
    public async Task Running_and_waiting_jobs_cost_no_write_while_time_passes_and_sweeps_run()
    {
        await using var rig = new JobRig(options => options.MaxRunningJobs = 1);
        rig.Script.OnJob = (_, cancel) => Task.Delay(Timeout.Infinite, cancel);
        await rig.StartJobAsync("first");
        await rig.ShowsAsync("first Running");
        await rig.StartJobAsync("second", "b");
        await Eventually.EqualsAsync(1, () => rig.Script.CountOf("job first 1"), "the attempts");
        var writes = rig.Rooms.Store.Writes;

        await rig.AdvanceAsync(TimeSpan.FromMinutes(59));
        await rig.Rooms.Runtime.Recovery.RunAsync(default);

        await rig.ShowsAsync("first Running", "second Waiting");
        Assert.Equal(writes, rig.Rooms.Store.Writes);
    }

    [Fact]
    public async Task A_running_job_has_only_a_marker_which_starts_it_after_a_crash()
    {
        await using var rig = new JobRig();
        rig.Script.OnJob = (_, cancel) => Task.Delay(Timeout.Infinite, cancel);
        await rig.StartJobAsync("a");
        await rig.ShowsAsync("a Running");
        Assert.True(IndexEntry.IsMarker(Assert.Single(rig.Store.Alarms)));

        await rig.CrashAsync();
        await rig.Rooms.Runtime.Recovery.RunAsync(default);

        await Eventually.EqualsAsync(1, () => rig.Script.CountOf("job a 2"), "the second attempts");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_marker_of_a_room_whose_type_no_worker_has_stays_and_is_visited_again_only_if_a_job_waits(bool hasActiveJobs)
    {
        var (clock, store) = (new FakeTimeProvider(DateTimeOffset.UtcNow), new MemoryRoomStore());
        var visits = new ConcurrentDictionary<RoomCallId, bool>();
        await using var rooms = new RoomHarness(store, clock: clock, route: router => new Relay(request =>
        {
            visits[request.Id] = true;
            router.Send(request);
        }));
        var recovery = new JobRecovery(rooms.Runtime.Context, new RoomClock(clock));
        var marker = new IndexEntry.WorkMarker(new SetAsideCounts(Jobs: 1, Calls: 0, Alarms: 0), hasActiveJobs);
        await store.AddAlarmAsync(AlarmIndex.EntryOf(new RoomKey("removed", "a"), marker.NewPosition()), default);

        await recovery.RunAsync(default);
        clock.Advance(5 * Step);
        await recovery.RunAsync(default);

        Assert.Equal((1, hasActiveJobs), (store.Alarms.Count(IndexEntry.IsMarker), visits.Count > 1));
    }

    [Fact]
    public async Task A_room_that_stops_because_a_write_fails_starts_its_job_again_and_counts_no_crash()
    {
        await using var rig = new JobRig();
        await rig.Rooms.Runtime.Recovery.RunAsync(default);
        rig.Script.OnJob = (_, cancel) => Task.Delay(Timeout.Infinite, cancel);
        await rig.StartJobAsync("a");
        await Eventually.EqualsAsync(1, () => rig.Script.CountOf("job a 1"), "the attempts");

        rig.Rooms.Store.OnNextWrite(_ => throw new IOException("The disk has failed."));
        await rig.Rooms.Room.CallAsync(new Increment());

        await Eventually.EqualsAsync(1, () => rig.Script.CountOf("job a 2"), "the second attempts");
        Assert.Equal(0, (await rig.ReadAsync()).Jobs["a"].Crashes);
    }

    [Fact]
    public async Task The_patrol_starts_the_jobs_of_restored_rooms_a_few_at_a_time()
    {
        await using var rig = new JobRig();
        var recovery = new JobRecovery(rig.Rooms.Runtime.Context, new RoomClock(rig.Clock));
        rig.Script.OnJob = (_, cancel) => Task.Delay(Timeout.Infinite, cancel);
        await recovery.RunAsync(default);
        await using (var other = rig.NewProcess())
        {
            await other.Runtime.Jobs.StopAsync();
            await Task.WhenAll(Enumerable.Range(0, 60).Select(id => other[$"{id}"].CallAsync(rig.Script.Step(room => room.Jobs.Start("a", new Work())))));
        }

        rig.Clock.Advance(TimeSpan.FromMinutes(1));
        await recovery.RunAsync(default);
        Assert.Equal(50, rig.Rooms.Runtime.Types.LiveRooms.Count());
        await recovery.RunAsync(default);

        await Eventually.EqualsAsync(60, () => rig.Script.CountOf("job a 1"), "the attempts");
    }

    [Fact]
    public async Task The_patrol_removes_a_marker_of_set_aside_work_whose_write_has_arrived_late()
    {
        await using var rig = new JobRig();
        var recovery = new JobRecovery(rig.Rooms.Runtime.Context, new RoomClock(rig.Clock));
        var marker = new IndexEntry.WorkMarker(new SetAsideCounts(Jobs: 0, Calls: 1, Alarms: 0), HasActiveJobs: false);
        await recovery.RunAsync(default);
        await rig.Store.AddAlarmAsync(AlarmIndex.EntryOf(RoomHarness.Key, marker.NewPosition()), default);

        rig.Clock.Advance(TimeSpan.FromMinutes(1));
        await recovery.RunAsync(default);

        Assert.Equal((0, 0), (rig.Markers, rig.Script.CountOf("start")));
    }

    [Fact]
    public async Task A_sweep_removes_a_marker_that_no_record_names()
    {
        await using var rig = new JobRig();
        await rig.Store.AddAlarmAsync(AlarmIndex.EntryOf(RoomHarness.Key, new IndexPosition(IndexEntry.WorkMarker.All.Until, 5)), default);

        await rig.Rooms.Runtime.Recovery.RunAsync(default);

        Assert.Equal((0, 0), (rig.Markers, rig.Script.CountOf("start")));
    }

    [Fact]
    public async Task The_rooms_with_jobs_start_when_a_worker_has_gone()
    {
        await using var rig = new JobRig();
        var recovery = new JobRecovery(rig.Rooms.Runtime.Context, new RoomClock(rig.Clock));
        rig.Script.OnJob = (_, cancel) => Task.Delay(Timeout.Infinite, cancel);
        await recovery.RunAsync(default);
        await StoreJobOnAnotherWorkerAsync(rig);

        recovery.NoteWorkerGone();
        await recovery.RunAsync(default);

        Assert.True(rig.Rooms.Runtime.Types.IsLive(RoomHarness.Key));
        await Eventually.EqualsAsync(1, () => rig.Script.CountOf("job a 1"), "the attempts");
    }

    [Fact]
    public async Task An_actor_that_was_fenced_off_does_not_release_the_marker_of_its_successor()
    {
        await using var rig = new JobRig();
        rig.Script.OnJob = (_, cancel) => Task.Delay(Timeout.Infinite, cancel);
        await rig.Rooms.Room.CallAsync(new Increment());
        await StoreJobOnAnotherWorkerAsync(rig);

        await rig.Rooms.Runtime.Recovery.RunAsync(default);

        Assert.Equal(1, rig.Markers);
    }

    [Fact]
    public async Task A_late_alarm_is_counted_only_until_its_turn_has_ended()
    {
        await using var rig = new JobRig();
        var mayEnd = RoomHarness.Gate();
        rig.Script.BeforeDue = (_, _) => mayEnd.Task;
        await rig.Rooms.RunAsync(room => room.Alarms.Set("late", room.Now - (10 * Step)));
        await Eventually.EqualsAsync(1, () => rig.Script.CountOf("alarm late"), "the alarms");
        Assert.Equal(["alarm:late"], (await rig.ReadAsync()).Unfinished.Keys);

        mayEnd.SetResult();
        await rig.Rooms.Room.CallAsync(new Count());

        Assert.Empty((await rig.ReadAsync()).Unfinished);
    }

    [Fact]
    public async Task A_late_alarm_does_not_run_after_the_write_of_its_count_has_failed()
    {
        await using var rooms = new RoomHarness();
        await rooms.Room.CallAsync(new Count());
        var actor = (IInternalActorRef)rooms.Runtime.Types.Find("script")!.Live["a"].Actor;
        var (write, writes) = (new TaskCompletionSource<string?>(), rooms.Store.Writes);
        rooms.Store.OnNextWrite(_ => write.Task);
        var call = rooms.RunAsync(room => room.Alarms.Set("late", room.Now - (10 * Step)));
        await Eventually.HoldsAsync(() => rooms.Store.Writes > writes, "the count is being written");
        await rooms.FinishMessagesAsync();

        // The actor handles another message between the failure and its report.
        actor.Suspend();
        actor.Tell("another message");
        await Task.Run(() => write.SetResult(null));
        actor.Resume();

        await call;
        await Eventually.HoldsAsync(async () => (await KeySpecs.RecordAsync(rooms)).Alarms.IsEmpty, () => "the next actor has fired the alarm");
        Assert.Equal(1, rooms.Script.CountOf("alarm late"));
    }

    [Fact]
    public async Task After_a_move_the_next_attempt_waits_until_the_cancelled_one_has_ended()
    {
        await using var rig = new JobRig();
        var rolledBack = RoomHarness.Gate();
        rig.Rooms.Runtime.Jobs.StopTimeout = Eventually.Limit;
        rig.Script.OnJob = (_, _) => rolledBack.Task;
        await rig.StartJobAsync("a");
        await Eventually.EqualsAsync(1, () => rig.Script.CountOf("job a 1"), "the attempts");

        await rig.Rooms.StopRoomsAsync();
        await rig.AdvanceAsync(Step);
        await rig.Rooms.Room.CallAsync(new Increment());

        var job = (await rig.ReadAsync()).Jobs["a"];
        Assert.Equal((JobPhase.Leaving, 1), (job.PhaseAt(rig.Rooms.Runtime.Node.Now), job.Attempt));
        rolledBack.SetResult();
        await Eventually.EqualsAsync(1, () => rig.Script.CountOf("job a 2"), "the second attempts");
    }

    [Fact]
    public async Task A_stopping_worker_waits_for_its_attempts_and_begins_no_more()
    {
        await using var rig = new JobRig();
        var rolledBack = RoomHarness.Gate();
        rig.Rooms.Runtime.Jobs.StopTimeout = Eventually.Limit;
        rig.Script.OnJob = (_, _) => rolledBack.Task;
        await rig.StartJobAsync("a");
        await Eventually.EqualsAsync(1, () => rig.Script.CountOf("job a 1"), "the attempts");

        var stopped = rig.Rooms.Runtime.Jobs.StopAsync();

        await rig.Rooms.Room.CallAsync(new Increment());
        Assert.False(stopped.IsCompleted);
        rolledBack.SetResult();
        await stopped.WaitAsync(Eventually.Limit);
        await rig.ShowsAsync("a Waiting");
        await Eventually.EqualsAsync((0, 1), () => (rig.Rooms.Runtime.Jobs.Running, rig.Rooms.Runtime.Jobs.Waiting), "the jobs");
    }

    [Fact]
    public async Task A_job_whose_shard_should_move_lets_other_waiting_jobs_go_first()
    {
        await using var rig = new JobRig(options => options.MaxRunningJobs = 1);
        var first = RoomHarness.Gate();
        rig.Script.OnJob = (job, cancel) => job.Name == "first" ? first.Task : Task.Delay(Timeout.Infinite, cancel);
        await rig.StartJobAsync("first");
        await rig.ShowsAsync("first Running");
        await rig.StartJobAsync("second");
        await Eventually.EqualsAsync(1, () => rig.Rooms.Runtime.Jobs.Waiting, "the waiting jobs");
        await rig.StartJobAsync("elsewhere", "b");
        await Eventually.EqualsAsync(2, () => rig.Rooms.Runtime.Jobs.Waiting, "the waiting jobs");

        rig.Rooms.Runtime.Jobs.Executing.Drain(shards: 1);
        first.SetResult();

        await rig.ShowsAsync("second Waiting", "elsewhere Running");
    }

    [Fact]
    public async Task A_job_that_kills_each_process_is_set_aside_and_the_jobs_beside_it_are_not()
    {
        await using var rig = new JobRig();
        rig.Script.OnJob = (_, cancel) => Task.Delay(Timeout.Infinite, cancel);
        foreach (var name in (string[])["a", "b", "poison", "c"])
            await rig.StartJobAsync(name, name);

        // The job kills its process a moment after it begins, when the other attempts that are due have begun too.
        var crashes = 0;
        await JobRig.UntilAsync(async () =>
        {
            var poison = (await rig.ListAsync()).FirstOrDefault(item => item.Name == "poison");
            if (poison?.Phase == WorkPhase.Running)
            {
                await rig.AdvanceAsync(Step);
                await rig.CrashAsync();
                crashes++;
            }

            await rig.AdvanceAsync(Step / 2);
            return poison?.Phase == WorkPhase.SetAside;
        });

        Assert.Equal(Job.MaxCrashes, crashes);
        await JobRig.UntilAsync(async () =>
        {
            await rig.AdvanceAsync(10 * Step);
            return (await rig.ListAsync(WorkPhase.Running)).Count(item => item.Crashes == 0) == 3;
        });
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_alarm_or_a_one_way_call_that_kills_each_process_is_set_aside_and_can_be_retried(bool isAlarm)
    {
        await using var rig = new JobRig();
        var fatal = new ConcurrentQueue<bool>();
        var isFixed = false;
        var hasRun = RoomHarness.Gate();
        rig.Script.BeforeDue = (_, _) => RunAsync();
        var call = rig.Script.Step(async (_, _) =>
        {
            await RunAsync();
            return "";
        });
        await rig.Rooms.RunAsync(room =>
        {
            if (isAlarm)
                room.Alarms.Set("poison", room.Now - Step);
            else
                room.Send("b", call);
        });
        await Eventually.HoldsAsync(() => !fatal.IsEmpty, "it runs for the first time");

        var crashes = 0;
        await JobRig.UntilAsync(async () =>
        {
            if (fatal.TryDequeue(out _))
            {
                await rig.CrashAsync();
                crashes++;
            }

            // A wake would wait for the turn that never ends.
            rig.Clock.Advance(5 * Step);
            rig.Rooms.Runtime.Send(new RoomRequest(RoomHarness.Key, new ResumeRequest(0), new RoomCallId(1, 0, rig.Rooms.Runtime.Node.Now), 0, 0));
            return (await rig.ListAsync(WorkPhase.SetAside)).Count == 1;
        });

        Assert.Equal(UnfinishedTurn.MaxCrashes + 1, crashes);
        isFixed = true;
        Assert.Equal(1, (await rig.DecideAsync(WorkAction.Retry, (await rig.ListAsync())[0].Key)).Count);
        await hasRun.Task.WaitAsync(Eventually.Limit);
        await Eventually.EqualsAsync(0, () => rig.Markers, "the markers");

        Task RunAsync()
        {
            if (isFixed)
                return Task.FromResult(hasRun.TrySetResult());
            fatal.Enqueue(true);
            return RoomHarness.Gate().Task;
        }
    }

    /// <summary>Stores a job that has not begun, and ends the process that has stored it.</summary>
    private static async Task StoreJobOnAnotherWorkerAsync(JobRig rig)
    {
        await using var other = rig.NewProcess();
        await other.Runtime.Jobs.StopAsync();
        await other.RunAsync(room => room.Jobs.Start("a", new Work()));
    }
}
