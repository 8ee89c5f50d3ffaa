namespace ClusterActors.Worker.Metrics;

/// <summary>Creates the <see cref="IMachineSampler"/> for the current platform.</summary>
internal static class MachineSampler
{
    /// <summary>Creates a sampler and reads the CPU counters once, so that the first sample has CPU figures.</summary>
    /// <param name="time">The clock.</param>
    public static IMachineSampler Create(TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(time);
        return OperatingSystem.IsLinux()
            ? new LinuxMachineSampler(time, "/", ProcessProbe.Current)
            : new PortableMachineSampler(time, ProcessProbe.Current, () => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);
    }
}

/// <summary>Measures CPU and memory usage. Not thread-safe: an instance belongs to one actor.</summary>
internal interface IMachineSampler
{
    /// <summary>Describes what the figures are relative to: the machine or a container's limits.</summary>
    string Limits { get; }

    /// <summary>Describes what this platform cannot measure; <see langword="null"/> if all figures are available.</summary>
    string? Missing { get; }

    /// <summary>
    /// Takes a sample. CPU is the average since the previous sample. Within 50 ms the previous CPU figures are repeated, because
    /// the system's counters are too coarse. Never throws: a figure that cannot be read is <see langword="null"/>.
    /// </summary>
    MachineSample Sample();
}

/// <summary>The resource usage of the machine and this process. A container's limit replaces the machine's capacity.</summary>
internal sealed record MachineSample
{
    /// <summary>
    /// The machine's CPU usage since the previous sample in percent of all cores, 0-100 with two decimals. With a cgroup
    /// quota, it is
    /// the cgroup's usage in percent of the quota. <see langword="null"/> if it is unavailable or there is no earlier reading.
    /// </summary>
    public double? CpuUsage { get; init; }

    /// <summary>The CPU usage of this process, on the same scale as <see cref="CpuUsage"/>.</summary>
    public double? ProcessCpuUsage { get; init; }

    /// <summary>The machine's memory in bytes, or the cgroup's limit if lower; <see langword="null"/> if unavailable.</summary>
    public long? MemoryTotal { get; init; }

    /// <summary>
    /// The used bytes of <see cref="MemoryTotal"/>, without reclaimable file cache; <see langword="null"/> if unavailable.
    /// </summary>
    public long? MemoryUsed { get; init; }

    /// <summary>The working set of this process in bytes.</summary>
    public long? ProcessMemory { get; init; }

    /// <summary>The number of cores that this process may use. A fractional quota is rounded up.</summary>
    public required int CoreCount { get; init; }
}

/// <summary>Samples Windows, macOS and other platforms through the .NET runtime.</summary>
internal sealed class PortableMachineSampler : IMachineSampler
{
    private const string Scope = "process";

    private readonly ProcessProbe _process;
    private readonly Func<long> _memoryTotal;
    private readonly CpuMeter _cpu;

    /// <summary>Takes the first reading of the CPU counter.</summary>
    /// <param name="time">The clock.</param>
    /// <param name="process">This process.</param>
    /// <param name="memoryTotal">Bytes of memory of the machine, or the limit of a container or job.</param>
    public PortableMachineSampler(TimeProvider time, ProcessProbe process, Func<long> memoryTotal)
    {
        _process = process;
        _memoryTotal = memoryTotal;
        _cpu = new CpuMeter(time, () => new CpuCounters(Scope, Busy: null, Capacity: null, process.CpuTime(), process.CoreCount));
    }

    public string Limits => "CPU is in percent of the cores this process may use, memory is the total that the runtime reports.";

    public string? Missing => "On this platform, CPU and memory usage are measured for this process only, not for the machine.";

    public MachineSample Sample() => new()
    {
        ProcessCpuUsage = _cpu.Usage().Process,
        MemoryTotal = _memoryTotal() is > 0 and var total ? total : null,
        ProcessMemory = _process.WorkingSet(),
        CoreCount = _process.CoreCount,
    };
}

/// <summary>Total and used memory in bytes; <see langword="null"/> if unavailable.</summary>
internal readonly record struct MemoryReading(long? Total, long? Used)
{
    /// <summary>The used bytes that are not a cache, so that the kernel cannot drop them. Only a cgroup reports them.</summary>
    public long? Anonymous { get; init; }
}

/// <summary>The runtime's figures for this process.</summary>
/// <param name="CpuTime">CPU time used since the process started, on all cores together.</param>
/// <param name="WorkingSet">Bytes in memory.</param>
/// <param name="CoreCount">Cores the process may use.</param>
internal sealed record ProcessProbe(Func<TimeSpan> CpuTime, Func<long> WorkingSet, int CoreCount)
{
    public static ProcessProbe Current { get; } =
        new(() => Environment.CpuUsage.TotalTime, () => Environment.WorkingSet, Environment.ProcessorCount);
}
