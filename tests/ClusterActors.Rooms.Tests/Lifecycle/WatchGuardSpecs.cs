using System.Diagnostics.CodeAnalysis;
using ClusterActors.Core.Hosting;
using ClusterActors.Rooms.Memory;
using ClusterActors.Rooms.Time;
using ClusterActors.Rooms.Watching;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>A heap of 96 MiB with a reserve of 16. Watches must leave another 4, and each sets aside a quarter of a MiB.</summary>
[SuppressMessage("Design", "CA1001", Justification = "xUnit calls DisposeAsync.")]
public sealed class WatchGuardSpecs : IAsyncLifetime
{
    private readonly FakeTimeProvider _time = new(TimeProvider.System.GetUtcNow());
    private readonly RoomHarness _rooms;
    private readonly WatchGuard _guard;
    private MemoryPressure _pressure = MemoryPressure.None;
    private MemoryUse _use;

    public WatchGuardSpecs()
    {
        var script = new Script();
        _rooms = new RoomHarness(script: script, services: services => script.AddTo(services.AddSingleton(new RoomClock(_time))));
        _guard = new WatchGuard(_rooms.Runtime.Context, () => _use.Spare, () => { });
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _rooms.DisposeAsync();

    [Fact]
    public void Of_a_burst_as_many_start_as_there_is_memory_for_and_a_limited_number_waits()
    {
        Sample(usedMiB: 75);

        var watches = Enter(1000);

        Assert.Equal((4, 512, 484), (Count(watches, true), Count(watches, null), Count(watches, false)));
        watches[4].Dispose();
        watches[0].Dispose();
        Assert.Equal([null, true, null], watches[4..7].Select(ResultOf));
    }

    [Fact]
    public void With_plenty_of_memory_none_is_refused_and_those_that_start_slowly_let_the_others_in()
    {
        Sample(usedMiB: 26);
        var watches = Enter(1000);
        Assert.Equal((200, 800), (Count(watches, true), Count(watches, null)));

        _time.Advance(TimeSpan.FromMinutes(10));
        Sample(usedMiB: 26);

        Assert.Equal((400, 600), (Count(watches, true), Count(watches, null)));
        Assert.False(watches[0].IsLost);
    }

    [Fact]
    public void Watches_are_refused_when_collections_have_not_helped_for_3_seconds_and_a_later_one_waits_for_the_next()
    {
        Sample(usedMiB: 75);
        var slow = _guard.Enter();
        Collect(usedMiB: 78);
        var waiting = _guard.Enter();
        Assert.Equal((false, null), (slow.IsLost, ResultOf(waiting)));

        _time.Advance(TimeSpan.FromSeconds(3));
        Collect(usedMiB: 78);

        Assert.Equal((true, false, false), (slow.IsLost, ResultOf(waiting), ResultOf(_guard.Enter())));
        _time.Advance(TimeSpan.FromSeconds(1));
        var later = _guard.Enter();
        Collect(usedMiB: 30);
        Assert.True(ResultOf(later));
    }

    [Fact]
    public void A_watch_that_has_waited_for_memory_for_half_of_the_timeout_is_refused()
    {
        Sample(usedMiB: 78);
        var waiting = _guard.Enter();

        _time.Advance((_rooms.Runtime.Options.CallTimeout / 2) + TimeSpan.FromSeconds(1));
        Sample(usedMiB: 78);

        Assert.False(ResultOf(waiting));
    }

    [Fact]
    public void A_read_grows_only_into_spare_memory_and_an_urgent_one_overtakes_the_waiters()
    {
        Sample(usedMiB: 74);
        var read = _guard.Enter();

        Assert.Equal((true, false), (read.TryHold(2 << 20), read.TryHold(3 << 20)));
        var waiting = _guard.Enter();
        using (var urgent = _guard.Enter(new MemoryNeed(4 << 20, IsUrgent: true)))
            Assert.Equal((null, true), (ResultOf(waiting), ResultOf(urgent)));
        read.Dispose();
        Assert.True(ResultOf(waiting));
    }

    [Fact]
    public void A_read_keeps_its_memory_while_it_makes_progress()
    {
        Sample(usedMiB: 75);
        var read = _guard.Enter(new MemoryNeed(1 << 20, IsUrgent: false));
        var waiting = _guard.Enter();

        _time.Advance(TimeSpan.FromSeconds(2));
        Assert.True(read.TryHold(0));
        _time.Advance(TimeSpan.FromSeconds(2));
        Sample(usedMiB: 75);
        Assert.Null(ResultOf(waiting));

        _time.Advance(TimeSpan.FromSeconds(1));
        Sample(usedMiB: 75);
        Assert.Equal((true, false), (ResultOf(waiting), read.TryHold(0)));
    }

    private static bool? ResultOf(IWatchAdmission watch) => watch.IsGranted.IsCompleted ? watch.IsGranted.Result : null;

    private static int Count(List<IWatchAdmission> watches, bool? result) => watches.Count(watch => ResultOf(watch) == result);

    private List<IWatchAdmission> Enter(int count) => [.. Enumerable.Range(0, count).Select(_ => _guard.Enter())];

    private void Sample(long usedMiB)
    {
        _use = new MemoryUse(usedMiB << 20, 96 << 20, "heap");
        _guard.Update(_pressure = _pressure.AfterSample(_use), _use);
    }

    private void Collect(long usedMiB)
    {
        Sample(usedMiB);
        _guard.Update(_pressure = _pressure.AfterCollection(_use, _rooms.Runtime.Clock.Uptime, duration: 10, stopsRooms: false), _use);
    }
}
