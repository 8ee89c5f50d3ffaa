using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using ClusterActors.Actors.FleetActors;
using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Membership;
using ClusterActors.Actors.Membership.Leases;
using ClusterActors.Actors.Rooms;
using ClusterActors.Actors.Rooms.Sharding;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Actors.Hosting;

/// <summary>Starts the node's membership in the fleet's Akka.Cluster, with the rooms and users' actors that run in it, and ends it.</summary>
internal sealed class MemberStart(StartContext node, MembershipSystem member)
{
    private readonly TaskCompletionSource _handedOff = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<Done> _left = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private MemberWorkload? _workload = FleetActorsOf(node.System)?.Workload;
    private IActorRef _membership = ActorRefs.Nobody;
    private RoomRuntime? _rooms;
    private int _hasJoined;
    private int _isLeaving;

    /// <summary>Fails the start of a node that has users' actors but will not be a member.</summary>
    /// <exception cref="StartupException">The settings rule out a membership.</exception>
    public static void CheckNotNeeded(ActorSystem system)
    {
        if (FleetActorsOf(system) is not null)
        {
            throw new StartupException(
                "AddFleetActors needs the fleet's Akka.Cluster. Set clustersSwitch = 1 and akkaMember = on. If host or clustersHost is a network address, also set security.secretFile.");
        }
    }

    /// <summary>Runs the rooms in the cluster. Call it before <see cref="Start"/>.</summary>
    public IRoomRouter HostRooms(RoomRuntime runtime)
    {
        var rooms = new ShardedRooms(runtime, node.Settings.Node);
        _rooms = runtime;
        _workload = _workload?.And(rooms.Workload) ?? rooms.Workload;
        CoordinatedShutdown.Get(node.System).AddTask(FleetStoreStart.HandOverPhase, "hand-over-rooms", async () =>
        {
            Readiness.Of(node.System).BeginHandOver();
            var (moved, limit) = (rooms.HandOverAsync(), node.Settings.FleetStore.HandOverTimeout / 2);
            await moved.WaitAsync(limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!moved.IsCompleted)
            {
                node.System.Log.Warning(
                    "Not all rooms have moved within {Seconds:0.#} s (half of fleetStore.handOverTimeout). The rest move together, so their calls wait longer", limit.TotalSeconds);
            }

            return Done.Instance;
        });
        return rooms;
    }

    /// <summary>Starts the actor that keeps this node in the cluster.</summary>
    public IActorRef Start(IActorRef gateway, ManagerOnDemand manager, LivingCluster cluster)
    {
        var readiness = Readiness.Of(node.System);
        if (_workload is not null)
        {
            readiness.MemberProblem = "this server is waiting to join the leader's Akka.Cluster, in which its rooms and actors run";
            _workload = _workload with { Defaults = _workload.Defaults.WithFallback(VersionOfLoadedHandler()) };
        }

        return _membership = node.System.ActorOf(MembershipSystemActor.Props(node.Startup, CreateAsync, node.Time), "membership");

        async Task<ActorSystem> CreateAsync()
        {
            var system = await member.CreateAsync(lease => MembershipActor.Props(gateway, manager, cluster, Leader, lease, node.Time), Leader, _workload).ConfigureAwait(false);
            if (_workload is not null && Volatile.Read(ref _hasJoined) == 0)
                Akka.Cluster.Cluster.Get(system).RegisterOnMemberUp(() => _ = BecomeReadyAsync(MemberLease.Of(system)));

            cluster.RoomSurveys = system.ActorOf(RoomSurveysActor.Props(), "room-surveys");
            system.RegisterOnTermination(() => cluster.RoomSurveys = null);

            // This phase follows the one in which the shard regions stop.
            CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseClusterLeave, "report-hand-off", () =>
            {
                if (Volatile.Read(ref _isLeaving) != 0)
                    _handedOff.TrySetResult();
                return Task.FromResult(Done.Instance);
            });
            return system;
        }

        async Task BecomeReadyAsync(MemberLease lease)
        {
            await lease.AcquireAsync(this, lost: null).ConfigureAwait(false);
            if (Interlocked.Exchange(ref _hasJoined, 1) != 0)
                return;
            if (_rooms is null)
                readiness.MemberProblem = null;
            else
                RoomsStart.ReportReadiness(node.System, _rooms);
        }

        LeaderView Leader() => LeaderView.Of(node.Gate);
    }

    /// <summary>
    /// Makes leaving the cluster part of the node's shutdown. A host leaves after its handler's last calls, which may use rooms,
    /// and before the final flush, which must include what the rooms publish and save while they are handed off.
    /// </summary>
    /// <returns>The worker for <see cref="LeaveActor"/>.</returns>
    public LeavingWorker? LeaveWith(LeavingWorker? worker)
    {
        var waitsForHandler = _workload is not null && worker is not null;
        CoordinatedShutdown.Get(node.System).AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "leave-akka-cluster", () =>
        {
            if (!waitsForHandler)
                _ = HandOffAsync();
            return _left.Task;
        });
        return waitsForHandler ? worker! with { Outputs = [.. worker.Outputs.Select(output => (output.What, AfterHandOff(output.Flush)))] } : worker;

        Func<Task> AfterHandOff(Func<Task> flush) => async () =>
        {
            await HandOffAsync().ConfigureAwait(false);
            await flush().ConfigureAwait(false);
        };
    }

    private static FleetActorHost? FleetActorsOf(ActorSystem system)
    {
        using var scope = HandlerServices.ScopesOf(system)?.CreateScope();
        return scope?.ServiceProvider.GetService<FleetActorHost>();
    }

    /// <summary>Sharding prefers the members with the newest version. Akka takes the program's, which says nothing about a handler that it loads.</summary>
    private Config VersionOfLoadedHandler() =>
        node.System.Settings.Setup.Get<NodeSetup>().Value.Handler is { FullName: { } name } handler
        && node.Settings.Worker.Handler.StartsWith(name, StringComparison.Ordinal)
        && handler.Assembly.GetName().Version is { } version
            ? ConfigurationFactory.ParseString($"akka.cluster.app-version = \"{version.ToString(3)}\"")
            : Config.Empty;

    private async Task HandOffAsync()
    {
        if (Interlocked.Exchange(ref _isLeaving, 1) == 0)
            _membership.Tell(new MembershipSystemActor.Leave(() => _left.TrySetResult(Done.Instance)), ActorRefs.NoSender);
        await Task.WhenAny(_handedOff.Task, _left.Task).ConfigureAwait(false);
    }
}
