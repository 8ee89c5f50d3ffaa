using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Client;

/// <summary>
/// Builds a data view from the workers' reports, for the dashboard of a standalone server. It has no partitions, and lacks the
/// stores of workers that the manager has forgotten.
/// </summary>
internal static class ReportedData
{
    public static DataView Of(ViewReply view) => new(view.Manager)
    {
        IsSettled = true,
        LocalStores = [.. FleetData.Of(view).Select(StoreOf)],
        Workers =
        [
            .. view.Nodes.OrderBy(server => server.Node, StringComparer.Ordinal).Select(server => new DataWorkerView(server.Node)
            {
                Address = server.ClustersPort > 0 ? new ServerAddress(server.Ip, server.ClustersPort).ToString() : null,
                IsLive = server.State is not (ServerState.Unreachable or ServerState.Gone),
                FreeBytes = server.Report.FreeBytes,
            }),
        ],
    };

    private static StoreView StoreOf(OriginView origin) => new(origin.Origin, origin.State == OriginState.Elsewhere ? OriginState.Unknown : origin.State)
    {
        Primary = origin.Owner,
        Acks = origin.Acks,
        Wanted = origin.Wanted,
        Sequence = origin.Sequence,
        Replicas = origin.Copies,
        Problem = origin.Why,
    };
}
