using Akka.Event;
using ClusterActors.Core.Configuration;
using ClusterActors.Transport.Listening;

namespace ClusterActors.Core.Hosting;

/// <summary>Keeps clients from taking the file descriptors that the node needs. The node's start has raised the soft limit to the hard one.</summary>
internal static class DescriptorLimit
{
    // Assemblies, store files, links and the reserve of the accept loop.
    private const int OtherDescriptors = 500;

    // Clients get this share of a very low limit. The accept loop still keeps its reserve.
    private const int MinShareDivisor = 8;

    /// <summary>Returns the number of connection slots: <c>worker.maxClientCount</c>, or as many as the limit allows.</summary>
    public static int ClientSlots(NodeSettings settings)
    {
        // The clients of an application's own server may share a connection, as with HTTP/2.
        if (settings.Ports.Count == 0)
            return settings.Worker.MaxClientCount;
        long limit = DescriptorReserve.Allowed();
        return (int)Math.Min(settings.Worker.MaxClientCount, Math.Max(limit - OtherDescriptors, limit / MinShareDivisor));
    }

    /// <summary>Logs a warning if the limit is too low.</summary>
    public static void Check(NodeSettings settings, ILoggingAdapter log)
    {
        var (limit, needed) = ((long)DescriptorReserve.Allowed(), settings.Worker.MaxClientCount + OtherDescriptors);
        if (settings is { RunsWorker: true, Ports.Count: > 0 } && limit < needed)
        {
            log.Warning(
                "The process may open {Limit} file descriptors, but worker.maxClientCount = {MaxClientCount} needs about {Needed}. "
                + "This worker accepts only {Slots} clients. "
                + "Raise the hard limit (LimitNOFILE in systemd, --ulimit nofile in Docker, ulimit -n in a shell), or lower the setting",
                limit, settings.Worker.MaxClientCount, needed, ClientSlots(settings));
        }
    }
}
