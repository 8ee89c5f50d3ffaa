using System.Diagnostics.Metrics;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Projections;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Subscribers;
using ClusterActors.Rooms.Time;
using ClusterActors.Rooms.Turns;
using ClusterActors.RoomSimulation.Tests.Application;
using ClusterActors.RoomSimulation.Tests.Engine;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.RoomSimulation.Tests.Fleet;

/// <summary>One process of the application. Its rooms run on the product's <see cref="RoomRuntime"/>, and this is their node.</summary>
internal sealed class Instance : IRoomRouter, IDisposable
{
    private sealed class StepClock(MachineClock time, World world, Machine machine) : RoomClock(time)
    {
        // A commit can overtake the turn that asks the rules about its readers only if that turn is slow.
        public override void Queue(IThreadPoolWorkItem work) => world.Scheduler.After(
            world.Settings.IsAboutAccess && work is RoomTurn { Kind: TurnKind.View } && world.Dice.Chance(0.3) ? 3 * world.Weather.Latency() : 0,
            machine,
            work.Execute);
    }

    private readonly World _world;
    private readonly Meter _meter = new("simulation");

    public Instance(World world, string name, Release release)
    {
        _world = world;
        Name = name;
        Release = release;
        StartedAt = world.Scheduler.Now;
        Clock = new MachineClock(world.Scheduler, Machine) { Error = world.Clocks.NextError() };
        Host = ActorHost.Take(world.Scheduler, Machine);
        Services = release.NewServices(world.Settings)
            .AddSingleton(world)
            .AddSingleton(this)
            .AddSingleton<RoomClock>(new StepClock(Clock, world, Machine))
            .BuildServiceProvider();
        Runtime = Services.GetRequiredService<RoomRuntime>();
        Runtime.Attach(new RoomNode(new StoreConnection(world, world.Store, this), new Audience(world, this), Clock), Host.System, _meter);
        Runtime.Monitor.OnFailure = OnFailure;
        Runtime.Start(this);
        _ = PeriodicWork.Start(Runtime);
    }

    public string Name { get; }

    public Release Release { get; }

    public long StartedAt { get; }

    /// <summary>The accounts that it has written without the projection.</summary>
    public HashSet<RoomKey> Unprojected { get; } = [];

    public Machine Machine { get; } = new();

    public MachineClock Clock { get; }

    public ActorHost Host { get; }

    public IServiceProvider Services { get; }

    public RoomRuntime Runtime { get; }

    /// <summary>Its last membership, which may have ended.</summary>
    public Member? Member { get; set; }

    /// <summary>Until when it cannot exchange messages with other instances. It still reaches the store.</summary>
    public long CutOffUntil { get; set; }

    /// <summary>When its last freeze or partition has ended, or will end.</summary>
    public long SilentUntil => Math.Max(CutOffUntil, Machine.FrozenUntil);

    public bool IsStopping { get; private set; }

    public bool IsDead => Machine.IsDead;

    bool IRoomRouter.KeepsScanners => _world.Cluster.Members.Find(member => !member.Instance.IsStopping) == Member;

    bool IRoomRouter.HoldsLease => Member is { MayAct: true };

    public IRoomRef Room(RoomKey room) => Release.Get(Runtime, room);

    /// <summary>Runs code of the application or of an operator here. The task ends with false if a room has failed it, or the instance dies.</summary>
    public Task<bool> TryRunAsync(Func<Task> code)
    {
        var ended = new TaskCompletionSource<bool>();
        Action<Instance> onDeath = dead => _ = dead == this && ended.TrySetResult(false);
        _world.Cluster.Died += onDeath;
        _world.Scheduler.After(0, Machine, () => _world.Scheduler.Spawn(async () =>
        {
            try
            {
                await code();
                ended.TrySetResult(true);
            }
            catch (Exception failure) when (failure is RoomException or FleetStoreException or OperationCanceledException || IsLostRace(failure))
            {
                _world.Journal.Note($"{this}: {failure.Message}");
                ended.TrySetResult(false);
            }

            _world.Cluster.Died -= onDeath;
        }));
        return ended.Task;

        // One of several simultaneous rebuilds can lose every attempt. Its command then tells the operator to order it again.
        static bool IsLostRace(Exception failure) => failure.Message.StartsWith("Other workers keep changing the progress", StringComparison.Ordinal);
    }

    /// <summary>Shuts down in the order of a real node, and with its time limits.</summary>
    public async Task StopAsync()
    {
        IsStopping = true;
        await Task.WhenAny(
            TryRunAsync(() => Task.WhenAll(Runtime.Jobs.StopAsync(), Runtime.Schedules.StopAsync(), _world.Cluster.HandOverAsync(this))),
            _world.Scheduler.DelayAsync(10_000));
        if (!IsDead)
            await TryRunAsync(Runtime.Projections.FlushAsync);
        _world.Cluster.Kill(this, isExpected: true);
    }

    /// <summary>Ends the process. Its code is not told.</summary>
    public void Dispose()
    {
        Machine.IsDead = true;
        Host.Release();
        _meter.Dispose();
    }

    public override string ToString() => Name;

    ProjectionPeers IRoomRouter.PeersOf(ProjectionClass projection) => _world.Cluster.PeersOf(this);

    void IRoomRouter.Send(RoomRequest request) => _world.Network.Send(this, request);

    private void OnFailure(RoomKey room, string operation, object problem)
    {
        if (IsDead)
            return;
        _world.Journal.Note($"{this} logs for {room}: {operation} failed: {(problem as Exception)?.Message ?? problem}");
        if (operation == "entry")
            _world.Scheduler.Fail($"The history of {room} has lost an entry: {problem}");
    }
}
