using ClusterActors.Rooms.Alarms;
using ClusterActors.Rooms.Operations;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

/// <summary>One process after another on the same store and clock.</summary>
internal sealed class JobRig : IAsyncDisposable
{
    private readonly Action<RoomOptions>? _options;
    private readonly Action<JobOptions> _job;

    public JobRig(Action<RoomOptions>? options = null, Action<JobOptions>? job = null)
    {
        _options = options;
        _job = job ?? (_ => { });
        Rooms = NewProcess();
    }

    public Script Script { get; } = new();

    public MemoryRoomStore Store { get; } = new();

    public FakeTimeProvider Clock { get; } = new(TimeProvider.System.GetUtcNow());

    public RoomHarness Rooms { get; private set; }

    public int Markers => Store.Alarms.Count(IndexEntry.IsMarker);

    public RoomHarness NewProcess() => new(Store, _options, Clock, script: Script, services: services => Script.AddTo(services.AddRoomJob<ScriptJob>(_job)));

    public Task StartJobAsync(string name, string room = "a") => Rooms[room].CallAsync(Script.Step(each => each.Jobs.Start(name, new Work())));

    /// <summary>Ends the process without a further write, and starts the next one.</summary>
    public async Task CrashAsync()
    {
        Rooms.Store.Outage = new IOException("The process has ended.");
        await Rooms.DisposeAsync();
        Rooms = NewProcess();
        await Rooms.Runtime.Recovery.RunAsync(default);
    }

    /// <summary>Advances the clock, and does what the scanners would.</summary>
    public async Task AdvanceAsync(TimeSpan time)
    {
        Clock.Advance(time);
        foreach (var entry in Store.Alarms.Where(entry => entry.Due <= Rooms.Runtime.Node.Now))
            await AlarmScannerActor.WakeAsync(Rooms.Runtime.Context, entry);
    }

    public async Task<IReadOnlyList<WorkItem>> ListAsync(WorkPhase? phase = null) => (await new WorkListing(phase).ReadAsync(Rooms.Runtime.Context, default)).Items;

    /// <summary>Waits until the listing has these names and phases, in any order.</summary>
    public Task ShowsAsync(params string[] items) => UntilAsync(
        async () => (await ListAsync()).Select(item => $"{item.Name} {item.Phase}").Order().SequenceEqual(items.Order()));

    public Task<WorkResult> DecideAsync(WorkAction action, string? key) => new WorkDecision(action, key).SendAsync(Rooms.Runtime.Caller, RoomHarness.Key, default);

    public async Task<RoomRecord> ReadAsync() => RoomRecordJson.Read((await Store.ReadAsync(RoomHarness.Key, default))!.Json, out _);

    public static async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var timeout = new CancellationTokenSource(Eventually.Limit);
        while (!await condition())
            await Task.Delay(2, timeout.Token);
    }

    public ValueTask DisposeAsync() => Rooms.DisposeAsync();
}
