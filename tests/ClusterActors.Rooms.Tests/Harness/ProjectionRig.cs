using System.Collections.Concurrent;
using System.Text;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Operations;
using ClusterActors.Rooms.Projections;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Time;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

/// <summary>A table that takes a row only if its version is newer, as the manual's recipe does.</summary>
public sealed class TallyTable
{
    public ConcurrentDictionary<string, SavedRoom<Tally>> Rows { get; } = new();

    public ConcurrentQueue<(TallyRows Writer, IReadOnlyList<SavedRoom<Tally>> Rooms)> Batches { get; } = new();

    /// <summary>Runs before each batch is written.</summary>
    public Func<IReadOnlyList<SavedRoom<Tally>>, Task> Before { get; set; } = _ => Task.CompletedTask;

    public bool IsDown { get; set; }

    /// <summary>The rows as text, such as <c>a=1 b=deleted</c>.</summary>
    public string Content =>
        string.Join(' ', Rows.Values.OrderBy(row => row.Id, StringComparer.Ordinal).Select(row => $"{row.Id}={(row.IsDeleted ? "deleted" : row.State.Count)}"));

    public Task ShowsAsync(string content) => Eventually.EqualsAsync(content, () => Content, "the rows");

    public void AddTo(IServiceCollection services) => services.AddSingleton(this).AddRoomProjection<ScriptRoom, TallyRows>();

    public void Write(SavedRoom<Tally> room) => Rows.AddOrUpdate(room.Id, room, (_, row) => row.Version < room.Version ? room : row);
}

public sealed class TallyRows(TallyTable table) : IRoomProjection<Tally>
{
    public async Task ApplyAsync(IReadOnlyList<SavedRoom<Tally>> rooms, CancellationToken cancel)
    {
        table.Batches.Enqueue((this, rooms));
        await table.Before(rooms);
        if (table.IsDown)
            throw new IOException("The table is down.");
        foreach (var room in rooms)
            table.Write(room);
    }

    public Task RemoveMissingAsync(long version, CancellationToken cancel)
    {
        foreach (var id in table.Rows.Keys)
            table.Write(new SavedRoom<Tally>(id, version, IsDeleted: true, State: null));
        return Task.CompletedTask;
    }
}

/// <summary>One process after another on the same store and table. Its keeper ticks far more often than a worker's.</summary>
internal sealed class ProjectionRig : IAsyncDisposable
{
    public const string Name = "script/TallyRows";

    private ProjectionPeers _peers = ProjectionPeers.Alone;
    private PeriodicRunner? _steps;

    public Script Script { get; } = new();

    public TallyTable Table { get; } = new();

    public MemoryRoomStore Store { get; } = new();

    public ProjectionTiming Timing { get; init; } = new()
    {
        Gather = TimeSpan.FromMilliseconds(5),
        MarkerLifetime = TimeSpan.FromMilliseconds(50),
        Sweep = TimeSpan.FromMilliseconds(20),
    };

    public RoomHarness Rooms { get; private set; } = null!;

    public Projection Projection => Rooms.Runtime.Projections.All[0];

    public int Markers => Store.Alarms.Count(IndexEntry.IsMarker);

    public bool HasOutsiders { set => _peers = ProjectionPeers.Alone with { HasOutsiders = value }; }

    /// <summary>Starts a process, and waits for its pass over the existing rooms.</summary>
    public async Task<ProjectionRig> StartAsync()
    {
        Start();
        await PassEndsAsync();
        return this;
    }

    public void Start(WorkGate? gate = null)
    {
        // The first process has no predecessor. Its sweep could only take over a marker that is being removed, and a settled room would save again.
        var timing = _steps is null ? Timing with { OrphanAgeAfterLoss = TimeSpan.FromDays(1) } : Timing;
        Rooms = new RoomHarness(Store, route: router => new Router(this, router), script: Script, workGate: gate, services: services =>
        {
            Script.AddTo(services.AddSingleton(timing));
            Table.AddTo(services);
        });
        var runtime = Rooms.Runtime;
        var steps = Projection.Keeper.StepsEvery(TimeSpan.FromMilliseconds(10)).Select(step => step with { OnlyIf = () => runtime.Node.Gate.IsOpen });
        _steps = new PeriodicRunner(runtime.Clock, steps, runtime.Monitor.PeriodicTaskFailed);
    }

    /// <summary>Ends the process without a further write.</summary>
    public async Task CrashAsync()
    {
        Rooms.Store.Outage = new IOException("The process has ended.");
        await DisposeAsync();
    }

    /// <summary>Ends the process gracefully, while a worker without the projection has just joined.</summary>
    public async Task StopBesideOutsiderAsync()
    {
        _peers = ProjectionPeers.Unknown with { HasOutsiders = true };
        await Rooms.Runtime.Projections.FlushAsync();
        await DisposeAsync();
        _peers = ProjectionPeers.Alone;
    }

    public Task<ProjectionPass?> ReadPassAsync() => ProjectionPass.ReadAsync(Store, Name, default);

    public Task PassEndsAsync() => JobRig.UntilAsync(async () => await ReadPassAsync() is { EndedAt: not null });

    public Task RebuildAsync() => Projection.RebuildAsync(default);

    /// <summary>Returns the last pass as the operator's list shows it.</summary>
    public async Task<ProjectionRebuild?> ListAsync() =>
        (await ProjectionOperations.RunAsync(Rooms.Runtime.Context, Rooms.Runtime.Projections, new ProjectionsRequest())).Projections[0].Rebuild;

    /// <summary>Waits until the operator's list shows that the pass has ended with this removal.</summary>
    public Task ShowsRemovalAsync(string removal) =>
        JobRig.UntilAsync(async () => await ListAsync() is { EndedAt: not null } rebuild && rebuild.Removal == removal);

    /// <summary>Lets the record of a room vanish, as that of a deleted room does after 30 minutes.</summary>
    public async Task ExpireAsync(string id)
    {
        var key = new RoomKey("script", id);
        var stored = (await Store.ReadAsync(key, default))!;
        await Store.TryWriteAsync(key, stored.Json, stored.Version, TimeSpan.Zero, default);
    }

    public Task SettlesAsync() => Eventually.EqualsAsync(0, () => Markers, "the markers");

    /// <summary>Stores a record as version 0.9 or an import does.</summary>
    public async Task PutAsync(string id, string json)
    {
        var key = new RoomKey("script", id);
        await Store.TryWriteAsync(key, Encoding.UTF8.GetBytes(json), (await Store.ReadAsync(key, default))?.Version, lifetime: null, default);
    }

    public Task PutAsync(string id, int count) => PutAsync(id, $$"""{"format":1,"state":{"count":{{count}}},"stateVersion":1}""");

    public async ValueTask DisposeAsync()
    {
        _steps?.Dispose();
        await Rooms.DisposeAsync();
    }

    private sealed class Router(ProjectionRig rig, IRoomRouter inner) : IRoomRouter
    {
        public ProjectionPeers PeersOf(ProjectionClass projection) => rig._peers;

        public void Send(RoomRequest request) => inner.Send(request);
    }
}
