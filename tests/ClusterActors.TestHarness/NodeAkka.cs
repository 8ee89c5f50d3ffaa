using Akka.Configuration;
using ClusterActors.Core.Configuration;

namespace ClusterActors.TestHarness;

internal static class NodeAkka
{
    /// <summary>The Akka settings of a node. They name Core's types through the assembly ClusterActors.Actors, which the tests of a duty lack.</summary>
    public static Config Defaults => ConfigurationFactory.ParseString(
        AkkaReference.Read().Root.ToString().Replace(", ClusterActors.Actors", ", ClusterActors.Core", StringComparison.Ordinal));
}
