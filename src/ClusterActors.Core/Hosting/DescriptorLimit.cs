using Akka.Event;
using ClusterActors.Actors.Configuration;
using ClusterActors.Transport.Listening;

namespace ClusterActors.Core.Hosting;

/// <summary>Checks at startup that the process may open a socket for each client.</summary>
internal static class DescriptorLimit
{
    // Assemblies, store files, links and the reserve of the accept loop.
    private const int OtherDescriptors = 500;

    /// <summary>Logs a warning if the limit is too low. .NET has already raised the soft limit to the hard one.</summary>
    public static void Check(NodeSettings settings, ILoggingAdapter log)
    {
        var (limit, needed) = ((long)DescriptorReserve.Allowed(), settings.Worker.MaxClientCount + OtherDescriptors);
        if (settings is { RunsWorker: true, Ports.Count: > 0 } && limit < needed)
        {
            log.Warning(
                "The process may open {Limit} file descriptors, but worker.maxClientCount = {MaxClientCount} needs about {Needed}. "
                + "Raise the hard limit (LimitNOFILE in systemd, --ulimit nofile in Docker, ulimit -n in a shell), or lower the setting",
                limit, settings.Worker.MaxClientCount, needed);
        }
    }
}
