using Akka;
using Akka.Actor;
using Akka.Configuration;
using ClusterActors.Core;
using ClusterActors.Core.Hosting;
using ClusterActors.Gateway;
using ClusterActors.Manager;
using ClusterActors.Manager.Leadership;
using ClusterActors.Membership.Leases;

namespace ClusterActors.Membership.Hosting;

/// <summary>Starts the node's membership in the fleet's Akka.Cluster, with the workloads that run in it, and ends it.</summary>
/// <param name="node">The node.</param>
/// <param name="member">Creates the member's actor system.</param>
/// <param name="workload">The users' actors, if any.</param>
internal sealed class FleetMembership(NodeContext node, MembershipSystem member, MemberWorkload? workload)
{
    private const string NoLease =
        "this node has no lease from the fleet's leader, so it can neither run nor call rooms and actors; check the leader, the load and the network";

    // The code that starts users' actors may wait for the application, which waits for the node.
    private static readonly TimeSpan MaxHoldForActors = TimeSpan.FromSeconds(5);

    // A whole stop may take 20 s longer than fleetStore.handOverTimeout. The steps after the member's need the rest of that.
    private static readonly TimeSpan AfterHandOver = TimeSpan.FromSeconds(15);

    private readonly TaskCompletionSource _handedOff = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<Done> _left = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private MemberWorkload? _workload = workload;
    private IActorRef _membership = ActorRefs.Nobody;
    private Action _joined = () => Readiness.Of(node.System).MemberProblem = null;
    private volatile MemberLease? _lease;
    private int _hasJoined;
    private int _isLeaving;

    /// <summary>Raised for each actor system of the member. A member that was removed from the cluster gets a new one.</summary>
    public event Action<ActorSystem>? SystemCreated;

    /// <summary>Completes after <see cref="LeaveAsync"/>, when the node has left the cluster or has given up.</summary>
    public Task Left => _left.Task;

    /// <summary>Whether the node runs actors of <c>AddFleetActors</c>.</summary>
    public bool HasUsersActors => _workload is { HasUsersActors: true };

    /// <summary>How much longer than <see cref="MembershipSystemActor.LeaveTimeout"/> a leave that begins now may take.</summary>
    public TimeSpan ExtraTime
    {
        get
        {
            var left = node.Settings.FleetStore.HandOverTimeout + AfterHandOver - StopProgress.Of(node.System).Elapsed;
            return HasUsersActors && left > MembershipSystemActor.LeaveTimeout ? left - MembershipSystemActor.LeaveTimeout : TimeSpan.Zero;
        }
    }

    /// <summary>Runs a workload in the cluster. Call it before <see cref="StartStage.Join"/>.</summary>
    /// <param name="added">The workload.</param>
    /// <param name="reportReadiness">Called once the node has joined. From then on it sets <see cref="Readiness.MemberProblem"/>.</param>
    public void Host(MemberWorkload added, Action reportReadiness) => (_workload, _joined) = (_workload?.And(added) ?? added, reportReadiness);

