using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Client;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Cluster.Tools.Singleton;
using Akka.Configuration;
using Akka.DistributedData;
using Akka.Remote;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Configuration.Hocon;

namespace ClusterActors.Membership.Configuration;

/// <summary>Akka.NET's own defaults. They are parsed on first use, which a node without Akka settings never has.</summary>
internal static class AkkaDefaults
{
    /// <summary>Those of Akka.NET and of all its cluster modules.</summary>
    public static Config All => field ??= Merge(Modules);

    /// <summary>Those that the methods of Akka.Hosting append to the user's settings.</summary>
    public static Config OfTools => field ??= Merge(Tools);

    private static Config[] Tools => field ??=
    [
        ClusterSharding.DefaultConfig(), ClusterSingleton.DefaultConfig(), DistributedPubSub.DefaultConfig(),
        ClusterClientReceptionist.DefaultConfig(), DistributedData.DefaultConfig(),
    ];

    private static Config[] Modules => field ??=
    [
        ConfigurationFactory.FromResource<ClusterSettings>("Akka.Cluster.Configuration.Cluster.conf"),
        ConfigurationFactory.FromResource<RemoteSettings>("Akka.Remote.Configuration.Remote.conf"),
        .. Tools,
        ConfigurationFactory.Default(),
    ];

    /// <summary>Whether a layer has a value only because it contains all defaults of that value's module.</summary>
    public static bool AreIn(Config layer, HoconLeaf value)
    {
        return Modules.Any(module => Has(module, value) && AkkaConfigConversion.Leaves(module, value.Value.Origin).All(leaf => Has(layer, leaf)));

        static bool Has(Config config, HoconLeaf leaf) => AkkaConfigConversion.LeafAt(config, leaf.Path, leaf.Value.Origin) is not null;
    }

    private static Config Merge(Config[] layers) => layers.Aggregate((above, below) => above.WithFallback(below));
}
