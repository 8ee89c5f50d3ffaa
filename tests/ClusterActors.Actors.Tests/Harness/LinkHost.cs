using System.Net;
using Akka.Actor;
using Akka.Configuration;
using ClusterActors.ActorTestKit;
using ClusterActors.Gateway;
using ClusterActors.Gateway.Links;
using ClusterActors.Manager;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Links;
using ClusterActors.Manager.Tests.Harness;
using ClusterActors.Membership;
using ClusterActors.Membership.Hosting;
using ClusterActors.Protocol.Backup;
using ClusterActors.Replication.Hosting;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Loops;
using ClusterActors.Transport.Polling;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Actors.Tests.Harness;

/// <summary>A gateway with its loops and a cluster port, and a manager that the test plays.</summary>
internal sealed class LinkHost : IAsyncDisposable
{
    private LinkHost(ActorSystem system, FakeTimeProvider time, LoopGroup loops)
    {
        System = system;
        Manager = new ScriptedActor(system, "manager");
        Authority = new ScriptedActor(system, "authority");
        Backup = new ScriptedActor(system, "backup");
        Time = time;
        Loops = loops;
    }

    public ActorSystem System { get; }

    public ScriptedActor Manager { get; }

    /// <summary>Is told nothing unless the host was started with it.</summary>
    public ScriptedActor Authority { get; }

    /// <summary>Keeps the copies; is offered nothing unless the host was started with it.</summary>
    public ScriptedActor Backup { get; }

    /// <summary>Stands still unless it is advanced.</summary>
    public FakeTimeProvider Time { get; }

    public LoopGroup Loops { get; }

    public LeadershipGate Gate { get; } = Gates.Open();

    public IActorRef Io { get; private set; } = ActorRefs.Nobody;

    public IActorRef Gateway { get; private set; } = ActorRefs.Nobody;

    public int Port { get; private set; }

    public static GatewaySettings Settings => new()
    {
        Node = "node-1",
        Host = "127.0.0.1",
        ClusterEndpoint = new IPEndPoint(IPAddress.Loopback, 0),
    };

    public static async Task<LinkHost> StartAsync(GatewaySettings? settings = null, bool withAuthority = false, bool withBackup = false)
    {
        var system = ActorSystem.Create("links", ConfigurationFactory.ParseString(
            "akka { loglevel = OFF, stdout-loglevel = OFF, log-dead-letters = off }"));
        var time = new FakeTimeProvider();
        var loops = new LoopGroup(new ConnectionSettings());
        var host = new LinkHost(system, time, loops);
        var io = system.ActorOf(IoActor.Props(loops, 1, PollEngine.Auto, time), "io");
        host.Io = io;
        var startup = new Startup(clusterPort: true, businessPorts: 0);
        var manager = new ManagerOnDemand(() => host.Manager.Ref);
        manager.Begin();
        var routes = new RequestRoutes();
        var options = new GatewayOptions(settings ?? Settings, io, loops, new ConnectionLimit(100), new ConnectionLimit(100), routes, startup, time, Random.Shared);
        host.Gateway = system.ActorOf(GatewayActor.Props(options), "gateway");
        var links = new ManagerLinks(manager, host.Gate, withAuthority ? host.Authority.Ref : null);
        new ManagerRoutes(links, options.Settings, host.Gateway).AddTo(routes);
        MembershipFeature.RouteQueries(routes, new LivingCluster(), host.Gateway);
        if (withBackup)
        {
            routes.Add<BackupStreamRequest>((stream, source) => StoreWiring.StreamTo(host.Backup.Ref, stream, source));
            system.EventStream.Subscribe(host.Backup.Ref, typeof(PeerLinkEvents.ServeAlone));
        }

        host.Gateway.Tell(new GatewayCommands.Listen(links));
        host.Port = (await startup.Ready.WaitAsync(Eventually.Limit)).ClusterPort!.Value;
        return host;
    }

    public async ValueTask DisposeAsync() => await System.Terminate().WaitAsync(Eventually.Limit);
}
