using Akka.DependencyInjection;
using Akka.Hosting;
using ClusterActors.Actors.Hosting;
using ClusterActors.Rooms.PostgreSql;

namespace ClusterActors.PostgreSql;

/// <summary>Gives a node its <see cref="FleetDatabase"/>, if <c>postgreSql.connectionString</c> is set.</summary>
/// <param name="connect">Creates the database from the host's services; null to use that setting.</param>
internal sealed class PostgreSqlFeature(Func<IServiceProvider, DatabaseHosts>? connect) : IDatabaseFeature
{
    public void Start(StartStage stage, NodeContext node)
    {
        if (stage != StartStage.Create || !node.Settings.PostgreSql.IsOn)
            return;
        var hosts = connect?.Invoke(DependencyResolver.For(node.System).Resolver.GetService<IServiceProvider>());
        node.System.RegisterOnTermination(node.Add(new FleetDatabase(node.Settings.PostgreSql, hosts)).Dispose);
    }
}

/// <summary>Lists the features of this package.</summary>
internal static class PostgreSqlFeatures
{
    /// <summary>Lets a node run on PostgreSQL. The features do nothing unless <c>postgreSql.connectionString</c> is set.</summary>
    public static AkkaConfigurationBuilder AddPostgreSqlFeatures(this AkkaConfigurationBuilder akka, Func<IServiceProvider, DatabaseHosts>? connect = null) => akka
        .AddNodeFeature(new PostgreSqlFeature(connect))
        .AddNodeFeature(new LeaseFeature())
        .AddNodeFeature(new DatabaseStoreFeature());
}