    /// <summary>Starts the actor that keeps this node in the cluster.</summary>
    public void Join(LivingCluster cluster)
    {
        var (gateway, manager, gate) = (node.GetActor<GatewayActor>(), node.Get<ManagerOnDemand>(), node.Get<LeadershipGate>());
        if (_workload is not null)
        {
            Readiness.Of(node.System).MemberProblem = "this node is waiting to join the leader's Akka.Cluster, in which its rooms and actors run";
            HealthWatch.Of(node.System).Add("lease", () => Volatile.Read(ref _hasJoined) == 0 || _lease!.IsHeld ? null : NoLease);
            _workload = _workload with { Defaults = _workload.Defaults.WithFallback(VersionOfLoadedHandler()) };
        }

        // Only the first system shows whether the user's settings and names work, so the node is not ready before it.
        if (HasUsersActors || member.IsCustomized)
            node.Startup.Hold();
        if (_workload is { HasUsersActors: true, Start: var start })
            _workload = _workload with { Start = system => StartActorsAsync(start, system) };
        _membership = node.StartActor<MembershipSystemActor>(MembershipSystemActor.Props(node.Startup, CreateOrFailAsync, node.Time), "membership");

        async Task StartActorsAsync(Func<ActorSystem, Task> startActors, ActorSystem system)
        {
            using var limit = new CancellationTokenSource(MaxHoldForActors);
            limit.Token.Register(node.Startup.Release);
            await startActors(system).ConfigureAwait(false);
        }

        async Task<ActorSystem> CreateOrFailAsync()
        {
            try
            {
                return await CreateAsync().ConfigureAwait(false);
            }
            catch (ConfigurationException failure)
            {
                node.Startup.Failed(failure.Message);
                throw;
            }
            finally
            {
                node.Startup.Release();
            }
        }

        async Task<ActorSystem> CreateAsync()
        {
            var lockout = _workload is null ? null : new LockoutWatch(gate, Readiness.Of(node.System), hasJoinedBefore: Volatile.Read(ref _hasJoined) != 0);
            var system = await member.CreateAsync(
                lease => MembershipActor.Props(gateway, manager, cluster, Leader, lease, node.Time, lockout), Leader, _workload).ConfigureAwait(false);
            _lease = MemberLease.Of(system);
            if (_workload is not null && Volatile.Read(ref _hasJoined) == 0)
                Akka.Cluster.Cluster.Get(system).RegisterOnMemberUp(() => _ = BecomeReadyAsync(MemberLease.Of(system)));

            try
            {
                SystemCreated?.Invoke(system);
            }
            catch (InvalidActorNameException failure)
            {
                await MembershipSystem.AbortAsync(system).ConfigureAwait(false);
                throw MembershipSystem.Explain(failure);
            }

            node.Get<MarkTopLevelVital>()(system);

            // TestFleet needs the system to end it without a goodbye.
            node.System.EventStream.Publish(system);

            // These phases follow the ones in which the singletons and the shard regions stop.
            var phase = HasUsersActors ? CoordinatedShutdown.PhaseClusterExitingDone : CoordinatedShutdown.PhaseClusterLeave;
            CoordinatedShutdown.Get(system).AddTask(phase, "report-hand-off", () =>
            {
                if (Volatile.Read(ref _isLeaving) != 0)
                    _handedOff.TrySetResult();
                return Task.FromResult(Done.Instance);
            });
            _workload?.Started?.Invoke(system);
            return system;
        }

        async Task BecomeReadyAsync(MemberLease lease)
        {
            await lease.AcquireAsync(this, lost: null).ConfigureAwait(false);
            if (Interlocked.Exchange(ref _hasJoined, 1) == 0)
                _joined();
        }

        LeaderView Leader() => LeaderView.Of(gate);
    }

    /// <summary>Begins to leave the cluster. Completes when the rooms and actors of this node have stopped, or their time is over.</summary>
    public Task LeaveAsync()
    {
        if (Interlocked.Exchange(ref _isLeaving, 1) == 0)
            _membership.Tell(new MembershipSystemActor.Leave(() => _left.TrySetResult(Done.Instance), ExtraTime), ActorRefs.NoSender);
        return _workload is null ? Task.CompletedTask : Task.WhenAny(_handedOff.Task, _left.Task);
    }

    /// <summary>Sharding prefers the members with the newest version. Akka takes the program's, which says nothing about a handler that it loads.</summary>
    private Config VersionOfLoadedHandler() =>
        node.Setup.Handler is { FullName: { } name } handler
        && node.Settings.Worker.Handler.StartsWith(name, StringComparison.Ordinal)
        && handler.Assembly.GetName().Version is { } version
            ? ConfigurationFactory.ParseString($"akka.cluster.app-version = \"{version.ToString(3)}\"")
            : Config.Empty;
}
