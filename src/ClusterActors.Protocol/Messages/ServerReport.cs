namespace ClusterActors.Protocol.Messages;

/// <summary>The status that a worker sends to every manager once per report interval: action 1 (PROTOCOL.md section 4).</summary>
/// <remarks>
/// Every server sends the parameters in the first row of the table in section 4. CshBBrain servers omit the others, which are
/// then <see langword="null"/> (section 5).
/// </remarks>
internal sealed record ServerReport
{
    /// <summary>Processor cores the server may use. Parameter <c>coreCount</c>.</summary>
    public int CoreCount { get; init; }

    /// <summary>Running event loops. Parameter <c>readerWriterCount</c>.</summary>
    public int ReaderWriterCount { get; init; }

    /// <summary>Running worker threads. Parameter <c>workerCount</c>.</summary>
    public int WorkerCount { get; init; }

    /// <summary>Open client connections. Parameter <c>clientCount</c>.</summary>
    public int ClientCount { get; init; }

    /// <summary>Links to other servers now open. Parameter <c>clustersCount</c>.</summary>
    public int ClustersCount { get; init; }

    /// <summary>Requests served for this server itself; always 0 from Java servers. Parameter <c>localCount</c>.</summary>
    public int LocalCount { get; init; }

    /// <summary>First client port, 0 when none is open. Parameter <c>port</c>.</summary>
    public int Port { get; init; }

    /// <summary>Node id, stable across restarts. Parameter <c>node</c>.</summary>
    public string? Node { get; init; }

    /// <summary>
    /// Random id of this run of the server. It distinguishes two servers that share a <see cref="Node"/> from one server
    /// with two links. Parameter <c>run</c> (extension).
    /// </summary>
    public string? Run { get; init; }

    /// <summary>Protocol version the server speaks. Parameter <c>version</c>.</summary>
    public string? Version { get; init; }

    /// <summary>Newest leadership epoch that the server has seen. Parameter <c>epoch</c>.</summary>
    public long? Epoch { get; init; }

    /// <summary>1 worker, 2 manager, 3 both. Parameter <c>role</c>.</summary>
    public int? Role { get; init; }

    /// <summary>CPU of the whole machine, percent, 0-100. Parameter <c>cpuUsage</c>.</summary>
    public double? CpuUsage { get; init; }

    /// <summary>CPU of this process in percent of the whole machine, 0-100. Parameter <c>processCpuUsage</c>.</summary>
    public double? ProcessCpuUsage { get; init; }

    /// <summary>Memory of the machine, or the container's limit, in bytes. Parameter <c>memoryTotal</c>.</summary>
    public long? MemoryTotal { get; init; }

    /// <summary>Memory in use of <see cref="MemoryTotal"/>, in bytes. Parameter <c>memoryUsed</c>.</summary>
    public long? MemoryUsed { get; init; }

    /// <summary>Resident memory of the process, in bytes. Parameter <c>processMemory</c>.</summary>
    public long? ProcessMemory { get; init; }

    /// <summary>Maximum number of client connections. Parameter <c>maxClientCount</c>.</summary>
    public int? MaxClientCount { get; init; }

    /// <summary>
    /// Total clients that have connected since the start, with or without a lease. Growth shows that clients can reach the
    /// server. Parameter <c>clientTotal</c> (extension).
    /// </summary>
    public long? ClientTotal { get; init; }

    /// <summary>Total client messages since the start, for computing a rate. Parameter <c>messageTotal</c> (extension).</summary>
    public long? MessageTotal { get; init; }

    /// <summary>Accept loops now running. Parameter <c>acceptorCount</c>.</summary>
    public int? AcceptorCount { get; init; }

    /// <summary>Open client ports. Parameter <c>ports</c>, comma-separated.</summary>
    public IReadOnlyList<int> Ports { get; init; } = [];

    /// <summary>
    /// The public URL of each of <see cref="Ports"/>, in the same order. Empty if clients use the address and port. Parameter
    /// <c>urls</c> (extension), comma-separated.
    /// </summary>
    public IReadOnlyList<string> Urls { get; init; } = [];

    /// <summary>Client messages that wait for a worker thread. Parameter <c>queueLength</c>.</summary>
    public int? QueueLength { get; init; }

    /// <summary>Whether the worker is being drained. Parameter <c>draining</c>, 0 or 1.</summary>
    public bool Draining { get; init; }

