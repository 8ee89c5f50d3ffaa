using Akka.Configuration;
using ClusterActors.Core.Configuration;

namespace ClusterActors.Membership.Tests;

internal static class MemberConfig
{
    /// <summary>The configuration of a member whose application has no Akka settings.</summary>
    public static Config Of(NodeSettings settings) => AkkaClusterConfig.IdentityOf(settings).WithFallback(AkkaClusterConfig.Defaults());
}
