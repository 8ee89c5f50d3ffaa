using Akka.Actor;
using ClusterActors.Actors;

namespace ClusterActors.Membership.Tests;

public static class FailureDetectorSpecs
{
    [Theory]
    [InlineData("akka.cluster.failure-detector")]
    [InlineData("akka.remote.watch-failure-detector")]
    [InlineData("akka.remote.transport-failure-detector")]
    public static void A_duration_that_Akka_cannot_read_is_refused_before_there_is_a_peer(string section)
    {
        using var system = ActorSystem.Create("node");
        FailureDetectors.Check($"{section}.acceptable-heartbeat-pause = 10s", system);

        var failure = Assert.Throws<StartupException>(() => FailureDetectors.Check($"{section}.acceptable-heartbeat-pause = \"00:00:10\"", system));

        Assert.StartsWith(section, failure.Message, StringComparison.Ordinal);
        Assert.Contains("00:00:10", failure.Message, StringComparison.Ordinal);
    }
}