    /// <summary>
    /// Whether the worker is being decommissioned; <see langword="null"/> if it does not report that.
    /// Parameter <c>decommissioned</c> (extension), 0 or 1.
    /// </summary>
    public bool? Decommissioned { get; init; }

    /// <summary>
    /// Clients that a rebalance may move; <see langword="null"/> if the worker does not know action 91. Parameter <c>movable</c>
    /// (extension).
    /// </summary>
    public int? Movable { get; init; }

    /// <summary>Clients that a move in progress has yet to close. Parameter <c>moving</c> (extension).</summary>
    public int? Moving { get; init; }

    /// <summary>
    /// Whether <see cref="Draining"/> is set only because the worker is starting, is stopping or cannot write.
    /// Parameter <c>notReady</c> (extension), 1 or absent.
    /// </summary>
    public bool NotReady { get; init; }

    /// <summary>
    /// Whether the worker is <see cref="NotReady"/> but can serve the clients that no other worker can take. Parameter
    /// <c>lastResort</c> (extension), 1 or absent.
    /// </summary>
    public bool LastResort { get; init; }

    /// <summary>Whether the worker is <see cref="NotReady"/> only because it is still starting. Parameter <c>starting</c> (extension), 1 or absent.</summary>
    public bool Starting { get; init; }

    /// <summary>Whether a load balancer sends it clients, through the port of its application. <c>hosted</c> (extension), 1 or absent.</summary>
    public bool Hosted { get; init; }

    /// <summary>The version of the program, such as <c>0.16.0</c>. Parameter <c>release</c> (extension).</summary>
    public string? Release { get; init; }

    /// <summary>The version of the handler's assembly, unless the handler is built in. Parameter <c>handlerVersion</c> (extension).</summary>
    public string? HandlerVersion { get; init; }

    /// <summary>Milliseconds since the process started. Parameter <c>uptime</c> (extension).</summary>
    public long? Uptime { get; init; }

    /// <summary>Total exceptions of the handler since the start. Parameter <c>failureTotal</c> (extension).</summary>
    public long? FailureTotal { get; init; }

    /// <summary>Total handler calls that were timed, a sample of all. Parameter <c>handlerSamples</c> (extension).</summary>
    public long? HandlerSamples { get; init; }

    /// <summary>Total microseconds of those calls. Parameter <c>handlerTime</c> (extension).</summary>
    public long? HandlerTime { get; init; }

    /// <summary>Free bytes on the disk of the worker's local stores. Parameter <c>freeBytes</c> (extension).</summary>
    public long? FreeBytes { get; init; }

    /// <summary>The parts of the worker that cannot do their jobs, such as <c>memory, saves</c>. Parameter <c>impaired</c> (extension).</summary>
    public string? Impaired { get; init; }

    /// <summary>The URL of the server's dashboard, if other machines of the fleet can reach it. Parameter <c>dashboard</c> (extension).</summary>
    public string? Dashboard { get; init; }

    /// <summary>Lease tokens that clients presented since the last report. Parameter <c>leases</c>, comma-separated.</summary>
    public IReadOnlyList<string> Leases { get; init; } = [];

    /// <summary>
    /// The worker's own store and the stores for which it is the primary. Parameter <c>origins</c> (extension), a JSON array
    /// of at most
    /// <see cref="OriginView.MaxOrigins"/>. If there are more, those in the worst state are written.
    /// </summary>
    public IReadOnlyList<OriginView> Origins { get; init; } = [];

    /// <summary>
    /// Events since the last report, mainly commands, without time and node. Parameter <c>events</c> (extension), a JSON
    /// array of at
    /// most <see cref="FleetEvent.MaxReported"/>. If there are more, the newest are written.
    /// </summary>
    public IReadOnlyList<FleetEvent> Events { get; init; } = [];
}

/// <summary>A worker reports to a manager: action 1 (PROTOCOL.md section 4).</summary>
/// <param name="Report">The report.</param>
internal sealed record ReportMessage(ServerReport Report) : Message;

/// <summary>Writes the parameters of a report in wire order, and omits absent ones (PROTOCOL.md section 4).</summary>
internal static class ReportFields
{
    /// <summary>Writes the parameters that every server knows, in CshBBrain's order.</summary>
    public static void WriteFirstRow<TSink>(ServerReport report, ref TSink sink)
        where TSink : IReportSink, allows ref struct
    {
        sink.Number("coreCount"u8, report.CoreCount);
        sink.Number("readerWriterCount"u8, report.ReaderWriterCount);
        sink.Number("workerCount"u8, report.WorkerCount);
        sink.Number("clientCount"u8, report.ClientCount);
        sink.Number("clustersCount"u8, report.ClustersCount);
        sink.Number("port"u8, report.Port);
        sink.Number("localCount"u8, report.LocalCount);
    }

