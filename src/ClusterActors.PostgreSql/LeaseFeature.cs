using ClusterActors.Core.Hosting;
using ClusterActors.FleetStore.Routing;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Database;

namespace ClusterActors.PostgreSql;

/// <summary>Lets a node find its fleet and elect the leader through its <see cref="FleetDatabase"/>.</summary>
internal sealed class LeaseFeature : INodeFeature
{
    public void Start(StartStage stage, NodeContext node)
    {
        if (stage != StartStage.Create || node.Find<FleetDatabase>() is not { } database)
            return;
        node.Add<ILeaseDatabase>(new PostgreSqlLeaseDatabase(database, node.Settings.PostgreSql.Schema, () => node.Find<IDatabaseStore>()?.Problem));
        database.Data.ObjectTo = server => node.Find<LeadershipGate>() is { Newest: { State: { Database: { } known } state } newest } gate
            ? known.Standing.ObjectionTo(server, newest.Servers.Values, state.Settings.Lease, gate.Now)
            : null;
    }
}
