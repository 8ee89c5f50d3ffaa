using Akka.Hosting;
using ClusterActors.Actors.Hosting;

namespace ClusterActors.PostgreSql;

/// <summary>Gives a node its <see cref="FleetDatabase"/>, if <c>postgreSql.connectionString</c> is set.</summary>
internal sealed class PostgreSqlFeature : IDatabaseFeature
{
    public void Start(StartStage stage, NodeContext node)
    {
        if (stage == StartStage.Create && node.Settings.PostgreSql.IsOn)
            node.System.RegisterOnTermination(node.Add(new FleetDatabase(node.Settings.PostgreSql)).Dispose);
    }
}

/// <summary>Lists the features of this package.</summary>
internal static class PostgreSqlFeatures
{
    /// <summary>Lets a node run on PostgreSQL. The features do nothing unless <c>postgreSql.connectionString</c> is set.</summary>
    public static AkkaConfigurationBuilder AddPostgreSqlFeatures(this AkkaConfigurationBuilder akka) => akka
        .AddNodeFeature(new PostgreSqlFeature())
        .AddNodeFeature(new LeaseFeature())
        .AddNodeFeature(new DatabaseStoreFeature());
}
