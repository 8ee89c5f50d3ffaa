using ClusterActors.Actors.Hosting;
using ClusterActors.Actors.Leadership.Database;

namespace ClusterActors.PostgreSql;

/// <summary>Lets a node find its fleet and elect the leader through its <see cref="FleetDatabase"/>.</summary>
internal sealed class LeaseFeature : INodeFeature
{
    public void Start(StartStage stage, NodeContext node)
    {
        if (stage == StartStage.Create && node.Find<FleetDatabase>() is { } database)
            node.Add<ILeaseDatabase>(new PostgreSqlLeaseDatabase(database));
    }
}
