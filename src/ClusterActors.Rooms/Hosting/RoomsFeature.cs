using Akka.Actor;
using Akka.DependencyInjection;
using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Actors.Worker;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Gateway.Links;
using ClusterActors.Membership.Hosting;
using ClusterActors.Protocol.Activity;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Dispatch;
using ClusterActors.Rooms.Lifecycle;
using ClusterActors.Rooms.Operations;
using ClusterActors.Rooms.Sharding;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Subscribers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.Rooms.Hosting;

/// <summary>Connects the rooms that the handler's container has registered to their node, and answers requests about rooms.</summary>
internal sealed class RoomsFeature : INodeFeature
{
    // How long a stopping worker waits for rooms to learn that its clients have left. They find out later otherwise.
    private static readonly TimeSpan FarewellTimeout = TimeSpan.FromSeconds(1);

    // Null while this node has no membership system.
    private volatile IActorRef? _surveys;
    private bool _hadData;

    /// <summary>Returns the rooms of a node whose handler has been created; <see langword="null"/> if none is registered.</summary>
    /// <exception cref="StartupException">The rooms or their options are invalid.</exception>
    public static RoomRuntime? Find(NodeContext node)
    {
        var system = node.System;
        using var scope = node.Scopes?.CreateScope();
        var services = scope?.ServiceProvider
            ?? (system.Settings.Setup.Get<DependencyResolverSetup>().HasValue ? DependencyResolver.For(system).Resolver.GetService<IServiceProvider>() : null);
        try
        {
            var runtime = services?.GetService<RoomRuntime>();

            // The fleet store must know of its use before it starts.
            if (runtime is not null)
                _ = StoreOf(runtime, node);
            return runtime;
        }
        catch (Exception failure)
        {
            throw new StartupException($"the rooms cannot be set up: {failure.Message}");
        }
    }

    /// <summary>Returns what describes the hubs and rooms of a worker whose handler has been created.</summary>
    public static ActivityReports ActivityOf(NodeContext node) => new(node.Settings.Node, node.Metrics.Hubs, Find(node)?.Features);

    public void Start(StartStage stage, NodeContext node)
    {
        if (stage == StartStage.Prepare)
            Find(node)?.Caller.StoreDelay = node.Get<StoreDelay>();
        if (stage == StartStage.Files)
            _hadData = NodeFolder.HasData(node.Settings.DataDirectory, node.Settings.Node);
        if (stage != StartStage.Services)
            return;
        var membership = node.Find<FleetMembership>();
        var runtime = Find(node);
        var activity = ActivityOf(node);
        membership?.SystemCreated += system =>
        {
            if (node.Settings.RunsWorker)
                system.ActorOf(RoomReportActor.Props(runtime?.Operations, activity, node.Settings.Node), RoomReportActor.Name);
            _surveys = system.ActorOf(RoomSurveysActor.Props(), "room-surveys");
            system.RegisterOnTermination(() => _surveys = null);
        };
        node.Get<RequestRoutes>().Add<RoomsRequest>((request, _) => RouteOf(request));
        node.Get<RequestRoutes>().Add<JobsRequest>((request, _) => RouteOf(request));
        node.Get<RequestRoutes>().Add<ProjectionsRequest>((request, _) => RouteOf(request));
        node.Get<RequestRoutes>().Add<ActivityRequest>((request, _) => RouteOf(request));
        if (runtime is not null)
            Run(node, runtime, membership);
    }

    private Route RouteOf(Message request) => _surveys is { } surveys ? new Route(surveys, request) : Route.Refuse(RoomSurveysActor.NotAMember);

    private void Run(NodeContext node, RoomRuntime runtime, FleetMembership? membership)
    {
        node.System.RegisterOnTermination(runtime.Dispose);
        var host = node.Get<IBusinessHost>();
        var maxMessageBytes = node.Settings.Connection.MaxMessageBytes;
        var audience = new RoomAudience(host, node.Find<ISubscriberGroups>(), maxMessageBytes - Math.Min(ExchangeCodec.MaxOverhead, maxMessageBytes / 2));
        var store = StoreOf(runtime, node);
        var ended = new CancellationTokenSource();
        node.System.RegisterOnTermination(ended.Cancel);
        var shapes = new FleetShapes(store, runtime.Clock, node.Settings.Worker.AcceptShapes, ended.Token);
        runtime.Attach(new RoomNode(store, audience, node.Time) { Gate = GateOf(runtime, node), Shapes = shapes }, node.System, node.Metrics.Meter);
        if (ProblemOf(node.Settings, isMember: membership is not null) is { } problem)
        {
            node.System.Log.Warning("Calls to rooms will fail. {Problem}", problem);
            runtime.Start(new RefusingRouter(problem));
            return;
        }

        runtime.Node.Gate.Report(Logging.GetLogger(node.System, typeof(Room)), node.Metrics.Meter, runtime.Clock, host.Stopping);
        if (runtime.Options.ProtectMemory)
            runtime.Memory.Start(node.Get<IProcessMemory>());
        RoomHealthParts.AddTo(HealthWatch.Of(node.System), runtime);
        runtime.Jobs.StopTimeout = node.Settings.FleetStore.HandOverTimeout;
        node.System.OnStop(StopStage.HandOver, "stop-jobs", runtime.Jobs.StopAsync);
        runtime.Start(membership is null ? StartLocalParent(node.System, runtime) : StartShards(node, runtime, membership));
        node.System.OnStop(StopStage.HandOver, "hand-over-schedules", () =>
            Task.WhenAny(runtime.Schedules.StopAsync(), runtime.Clock.DelayAsync(node.Settings.FleetStore.HandOverTimeout / 2)));
        node.System.OnStop(membership is null ? StopStage.AfterClients : StopStage.HandOver, "flush-projections", runtime.Projections.FlushAsync);
        node.Get<WorkerAdditions>().BeforeFlush.Insert(
            0, () => Task.WhenAny(runtime.Subscriptions.RemoveDisconnectedAsync(), runtime.Clock.DelayAsync(FarewellTimeout)));
        var periodic = PeriodicWork.Start(runtime, WatchStore(node, runtime, isAlone: membership is null));
        host.Stopping.Register(periodic.Dispose);
        node.System.RegisterOnTermination(periodic.Dispose);
        if (membership is null)
            ReportReadiness(node.System, runtime);
        _ = ShapeStart.RunAsync(node, runtime, shapes, canFail: _hadData || membership is not null || store is not FleetRoomStore, ended.Token);
        new ThreadPoolGuard(runtime.Context, runtime.Jobs.LeaseBound).Start(host.Stopping);
    }

