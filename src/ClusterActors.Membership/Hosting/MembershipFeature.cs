using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using ClusterActors.Actors;
using ClusterActors.Core.Hosting;
using ClusterActors.Gateway;
using ClusterActors.Gateway.Links;
using ClusterActors.Membership.FleetActors;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Membership.Hosting;

/// <summary>Makes a node a member of the fleet's Akka.Cluster, and answers other servers' queries for that cluster.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The termination of the node's actor system disposes of it.")]
internal sealed class MembershipFeature : INodeFeature
{
    private readonly LivingCluster _cluster = new();
    private MembershipSystem? _system;

    public void Start(StartStage stage, NodeContext node)
    {
        switch (stage)
        {
            case StartStage.Prepare when node.Settings.JoinsAkkaCluster:
                var system = _system = new MembershipSystem(node.System, node.Settings, node.Setup.Membership);
                node.Startup.AkkaPort = system.Port;
                node.System.RegisterOnTermination(system.Dispose);
                node.Live.Changed += (_, next) => system.UseSecrets(next.Security);
                break;
            case StartStage.Prepare when FleetActorsOf(node) is not null:
                throw new StartupException(
                    "AddFleetActors needs the fleet's Akka.Cluster. Set clustersSwitch = 1 and akkaMember = on. "
                        + "If host or clustersHost is a network address, also set security.secretFile.");
            case StartStage.Services:
                RouteQueries(node.Get<RequestRoutes>(), _cluster, node.GetActor<GatewayActor>());
                if (_system is not null)
                    node.Add(new FleetMembership(node, _system, FleetActorsOf(node)?.Workload));
                break;
            case StartStage.Join:
                node.Find<FleetMembership>()?.Join(_cluster);
                break;
        }
    }

    /// <summary>Lets every accepted link answer queries for the live cluster.</summary>
    public static void RouteQueries(RequestRoutes routes, LivingCluster cluster, IActorRef gateway) => routes.AddHandler(
        (connection, port) => new ClusterQueryHandler(
            cluster, gateway, new LinkId(connection.Id.Value), reply => connection.Output.WriteMessage(reply), port.Time));

    private static FleetActorHost? FleetActorsOf(NodeContext node)
    {
        using var scope = node.Scopes?.CreateScope();
        return scope?.ServiceProvider.GetService<FleetActorHost>();
    }
}
