using ClusterActors.Core.Hosting;
using ClusterActors.FleetStore.Routing;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Web.Api;

/// <summary>Describes the partitions of a standalone server, which has no leader to report them to.</summary>
internal static class StandalonePartitions
{
    /// <summary>Adds the server's partitions or its database to a view.</summary>
    public static DataView AddTo(DataView view, NodeContext node) => node.Find<IDatabaseStore>() is { } database
        ? view with { Schema = node.Settings.PostgreSql.Schema, DatabaseProblem = database.Problem }
        : view with { Partitions = Of(node) };

    /// <summary>Returns all partitions, or none until the fleet store is first used.</summary>
    private static IReadOnlyList<StoreView> Of(NodeContext node)
    {
        var partitions = node.Get<StoreRouter>().Partitions;
        var (statuses, refusal) = (partitions.Statuses.Current.ToDictionary(status => status.Origin), Readiness.Of(node.System).StoreProblem);

        // A store that cannot be opened has no table.
        var count = partitions.Table.Store?.Partitions ?? (refusal is null ? 0 : node.Settings.FleetStore.Partitions);
        return
        [
            .. Enumerable.Range(0, count).Select(FleetPartitions.NameOf).Select(name => statuses.GetValueOrDefault(name) is { } status
                ? new StoreView(name, status.State) { Primary = node.Settings.Node, Acks = status.Acks, Sequence = status.Sequence, Problem = status.Why }
                : new StoreView(name, OriginState.Waiting) { Primary = node.Settings.Node, Problem = refusal ?? "it is not open" }),
        ];
    }
}