    /// <summary>Keeps the node unready while its store is not accepted. In a fleet, call it once the node has joined.</summary>
    private static void ReportReadiness(ActorSystem system, RoomRuntime runtime)
    {
        var readiness = Readiness.Of(system);
        runtime.Hosting.Changed += (_, _) => Report();
        Report();

        // Changes can be reported concurrently, so it repeats until it has reported the newest.
        void Report()
        {
            for (HostingState? reported = null; reported != runtime.Hosting.State;)
                readiness.MemberProblem = (reported = runtime.Hosting.State).WhyNotReady;
        }
    }

    /// <summary>Prepares the use of the store, and returns its probe if it needs one.</summary>
    private static StoreProbe? WatchStore(NodeContext node, RoomRuntime runtime, bool isAlone)
    {
        if (runtime.Node.Store is IBuiltInRoomStore)
        {
            runtime.Hosting.Change(state => state.Reached(RoomHosting.FleetStore, isAlone));
            StoreCaches.Of(node.System).Add("the records of its rooms", new StaleRooms(runtime.Context).StopImportedAsync);
        }

        // The fleet store of a single node is a part of that very node.
        return runtime.Node.Store is FleetRoomStore && isAlone ? null : new StoreProbe(runtime.Context, isAlone);
    }

    private static IRoomStore StoreOf(RoomRuntime runtime, NodeContext node) =>
        runtime.Context.Services.GetService<IRoomStore>() ?? node.Find<IBuiltInRoomStore>()
            ?? new FleetRoomStore(node.Get<UseFleetStore>()().WithReservedKeys());

    private static WorkGate GateOf(RoomRuntime runtime, NodeContext node) => node.Settings.Worker.HoldBackgroundWork
        ? WorkGate.HeldBySetting
        : WorkGate.UntilStarted(runtime.Context.Services.GetService<IHostApplicationLifetime>()?.ApplicationStarted ?? CancellationToken.None);

    private static string? ProblemOf(NodeSettings settings, bool isMember) => settings switch
    {
        { RunsWorker: false } => "This node has no worker. Use rooms on a node with clustersRole 1 or 3.",
        _ when isMember || IsAlone(settings) => null,
        { AkkaMember: false } =>
            "In a fleet, rooms need Akka.Cluster so that each room runs only once. Set akkaMember = on, or clustersSwitch = 0 for a single node.",
        _ => "In a fleet, rooms need Akka.Cluster so that each room runs only once. This node stays out of it, because clustersHost is a network "
            + "address and its cluster ports listen on loopback only. Configure the section security, or set clustersSwitch = 0 for a single node.",
    };

    // No other node can be configured to join a node whose cluster port is chosen at random, as that of a test worker is.
    private static bool IsAlone(NodeSettings settings) =>
        !settings.ClustersSwitch || settings is { ClustersPort: 0, ClustersServer.Count: 0, AkkaMember: false };

    private static LocalRoomsActor.Router StartLocalParent(ActorSystem system, RoomRuntime runtime)
    {
        var parent = system.ActorOf(LocalRoomsActor.Props(runtime.Features), "rooms");
        system.OnStop(StopStage.AfterClients, "stop-rooms", () =>
        {
            var stopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            parent.Tell(new LocalRoomsActor.StopAll(stopped, IsPermanent: true));
            return stopped.Task;
        });
        return new LocalRoomsActor.Router(parent);
    }

    private static ShardedRooms StartShards(NodeContext node, RoomRuntime runtime, FleetMembership membership)
    {
        var rooms = new ShardedRooms(runtime.Features);
        membership.Host(rooms.Workload, () => ReportReadiness(node.System, runtime));
        node.System.OnStop(StopStage.HandOver, "hand-over-rooms", async () =>
        {
            Readiness.Of(node.System).BeginHandOver();
            var moved = rooms.HandOverAsync();
            var limit = node.Settings.FleetStore.HandOverTimeout / 2;
            await runtime.Clock.WaitAsync(moved, limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!moved.IsCompleted)
            {
                node.System.Log.Warning(
                    "Not all rooms have moved within {Seconds:0.#} s (half of fleetStore.handOverTimeout). The rest move together, so their calls wait longer",
                    limit.TotalSeconds);
            }

            var sent = rooms.SendBacklogAsync();
            await runtime.Clock.WaitAsync(sent, limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!sent.IsCompleted)
            {
                node.System.Log.Warning(
                    "Not all replies of rooms have been sent within {Seconds:0.#} s (half of fleetStore.handOverTimeout). Their calls may fail or run again",
                    limit.TotalSeconds);
            }
        });
        return rooms;
    }
}
