using Akka.Hosting;
using ClusterActors.Actors.Hosting;
using ClusterActors.Core.Hosting;
using ClusterActors.PostgreSql.Store;
using ClusterActors.Rooms.PostgreSql;

namespace ClusterActors.PostgreSql;

/// <summary>Gives a node its <see cref="FleetDatabase"/>, if <c>postgreSql.connectionString</c> is set.</summary>
/// <param name="connect">Creates the database. Without one, the node uses that setting.</param>
internal sealed class PostgreSqlFeature(Func<DatabaseHosts?>? connect) : IDatabaseFeature
{
    public void Start(StartStage stage, NodeContext node)
    {
        if (stage == StartStage.Create && node.Settings.PostgreSql.IsOn)
            node.System.RegisterOnTermination(node.Add(new FleetDatabase(node.Settings.PostgreSql, connect?.Invoke())).Dispose);
    }
}

/// <summary>Lists the features of this package.</summary>
internal static class PostgreSqlFeatures
{
    /// <summary>Lets a node run on PostgreSQL. The features do nothing unless <c>postgreSql.connectionString</c> is set.</summary>
    public static AkkaConfigurationBuilder AddPostgreSqlFeatures(this AkkaConfigurationBuilder akka, Func<DatabaseHosts?>? connect = null) => akka
        .AddNodeFeature(new PostgreSqlFeature(connect))
        .AddNodeFeature(new LeaseFeature())
        .AddNodeFeature(new DatabaseStoreFeature());
}
