using ClusterActors.Core.Hosting;
using ClusterActors.Gateway;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Telemetry;
using ClusterActors.Rooms.Time;
using ClusterActors.TestSupport;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>Each job of the rooms degrades its worker while it cannot be done. The tests let the tolerance pass on the watch's clock.</summary>
public sealed class RoomHealthSpecs
{
    private sealed class Container : IProcessMemory
    {
        public long UsedMiB { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

        public long Allocated => 0;

        public MemoryUse Read() => new(UsedMiB << 20, 600 << 20, "container");

        public void Collect()
        {
        }
    }

    private static readonly string[] Ids = ["a", "b", "c"];

    private int _skippedHours;

    [Fact]
    public async Task A_worker_that_stays_short_of_memory_is_degraded_until_there_is_memory()
    {
        await using var rooms = Watched(new RoomHarness());
        var memory = new Container { UsedMiB = 510 };

        rooms.Runtime.Memory.Start(memory);

        Assert.Contains("510 of the container's 600 MiB", await DegradesAsync(rooms, "memory"), StringComparison.Ordinal);
        memory.UsedMiB = 100;
        await RecoversAsync(rooms);
    }

    [Theory]
    [InlineData("loads")]
    [InlineData("saves")]
    public async Task A_worker_on_which_no_room_can_write_is_degraded_until_one_can(string part)
    {
        await using var rooms = Watched(new RoomHarness());
        if (part == "saves")
            await Task.WhenAll(Ids.Select(id => rooms[id].CallAsync(new Count())));

        rooms.Store.OnWrite = _ => throw new IOException("Permission denied.");
        var calls = Task.WhenAll(Ids.Select(id => rooms[id].CallAsync(new Increment())));

        Assert.EndsWith("Permission denied.", await DegradesAsync(rooms, part), StringComparison.Ordinal);
        rooms.Store.OnWrite = write => write();
        await calls;
        await RecoversAsync(rooms);
    }

    [Theory]
    [InlineData("alarms")]
    [InlineData("jobs")]
    public async Task A_worker_that_cannot_read_the_index_is_degraded_until_it_can(string part)
    {
        await using var rooms = Watched(new RoomHarness());
        rooms.Store.Outage = new IOException("Permission denied.");

        rooms.WithKeeper();

        Assert.EndsWith("Permission denied.", await DegradesAsync(rooms, part), StringComparison.Ordinal);
        rooms.Store.Outage = null;
        await RecoversAsync(rooms);
    }

    [Fact]
    public async Task An_outage_of_an_applications_own_store_degrades_the_worker()
    {
        await using var rooms = Watched(new RoomHarness());
        var probe = new StoreProbe(rooms.Runtime.Context, isAlone: true);
        rooms.Store.Outage = new IOException("Connection refused.");

        await probe.RunAsync(default);

        Assert.EndsWith("Connection refused.", await DegradesAsync(rooms, "room store"), StringComparison.Ordinal);
        rooms.Store.Outage = null;
        await probe.RunAsync(default);
        await RecoversAsync(rooms);
    }

    [Fact]
    public async Task A_projection_whose_target_is_down_degrades_the_worker_until_it_is_back()
    {
        await using var rig = await new ProjectionRig().StartAsync();
        var rooms = Watched(rig.Rooms);
        rig.Table.IsDown = true;

        await Task.WhenAll(Ids.Select(id => rooms[id].CallAsync(new Increment())));

        Assert.Contains(ProjectionRig.Name, await DegradesAsync(rooms, "projections"), StringComparison.Ordinal);
        rig.Table.IsDown = false;
        await RecoversAsync(rooms);
    }

    [Fact]
    public async Task Held_work_degrades_the_worker_unless_the_setting_holds_it()
    {
        using var started = new CancellationTokenSource();
        await using var ordered = Watched(new RoomHarness(workGate: WorkGate.HeldBySetting));
        await using var starting = Watched(new RoomHarness(workGate: WorkGate.UntilStarted(started.Token)));

        await DegradesAsync(starting, "held work");

        Assert.Empty(AfterTolerance(ordered));
        await started.CancelAsync();
        await RecoversAsync(starting);
    }

    [Fact]
    public async Task Rooms_whose_own_code_or_record_is_bad_leave_the_worker_healthy()
    {
        await using var rooms = Watched(new RoomHarness());
        foreach (var id in Ids)
        {
            await rooms.Store.TryWriteAsync(new RoomKey("script", $"unreadable-{id}"), "[]"u8.ToArray(), null, null, default);
            await Assert.ThrowsAsync<RoomException>(() => rooms[$"unreadable-{id}"].CallAsync(new Count()));
            await Assert.ThrowsAsync<RoomException>(() => rooms[id].CallAsync(rooms.Script.Step(_ => throw new InvalidOperationException())));
        }

        Assert.Empty(AfterTolerance(rooms));
    }

    [Fact]
    public void Rooms_that_have_failed_while_others_succeeded_do_not_count_again()
    {
        var streak = new FailureStreak(RoomClock.System);

        Fail(streak, RoomClock.System, "a", "b", "a", "b");
        Assert.Null(streak.Problem);
        streak.Succeeded(new RoomKey("script", "good"));
        Fail(streak, RoomClock.System, "a", "b", "c", "d");
        Assert.Null(streak.Problem);
        Fail(streak, RoomClock.System, "e");
        Assert.Equal("failed", streak.Problem);
    }

    [Fact]
    public void A_streak_ends_when_the_attempts_stop()
    {
        var time = new FakeTimeProvider();
        var clock = new RoomClock(time);
        var streak = new FailureStreak(clock);
        Fail(streak, clock, Ids);
        Assert.NotNull(streak.Problem);

        time.Advance(HealthWatch.Tolerance);

        Assert.Null(streak.Problem);
    }

    private static void Fail(FailureStreak streak, RoomClock clock, params string[] ids)
    {
        foreach (var id in ids)
            streak.Failed(new RoomKey("script", id), "failed", clock.Uptime);
    }

    private static RoomHarness Watched(RoomHarness rooms)
    {
        RoomHealthParts.AddTo(HealthWatch.Of(rooms.System), rooms.Runtime);
        return rooms;
    }

    private Dictionary<string, Impairment> AfterTolerance(RoomHarness rooms)
    {
        var system = rooms.System;
        HealthWatch.Of(system).Check(AnHourLater());
        HealthWatch.Of(system).Check(AnHourLater());
        return Readiness.Of(system).Impairments.ToDictionary();

        // A failure can begin between the two checks, so the next call must continue from the later time.
        TimeSpan AnHourLater() => system.Scheduler.MonotonicClock + TimeSpan.FromHours(++_skippedHours);
    }

    private async Task<string> DegradesAsync(RoomHarness rooms, string part)
    {
        Impairment? impairment = null;
        await Eventually.HoldsAsync(() => AfterTolerance(rooms).TryGetValue(part, out impairment), $"{part} is reported");
        Assert.False(impairment!.IsLocal);
        return impairment.Reason;
    }

    private Task RecoversAsync(RoomHarness rooms) => Eventually.EqualsAsync("", () => string.Join(' ', AfterTolerance(rooms).Keys), "the impairments");
}
