using ClusterActors.Rooms.Operations;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

public class SetAsideJobSpecs
{
    [Fact]
    public async Task A_job_that_is_given_up_waits_for_an_operator_and_runs_when_it_is_retried()
    {
        await using var rig = new JobRig();
        await GiveUpAsync(rig);
        await rig.CrashAsync();
        await rig.AdvanceAsync(TimeSpan.FromDays(30));

        var item = Assert.Single(await rig.ListAsync(WorkPhase.SetAside));
        Assert.Equal((RoomHarness.Key, "a", 1, "PermanentJobException: Down."), (item.Room, item.Name, item.Attempt, item.Problem));
        Assert.Equal(new SetAsideCounts(1, 0, 0), (await WorkListing.CountSetAsideAsync(rig.Rooms.Runtime.Context, default))["script"]);
        Assert.Empty(rig.Rooms.Runtime.Types.LiveRooms);

        rig.Script.OnJob = (_, _) => Task.CompletedTask;
        Assert.Equal(new WorkResult(1, null), await rig.DecideAsync(WorkAction.Retry, item.Key));

        await Eventually.EqualsAsync((1, 0), () => (rig.Script.CountOf("job a 2"), rig.Store.Alarms.Count), "the attempts and index entries");
    }

    [Fact]
    public async Task A_failure_handler_that_throws_does_not_make_the_job_run_again()
    {
        await using var rig = new JobRig();
        rig.Script.OnJob = (_, _) => throw new PermanentJobException("Down.");
        rig.Script.OnJobFailed = _ => throw new FormatException();
        await rig.StartJobAsync("a");
        await Eventually.HoldsAsync(() => rig.Rooms.Failures.Contains("call"), "the handler throws");
        await rig.ShowsAsync("a SetAside");
        await JobRig.UntilAsync(async () => (await rig.ReadAsync()).Unfinished.IsEmpty);

        rig.Script.OnJobFailed = _ => { };
        await rig.CrashAsync();

        await JobRig.UntilAsync(async () => !(await rig.ReadAsync()).HasActiveJobs);
        Assert.Equal((1, 0), (rig.Script.CountOf("job a 1"), rig.Script.CountOf("job a 2")));
    }

    [Fact]
    public async Task The_room_can_use_the_name_again_and_cannot_remove_the_job()
    {
        await using var rig = new JobRig();
        await GiveUpAsync(rig);
        rig.Script.OnJob = (_, cancel) => Task.Delay(Timeout.Infinite, cancel);

        await rig.Rooms.RunAsync(room => Assert.False(room.Jobs.IsActive("a") || room.Jobs.Stop("a")));
        await rig.StartJobAsync("a");

        await rig.ShowsAsync("a Running", "a SetAside");
        Assert.StartsWith("Another job named a is active.", (await rig.DecideAsync(WorkAction.Retry, null)).Problem);
        Assert.Equal(1, (await rig.DecideAsync(WorkAction.Drop, null)).Count);
        await rig.ShowsAsync("a Running");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task A_room_keeps_as_many_of_one_name_as_the_options_say(int max)
    {
        await using var rig = new JobRig(job: job => job.MaxSetAside = max);

        for (var round = 0; round < 3; round++)
            await GiveUpAsync(rig);

        Assert.Equal(max, (await rig.ReadAsync()).Jobs.Count);
    }

    [Fact]
    public async Task A_job_that_an_operator_cancels_loses_its_token_is_reported_to_its_room_and_can_be_dropped()
    {
        await using var rig = new JobRig();
        var running = new TaskCompletionSource<CancellationToken>();
        rig.Script.OnJob = (_, cancel) => running.TrySetResult(cancel) ? Task.Delay(Timeout.Infinite, cancel) : Task.CompletedTask;
        await rig.StartJobAsync("a");
        var token = await running.Task.WaitAsync(Eventually.Limit);
        Assert.Equal(new WorkResult(0, "The job a is active. Cancel it before you drop it."), await rig.DecideAsync(WorkAction.Drop, "a"));

        await rig.DecideAsync(WorkAction.Cancel, "a");

        await Eventually.EqualsAsync(1, () => rig.Script.CountOf($"failed a: {WorkDecision.Cancelled}"), "the calls of the handler");
        Assert.True(token.IsCancellationRequested);
        await rig.DecideAsync(WorkAction.Drop, "a");
        await Eventually.EqualsAsync(0, () => rig.Store.Alarms.Count, "the index entries");
    }

    [Fact]
    public async Task A_job_stays_set_aside_and_listed_once_when_version_0_9_has_written_its_room()
    {
        await using var rig = new JobRig();
        await GiveUpAsync(rig);
        await rig.Rooms.StopRoomsAsync();
        var stored = (await rig.Store.ReadAsync(RoomHarness.Key, default))!;
        await rig.Store.TryWriteAsync(RoomHarness.Key, JobLifeSpecs.RewrittenByVersion09(stored.Json), stored.Version, null, default);
        await rig.ShowsAsync("a SetAside");

        await rig.CrashAsync();

        await rig.ShowsAsync("a SetAside");
        Assert.Equal(((await rig.ReadAsync()).Marker!.Token, 0), (rig.Store.Alarms.Single(IndexEntry.IsMarker).Token, rig.Script.CountOf("job a 2")));
    }

    [Fact]
    public async Task The_pages_of_the_listing_have_each_job_once()
    {
        await using var rig = new JobRig(options => options.MaxRunningJobs = 3);
        rig.Script.OnJob = (_, cancel) => Task.Delay(Timeout.Infinite, cancel);
        await Task.WhenAll(Enumerable.Range(0, 40).Select(room => rig.StartJobAsync("a", $"{room}")));
        await JobRig.UntilAsync(async () => (await rig.ListAsync(WorkPhase.Running)).Count == 3);

        List<WorkPage> pages = [];
        do
            pages.Add(await new WorkListing(WorkPhase.Waiting, After: pages.LastOrDefault()?.Next, Limit: 10).ReadAsync(rig.Rooms.Runtime.Context, default));
        while (pages[^1].Next is not null);

        Assert.Equal([10, 10, 10, 7], pages.Select(page => page.Items.Count));
        Assert.Equal(37, pages.SelectMany(page => page.Items).DistinctBy(item => item.Room).Count());
        await Assert.ThrowsAsync<FormatException>(() => new WorkListing(After: "x").ReadAsync(rig.Rooms.Runtime.Context, default));
    }

    private static async Task GiveUpAsync(JobRig rig)
    {
        rig.Script.OnJob = (_, _) => throw new PermanentJobException("Down.");
        await rig.StartJobAsync("a");
        await JobRig.UntilAsync(async () => !(await rig.ReadAsync()).HasActiveJobs);

        // The room removes its earlier index entries after that write.
        await rig.Rooms.FinishMessagesAsync();
    }
}
