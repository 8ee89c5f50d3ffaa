using System.Globalization;
using System.Net.Sockets;
using ClusterActors.Core.Logs;
using ClusterActors.Protocol;
using Microsoft.Extensions.Hosting.Systemd;

namespace ClusterActors.Node.Run;

/// <summary>Reports the node's state to systemd (<c>Type=notify</c>). Does nothing unless <c>NOTIFY_SOCKET</c> is set.</summary>
internal static class Systemd
{
    private static readonly SystemdNotifier Notifier = new();

    /// <summary>
    /// Reports why the node is not ready yet, and ends <c>systemctl start</c>. The node may wait for other machines for any length
    /// of time, and the boot of this one must not.
    /// </summary>
    public static void Waiting(string reason) => Notify($"READY=1\n{Status($"Not ready yet: {reason}")}");

    /// <summary>Ends <c>systemctl start</c>.</summary>
    public static void Ready(string node) => Notify($"READY=1\n{Status($"Node {node} is running")}");

    /// <summary>Reports that the process is restarting its node.</summary>
    public static void Restarting(string reason) => Notify(Status(reason));

    /// <summary>Reports the start of a shutdown that takes at most <paramref name="limit"/>.</summary>
    public static void Stopping(TimeSpan limit) => Notify($"STOPPING=1\n{Status("Shutting down")}\n{Extend(limit)}");

    // A line break would start another assignment.
    private static string Status(string text) => $"STATUS={Wording.WithoutControls(text)}";

    private static string Extend(TimeSpan time) => string.Create(CultureInfo.InvariantCulture, $"EXTEND_TIMEOUT_USEC={(long)time.TotalMicroseconds}");

    private static void Notify(string state)
    {
        try
        {
            Notifier.Notify(new ServiceState(state));
        }
        catch (Exception failure) when (failure is SocketException or ArgumentException)
        {
            ConsoleLogger.WriteError($"Cannot notify systemd at NOTIFY_SOCKET: {ConsoleLogger.Lines(failure.Message)}");
        }
    }
}