    /// <summary>Writes the server's identity. Callers skip this if the enclosing message already names the server.</summary>
    public static void WriteIdentity<TSink>(ServerReport report, ref TSink sink)
        where TSink : IReportSink, allows ref struct
    {
        if (report.Node is { } node)
            sink.Text("node"u8, node);
        Number(ref sink, "role"u8, report.Role);
        if (report.Run is { } run)
            sink.Text("run"u8, run);
    }

    /// <summary>Writes the parameters that CshBBrain servers do not know.</summary>
    public static void WriteRest<TSink>(ServerReport report, ref TSink sink)
        where TSink : IReportSink, allows ref struct
    {
        if (report.Version is { } version)
            sink.Text("version"u8, version);
        Number(ref sink, "epoch"u8, report.Epoch);
        Percent(ref sink, "cpuUsage"u8, report.CpuUsage);
        Percent(ref sink, "processCpuUsage"u8, report.ProcessCpuUsage);
        Number(ref sink, "memoryTotal"u8, report.MemoryTotal);
        Number(ref sink, "memoryUsed"u8, report.MemoryUsed);
        Number(ref sink, "processMemory"u8, report.ProcessMemory);
        Number(ref sink, "maxClientCount"u8, report.MaxClientCount);
        Number(ref sink, "clientTotal"u8, report.ClientTotal);
        Number(ref sink, "messageTotal"u8, report.MessageTotal);
        Number(ref sink, "acceptorCount"u8, report.AcceptorCount);
        if (report.Ports.Count > 0)
            sink.Numbers("ports"u8, report.Ports);
        if (report.Urls.Count > 0)
            sink.Texts("urls"u8, report.Urls);
        Number(ref sink, "queueLength"u8, report.QueueLength);
        sink.Number("draining"u8, report.Draining ? 1 : 0);
        if (report.Decommissioned is { } decommissioned)
            sink.Number("decommissioned"u8, decommissioned ? 1 : 0);
        Number(ref sink, "movable"u8, report.Movable);
        Number(ref sink, "moving"u8, report.Moving);
        Number(ref sink, "notReady"u8, report.NotReady ? 1 : null);
        Number(ref sink, "lastResort"u8, report.LastResort ? 1 : null);
        Number(ref sink, "starting"u8, report.Starting ? 1 : null);
        Number(ref sink, "hosted"u8, report.Hosted ? 1 : null);
        if (report.Release is { } release)
            sink.Text("release"u8, release);
        if (report.HandlerVersion is { } handlerVersion)
            sink.Text("handlerVersion"u8, handlerVersion);
        Number(ref sink, "uptime"u8, report.Uptime);
        Number(ref sink, "failureTotal"u8, report.FailureTotal);
        Number(ref sink, "handlerSamples"u8, report.HandlerSamples);
        Number(ref sink, "handlerTime"u8, report.HandlerTime);
        Number(ref sink, "freeBytes"u8, report.FreeBytes);
        if (report.Impaired is { } impaired)
            sink.Text("impaired"u8, impaired);
        if (report.Dashboard is { } dashboard)
            sink.Text("dashboard"u8, dashboard);
        if (report.Leases.Count > 0)
            sink.Texts("leases"u8, report.Leases);
        if (report.Origins.Count > 0)
            sink.Objects("origins"u8, OriginViewJson.SelectForReport(report.Origins), OriginViewJson.Write);
        if (report.Events.Count > 0)
            sink.Objects("events"u8, [.. report.Events.TakeLast(FleetEvent.MaxReported)], FleetEventJson.WriteReported);
    }

    private static void Number<TSink>(ref TSink sink, ReadOnlySpan<byte> name, long? value)
        where TSink : IReportSink, allows ref struct
    {
        if (value is { } number)
            sink.Number(name, number);
    }

    private static void Percent<TSink>(ref TSink sink, ReadOnlySpan<byte> name, double? value)
        where TSink : IReportSink, allows ref struct
    {
        // A percentage comes from two clocks, so a busy machine can measure slightly over 100.
        if (value is { } percent && !double.IsNaN(percent))
            sink.Percent(name, Math.Clamp(percent, 0, 100));
    }
}
