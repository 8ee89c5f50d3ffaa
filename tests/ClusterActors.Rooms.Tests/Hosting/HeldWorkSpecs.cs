using System.Collections.Concurrent;
using Akka.Event;
using ClusterActors.Core.Telemetry;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Alarms;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Operations;
using ClusterActors.Rooms.Time;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

public sealed class HeldWorkSpecs : IDisposable
{
    private sealed class Migration(Func<Task> run) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => run();

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Lines() : LoggingAdapterBase(DefaultLogMessageFormatter.Instance)
    {
        private readonly ConcurrentQueue<LogLevel> _levels = new();

        public string Levels => string.Join(' ', _levels);

        public override bool IsDebugEnabled => true;

        public override bool IsInfoEnabled => true;

        public override bool IsWarningEnabled => true;

        public override bool IsErrorEnabled => true;

        protected override void NotifyLog(LogLevel logLevel, object message, Exception? cause = null) => _levels.Enqueue(logLevel);
    }

    private readonly Script _script = new();
    private readonly MemoryRoomStore _store = new();
    private readonly FakeTimeProvider _clock = new();
    private readonly CancellationTokenSource _started = new();
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("held-work-");

    private string Begun => string.Join(", ", _script.Events.Where(each => each.Split(' ')[0] is "alarm" or "job").Order(StringComparer.Ordinal));

    public void Dispose()
    {
        _started.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_held_room_serves_calls_timers_and_one_way_calls_and_begins_the_rest_when_the_gate_opens()
    {
        await using var rooms = Harness(WorkGate.UntilStarted(_started.Token));

        await rooms.RunAsync(room =>
        {
            SetWork(room);
            room.Send("b", _script.Step(_ => _script.Events.Enqueue("one-way")));
        });
        await TimerFiresAsync();
        await Eventually.EqualsAsync(1, () => _script.CountOf("one-way"), "the one-way calls");
        Assert.Equal("", Begun);

        // No scanner runs here, so the room itself has noticed.
        await _started.CancelAsync();
        await WorkRunsAsync();
    }

    [Fact]
    public async Task The_work_of_a_stopped_room_costs_no_write_is_not_overdue_and_is_found_when_the_gate_opens()
    {
        await using (var before = Harness(WorkGate.HeldBySetting))
            await before.RunAsync(SetWork);
        _clock.Advance(TimeSpan.FromHours(1));
        await using var rooms = Harness(WorkGate.UntilStarted(_started.Token)).WithKeeper();

        // The scanners of another fleet, which have started later, serve as the measure of a pass.
        var otherStore = new MemoryRoomStore();
        await otherStore.AddAlarmAsync(_store.Alarms.MinBy(entry => entry.Due), CancellationToken.None);
        await using var other = new RoomHarness(otherStore, clock: _clock).WithKeeper();
        await Eventually.HoldsAsync(() => otherStore.Alarms.Count == 0, "the other scanners have made a pass");

        Assert.Equal((0, 0, ""), (rooms.Store.Writes, rooms.Runtime.Overdue.Count, Begun));
        await _started.CancelAsync();
        await WorkRunsAsync();
    }

    [Fact]
    public async Task A_held_room_that_the_scanner_of_another_worker_wakes_asks_to_be_woken_later()
    {
        await using var rooms = Harness(WorkGate.HeldBySetting);
        await rooms.RunAsync(room => room.Alarms.Set("close", TimeSpan.Zero));

        await AlarmScannerActor.WakeAsync(rooms.Runtime.Context, _store.Alarms.Single());

        Assert.True(_store.Alarms.Single().Due > rooms.Runtime.Node.Now);
        Assert.Equal("", Begun);
    }

    [Fact]
    public async Task A_hosted_service_can_call_a_room_during_its_start_and_the_work_waits_for_it()
    {
        using var host = Build("off", rooms => new Migration(async () =>
        {
            await rooms.Get<ScriptRoom>("a").CallAsync(_script.Step(SetWork));
            await TimerFiresAsync();
            Assert.Equal(("", "its application has not finished starting"), (Begun, await WhyHeldAsync(rooms)));
        }));

        await host.StartAsync();

        await WorkRunsAsync();
        Assert.Null(await WhyHeldAsync(host.Services.GetRequiredService<IRooms>()));
        await host.StopAsync();
    }

    [Fact]
    public async Task The_setting_holds_the_work_until_a_restart_without_it()
    {
        using (var staging = Build("on"))
        {
            await staging.StartAsync();
            var rooms = staging.Services.GetRequiredService<IRooms>();
            await rooms.Get<ScriptRoom>("a").CallAsync(_script.Step(SetWork));
            await TimerFiresAsync();
            Assert.Equal(("", "worker.holdBackgroundWork is on"), (Begun, await WhyHeldAsync(rooms)));
            await staging.StopAsync();
        }

        using var live = Build("off");
        await live.StartAsync();
        await WorkRunsAsync();
        await live.StopAsync();
    }

    [Fact]
    public async Task The_log_has_the_setting_immediately_and_a_start_only_if_it_is_slow()
    {
        await using var rooms = Harness(WorkGate.Open);
        var meter = NodeMetrics.Of(rooms.System).Meter;
        Lines bySetting = new(), byStart = new();

        WorkGate.HeldBySetting.Report(bySetting, meter, new RoomClock(_clock), CancellationToken.None);
        WorkGate.UntilStarted(_started.Token).Report(byStart, meter, new RoomClock(_clock), CancellationToken.None);

        Assert.Equal(("WarningLevel", ""), (bySetting.Levels, byStart.Levels));
        _clock.Advance(TimeSpan.FromMinutes(1));
        await Eventually.EqualsAsync("WarningLevel", () => byStart.Levels, "the log");
        await _started.CancelAsync();
        await Eventually.EqualsAsync("WarningLevel InfoLevel", () => byStart.Levels, "the log");
    }

    // An alarm goes before a timer of the same time, so the timer shows that the alarm has had its turn.
    private static void SetWork(ScriptRoom room)
    {
        room.Alarms.Set("close", TimeSpan.Zero);
        room.Jobs.Start("invoice", new Work());
        room.Timers.Start("tick", TimeSpan.Zero);
    }

    private static async Task<string?> WhyHeldAsync(IRooms rooms)
    {
        var view = await RoomReports.OfAsync(((RoomRuntime)rooms).Operations, "app", hasLease: true, new RoomsRequest(), readsStore: false);
        return RoomsView.Parse(view.ToJson())!.Workers.Single().Held;
    }

    private Task TimerFiresAsync() => Eventually.EqualsAsync(1, () => _script.CountOf("timer tick"), "the ticks");

    private Task WorkRunsAsync() => Eventually.EqualsAsync("alarm close, job invoice 1", () => Begun, "the work");

    private RoomHarness Harness(WorkGate gate) => new(_store, clock: _clock, script: _script, workGate: gate);

    private IHost Build(string hold, Func<IRooms, IHostedService>? service = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddClusterActors(options => options.Set("worker.holdBackgroundWork", hold).DataDirectory = _folder.FullName);
        _script.AddTo(builder.Services.AddSingleton<IRoomStore>(_store));
        if (service is not null)
            builder.Services.AddSingleton(provider => service(provider.GetRequiredService<IRooms>()));
        return builder.Build();
    }
}
