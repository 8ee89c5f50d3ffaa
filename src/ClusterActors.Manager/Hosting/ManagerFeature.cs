using Akka.Actor;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Gateway.Links;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Database;
using ClusterActors.Manager.Leadership.Files;
using ClusterActors.Manager.Links;
using ClusterActors.Manager.Registry;

namespace ClusterActors.Manager.Hosting;

/// <summary>Starts leader election and the manager, and routes their requests.</summary>
internal sealed class ManagerFeature : INodeFeature
{
    public static ClusterActors.Manager.Registry.ManagerSettings ToManager(NodeSettings settings) => new()
    {
        Node = settings.Node,
        LeaseTime = settings.Allocation.LeaseTime,
        RebalancesSlowly = settings.Allocation.RebalancesSlowly,
        ReportInterval = settings.Report.Interval,
        CshBBrainLateAfter = settings.Compat.LateAfter,
        CshBBrainMaxClientCount = settings.Compat.MaxClientCount,
        ForgetAfter = settings.Manager.ForgetAfter,
        KeepGone = settings.Manager.KeepGone,
        MaxServers = settings.Manager.MaxServers,
        CommandTimeout = settings.Manager.CommandTimeout,
    };

    public void Start(StartStage stage, NodeContext node)
    {
        if (stage == StartStage.Create)
            node.Add(new LeadershipGate(BootClock.Instance));
        else if (stage == StartStage.Files && node.Settings is { ClustersSwitch: true, PostgreSql.IsOn: false })
            CheckAccess(node.Settings);
        else if (stage == StartStage.Leadership)
            Start(node, node.Get<LeadershipGate>(), node.GetActor<GatewayActor>());
    }

    private static void CheckAccess(NodeSettings settings)
    {
        NodeFolderAccess.CheckFile(new BallotFile(settings.DataDirectory, settings.Node).FilePath);
        if (settings.RunsWorker)
            NodeFolderAccess.CheckFile(new FenceFile(settings.DataDirectory, settings.Node).FilePath);
        if (settings.RunsManager)
            NodeFolderAccess.CheckFile(new RegisterFile(settings.DataDirectory, settings.Node).FilePath);
    }

    private static void Start(NodeContext node, LeadershipGate gate, IActorRef gateway)
    {
        var settings = ToManager(node.Settings) with { IsOnDatabase = node.Find<ILeaseDatabase>() is not null };
        if (node.Settings is { ClustersSwitch: true, RunsManager: true } && !settings.IsOnDatabase)
        {
            var roster = new RosterFile(node.Settings.DataDirectory, node.Settings.Node);
            settings = settings with { RosterFile = roster, Remembered = roster.Load(node.System.Log) };
        }

        // A worker also becomes a manager when leadership is handed over to it, which it can be only after the gateway listens.
        var manager = node.Add(new ManagerOnDemand(() => node.System.StartVital(
            ManagerActor.Props(settings, node.Time, Random.Shared, gate, node.GetActor<LeadershipActor>(), gateway).WithDispatcher(SleepingDispatcher.Name),
            "manager")));
        var links = new ManagerLinks(manager, gate, node.Settings.ClustersSwitch ? StartLeadership(node, manager, gate, gateway) : null)
        {
            HasDatabase = node.Settings.ClustersSwitch && node.Find<ILeaseDatabase>() is not null,
        };
        node.Add<IManagerLinks>(links);
        node.Add(new ManagerRoutes(links, node.Get<GatewaySettings>(), gateway)).AddTo(node.Get<RequestRoutes>());
        if (node.Settings.RunsManager)
            node.Register<ManagerActor>(manager.Begin());
    }

    private static IActorRef StartLeadership(NodeContext node, ManagerOnDemand manager, LeadershipGate gate, IActorRef gateway)
    {
        var readiness = Readiness.Of(node.System);
        readiness.FleetProblem = FleetContact.NotJoined;
        var options = ToLeadership(node.Settings, manager, node.FindActor<WorkerContracts.ICommands>(), gate) with
        {
            Database = node.Find<ILeaseDatabase>(),
            Dashboard = DashboardAddress.Of(node.System),
        };
        var leadership = node.StartActor<LeadershipActor>(LeadershipActor.Props(options).WithDispatcher(SleepingDispatcher.Name), "authority");
        ManagerInstruments.RegisterManager(node.Metrics.Meter, ManagerStatistics.Of(node.System));
        ManagerInstruments.RegisterLeadership(node.Metrics.Meter, gate, readiness);
        var contact = FleetContactActor.Props(isWorker: node.Handler is not null, gate, gateway);
        node.System.ActorOf(contact.WithDispatcher(SleepingDispatcher.Name), "fleet-contact");
        return leadership;
    }

    private static LeadershipOptions ToLeadership(NodeSettings settings, ManagerOnDemand manager, IActorRef? commands, LeadershipGate gate) => new()
    {
        Node = settings.Node,
        Lease = settings.Authority.Lease,
        IsWorker = settings.RunsWorker,
        Manager = manager,
        Commands = commands,
        Gate = gate,
        Ballots = new BallotFile(settings.DataDirectory, settings.Node),
        Fences = new FenceFile(settings.DataDirectory, settings.Node),
        Registers = new RegisterFile(settings.DataDirectory, settings.Node),
        Random = Random.Shared,
    };
}
