using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Akka.Remote;
using ClusterActors.Actors;

namespace ClusterActors.Membership;

/// <summary>Checks the user's settings of Akka's failure detectors. Akka reads them only when it meets a peer, and then detects no failure.</summary>
internal static class FailureDetectors
{
    private static readonly string[] Sections =
        ["akka.cluster.failure-detector", "akka.remote.watch-failure-detector", "akka.remote.transport-failure-detector"];

    /// <summary>Creates one detector for each section that the user has changed.</summary>
    /// <exception cref="StartupException">Akka refuses a value.</exception>
    public static void Check(Config written, ActorSystem system)
    {
        foreach (var path in Sections.Where(written.HasPath))
        {
            try
            {
                var section = written
                    .WithFallback(ConfigurationFactory.FromResource<ClusterSettings>("Akka.Cluster.Configuration.Cluster.conf"))
                    .WithFallback(ConfigurationFactory.FromResource<RemoteSettings>("Akka.Remote.Configuration.Remote.conf"))
                    .GetConfig(path);
                FailureDetectorLoader.Load(section.GetString("implementation-class"), section, system);
            }
            catch (Exception failure)
            {
                throw new StartupException($"{path} has an invalid value: {failure.GetBaseException().Message} Write durations in Akka's form, such as 10s.");
            }
        }
    }
}
