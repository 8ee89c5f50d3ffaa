using Akka.Actor;
using ClusterActors.Gateway;

namespace ClusterActors.Actors.Tests.Harness;

internal static class NodeHealth
{
    /// <summary>Whether a part would degrade a node if its present state lasted.</summary>
    public static bool IsImpaired(this ActorSystem node, string part)
    {
        HealthWatch.Of(node).Check(node.Scheduler.MonotonicClock);
        HealthWatch.Of(node).Check(node.Scheduler.MonotonicClock + (2 * HealthWatch.Tolerance));
        return Readiness.Of(node).Impairments.ContainsKey(part);
    }
}
