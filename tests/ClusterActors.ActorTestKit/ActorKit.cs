using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.TestKit.Xunit2;

namespace ClusterActors.ActorTestKit;

/// <summary>Akka's TestKit, whose waits last as long as all others in the tests. Its own default of 3 s is too short for a busy machine.</summary>
public abstract class ActorKit : TestKit
{
    protected ActorKit(Config? settings = null, string? systemName = null)
        : base(Timeouts.WithFallback(settings ?? Config.Empty), systemName)
    {
    }

    /// <param name="setup">It must include <see cref="Timeouts"/>.</param>
    /// <param name="systemName">The name of the actor system.</param>
    protected ActorKit(ActorSystemSetup setup, string systemName)
        : base(setup, systemName)
    {
    }

    // Event filters use the first setting too, and ignore filter-leeway. After the second, Akka starts without their logger.
    protected static Config Timeouts => $"""
        akka.test.single-expect-default = {(int)Eventually.Limit.TotalSeconds}s
        akka.logger-startup-timeout = {(int)Eventually.Limit.TotalSeconds}s
        """;
}
