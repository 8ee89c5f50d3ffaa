using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Client;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Cluster.Tools.Singleton;
using Akka.Configuration;
using Akka.DistributedData;
using Akka.Remote;

namespace ClusterActors.Membership.Configuration;

/// <summary>Akka.NET's own defaults. They are parsed on first use, which a node without Akka settings never has.</summary>
internal static class AkkaDefaults
{
    /// <summary>Those of Akka.NET and of all its cluster modules.</summary>
    public static Config All => field ??= ConfigurationFactory.FromResource<ClusterSettings>("Akka.Cluster.Configuration.Cluster.conf")
        .WithFallback(ConfigurationFactory.FromResource<RemoteSettings>("Akka.Remote.Configuration.Remote.conf"))
        .WithFallback(OfTools)
        .WithFallback(ConfigurationFactory.Default());

    /// <summary>Those that the methods of Akka.Hosting append to the user's settings.</summary>
    public static Config OfTools => field ??= ClusterSharding.DefaultConfig()
        .WithFallback(ClusterSingleton.DefaultConfig())
        .WithFallback(DistributedPubSub.DefaultConfig())
        .WithFallback(ClusterClientReceptionist.DefaultConfig())
        .WithFallback(DistributedData.DefaultConfig());
}
