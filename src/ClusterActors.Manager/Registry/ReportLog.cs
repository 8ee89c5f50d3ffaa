using Akka.Event;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Registry;

/// <summary>Logs the figures of a report, on the worker that sends it and on the managers that receive it.</summary>
internal static class ReportLog
{
    private const string Figures = ": CPU {Cpu} % of {Cores} cores, memory {MemoryUsed} of {MemoryTotal} MiB, {Threads} worker threads, "
        + "{Clients} of {MaxClients} clients, {EventLoops} event loops, {AcceptLoops} accept loops, ports {Ports}";

    public static void Sent(ILoggingAdapter log, ServerReport report) => Write(log, "{Node} reports" + Figures, report.Node, report);

    public static void Received(ILoggingAdapter log, string sender, ServerReport report) => Write(log, "Report from {Node}" + Figures, sender, report);

    private static void Write(ILoggingAdapter log, string line, string? node, ServerReport report)
    {
        if (!log.IsDebugEnabled)
            return;

        // A CshBBrain server sends only some of the figures.
        object?[] values =
        [
            node, report.CpuUsage is { } cpu ? Math.Round(cpu, 1) : null, report.CoreCount, report.MemoryUsed >> 20, report.MemoryTotal >> 20,
            report.WorkerCount, report.ClientCount, report.MaxClientCount, report.ReaderWriterCount, report.AcceptorCount,
            string.Join(',', report.Ports.DefaultIfEmpty(report.Port)),
        ];
        log.Debug(line, values.Select(value => value ?? "?").ToArray());
    }
}
