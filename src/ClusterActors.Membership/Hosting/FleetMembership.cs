using Akka;
using Akka.Actor;
using Akka.Configuration;
using ClusterActors.Actors.Hosting;
using ClusterActors.Actors.Membership;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Worker;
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
    private readonly TaskCompletionSource _handedOff = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<Done> _left = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private MemberWorkload? _workload = workload;
    private IActorRef _membership = ActorRefs.Nobody;
    private Action _joined = () => Readiness.Of(node.System).MemberProblem = null;
    private int _hasJoined;
    private int _isLeaving;

    /// <summary>Raised for each actor system of the member. A member that was removed from the cluster gets a new one.</summary>
    public event Action<ActorSystem>? SystemCreated;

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
            _workload = _workload with { Defaults = _workload.Defaults.WithFallback(VersionOfLoadedHandler()) };
        }

        _membership = node.StartActor<MembershipSystemActor>(MembershipSystemActor.Props(node.Startup, CreateAsync, node.Time), "membership");
        LeaveOnStop();

        async Task<ActorSystem> CreateAsync()
        {
            var system = await member.CreateAsync(
                lease => MembershipActor.Props(gateway, manager, cluster, Leader, lease, node.Time), Leader, _workload).ConfigureAwait(false);
            if (_workload is not null && Volatile.Read(ref _hasJoined) == 0)
                Akka.Cluster.Cluster.Get(system).RegisterOnMemberUp(() => _ = BecomeReadyAsync(MemberLease.Of(system)));

            SystemCreated?.Invoke(system);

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
            if (Interlocked.Exchange(ref _hasJoined, 1) == 0)
                _joined();
        }

        LeaderView Leader() => LeaderView.Of(gate);
    }

    /// <summary>
    /// A host leaves after its handler's last calls, which may use rooms, and before the final flush, which must include what the
    /// rooms publish and save while they are handed off.
    /// </summary>
    private void LeaveOnStop()
    {
        var waitsForHandler = _workload is not null && node.Handler is not null;
        if (waitsForHandler)
            node.Get<WorkerAdditions>().BeforeFlush.Add(HandOffAsync);
        node.System.OnStop(StopStage.Leave, "leave-akka-cluster", () =>
        {
            if (!waitsForHandler)
                _ = HandOffAsync();
            return _left.Task;
        });
    }

    /// <summary>Sharding prefers the members with the newest version. Akka takes the program's, which says nothing about a handler that it loads.</summary>
    private Config VersionOfLoadedHandler() =>
        node.Setup.Handler is { FullName: { } name } handler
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
