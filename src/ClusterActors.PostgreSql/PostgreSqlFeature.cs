using Akka.Hosting;
using ClusterActors.Actors;
using ClusterActors.Actors.Hosting;
using ClusterActors.Core.Hosting;
using ClusterActors.PostgreSql.Admission;
using ClusterActors.PostgreSql.Store;
using ClusterActors.Rooms.PostgreSql;

namespace ClusterActors.PostgreSql;

/// <summary>Gives a node its <see cref="FleetDatabase"/>, if <c>postgreSql.connectionString</c> is set.</summary>
/// <param name="connect">Creates the database. Without one, the node uses that setting.</param>
internal sealed class PostgreSqlFeature(Func<DatabaseHosts?>? connect) : IDatabaseFeature
{
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(10);

    public void Start(StartStage stage, NodeContext node)
    {
        if (stage != StartStage.Create || !node.Settings.PostgreSql.IsOn)
            return;
        var admission = node.Settings.ClustersSwitch ? new FleetAdmission(node.Live) : null;
        node.System.RegisterOnTermination(node.Add(new FleetDatabase(node.Settings.PostgreSql, connect?.Invoke()) { Admission = admission }).Dispose);
    }

    /// <remarks>After any other failure the node starts. It tries again, and reports the reason while it is not ready.</remarks>
    public async Task CheckAsync(NodeContext node)
    {
        if (node.Find<FleetDatabase>() is not { Admission: not null } database)
            return;
        using var timeout = new CancellationTokenSource(CheckTimeout);
        var opened = database.OpenAsync(timeout.Token);
        await opened.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (opened.Exception?.InnerException is StartupException)
            await opened.ConfigureAwait(false);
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
