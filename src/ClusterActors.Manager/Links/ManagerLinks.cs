using Akka.Actor;
using ClusterActors.Core.Configuration;
using ClusterActors.Gateway;
using ClusterActors.Gateway.Links;
using ClusterActors.Manager.Leadership;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Manager.Links;

/// <summary>Connects the gateway's links to this node's manager and its leadership actor.</summary>
/// <param name="Manager">This node's manager, if it is or becomes one.</param>
/// <param name="Gate">Decides whether this node may act as leader.</param>
/// <param name="Authority">The leadership actor; null for a standalone server.</param>
internal sealed record ManagerLinks(ManagerOnDemand Manager, LeadershipGate Gate, IActorRef? Authority) : IManagerLinks
{
    private readonly ReportOutboxes _reports = new();

    /// <summary>Whether the leader is elected through a database.</summary>
    public bool HasDatabase { get; init; }

    public string? Leader => Gate.Leader?.Node;

    public bool IsLeader => Gate.Epoch is not null && Manager.Current is not null;

    public void Opened(VoterNames names, IActorRef gateway) => Authority?.Tell(new LeadershipCommands.Open(names.Own, names.Voters, names.Rank), gateway);

    public Props Accept(Connection connection, RequestContext context) => ManagerLinkActor.Props(connection, context, this);

    public Props Dial(HostAndPort address, bool reports, GatewayOptions options) => ManagerDialActor.Props(address, reports, options, Authority);

    public Props LinkToSelf(HostAndPort address, string name, GatewayOptions options) => SelfLinkActor.Props(address, name, options, this);

    /// <summary>Returns the batch of reports of a lane.</summary>
    public ReportOutbox ReportsOf(int lane) => _reports.Of(lane);
}
