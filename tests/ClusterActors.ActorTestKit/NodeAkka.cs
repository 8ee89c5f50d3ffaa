using Akka.Configuration;
using ClusterActors.Core.Configuration;

namespace ClusterActors.ActorTestKit;

internal static class NodeAkka
{
    /// <summary>The Akka settings of a node, without the assembly ClusterActors.Actors, which the tests of a duty lack.</summary>
    public static Config Defaults => ConfigurationFactory.ParseString(AkkaReference.Read().Root.ToString()
        .Replace("Actors.Hosting.GuardianSupervision, ClusterActors.Actors", "Actors.DutySupervision, ClusterActors.Core", StringComparison.Ordinal));
}
