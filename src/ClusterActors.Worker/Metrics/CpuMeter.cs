namespace ClusterActors.Worker.Metrics;

/// <summary>Computes the average CPU usage since the previous reading of the counters.</summary>
internal sealed class CpuMeter
{
    // Five ticks of the usual 100 Hz counters. In a shorter interval, rounding dominates the result.
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(50);

    private readonly TimeProvider _time;
    private readonly Func<CpuCounters> _read;
    private CpuCounters _earlier;
    private long _earlierAt;
    private (double? Scope, double? Process) _usage;

    /// <summary>Takes the first reading, so that the first usage is the average since now.</summary>
    public CpuMeter(TimeProvider time, Func<CpuCounters> read)
    {
        _time = time;
        _read = read;
        _earlier = read();
        _earlierAt = time.GetTimestamp();
    }

    /// <summary>Usage of the scope and of this process in percent.</summary>
    public (double? Scope, double? Process) Usage()
    {
        var now = _time.GetTimestamp();
        var elapsed = _time.GetElapsedTime(_earlierAt, now);
        if (elapsed >= MinInterval)
        {
            var counters = _read();
            _usage = counters.UsageSince(_earlier, elapsed);
            (_earlier, _earlierAt) = (counters, now);
        }

        return _usage;
    }
}

/// <summary>A snapshot of monotonic CPU time counters. Two snapshots give a usage.</summary>
/// <param name="Scope">What was counted. Only snapshots with the same scope and core count are comparable.</param>
/// <param name="Busy">CPU time used in the scope; <see langword="null"/> if it cannot be read.</param>
/// <param name="Capacity">CPU time available in the scope; <see langword="null"/> to derive it from the elapsed time.</param>
/// <param name="Process">CPU time used by this process.</param>
/// <param name="Cores">The cores that make up 100 percent. May be fractional.</param>
internal readonly record struct CpuCounters(string Scope, TimeSpan? Busy, TimeSpan? Capacity, TimeSpan Process, double Cores)
{
    private const double WholePercent = 100;

    /// <summary>Returns the usage of the scope and of this process in percent, or null if it is unknown.</summary>
    public (double? Scope, double? Process) UsageSince(CpuCounters earlier, TimeSpan elapsed)
    {
        if (Scope != earlier.Scope || Cores != earlier.Cores)
        {
            return (null, null);
        }

        var whole = elapsed * Cores;
        return (
            Percent(Busy - earlier.Busy, Capacity is null ? whole : Capacity - earlier.Capacity),
            Percent(Process - earlier.Process, whole));
    }

    // A counter that decreased was reset, for example by restoring a VM snapshot. Ignore this interval.
    private static double? Percent(TimeSpan? used, TimeSpan? whole) =>
        used is { } part && whole is { } all && part >= TimeSpan.Zero && all > TimeSpan.Zero
            ? Math.Round(Math.Min(part / all * WholePercent, WholePercent), 2, MidpointRounding.AwayFromZero)
            : null;
}

/// <summary>The CPU limit of a cgroup and what it used.</summary>
/// <param name="Group">The cgroup's path, to detect a move to another one.</param>
/// <param name="Cores">The quota in cores, such as 1.5.</param>
/// <param name="Used">CPU time its processes used; <see langword="null"/> where it cannot be read.</param>
internal readonly record struct CpuQuota(string Group, double Cores, TimeSpan? Used);

/// <summary>CPU time of the whole machine from /proc/stat (proc_stat(5)).</summary>
/// <param name="Busy">Non-idle time of all cores.</param>
/// <param name="Total">Total time of all cores.</param>
/// <param name="Cores">Cores of the machine.</param>
internal readonly record struct ProcStat(TimeSpan Busy, TimeSpan Total, int Cores)
{
    private const string Path = "/proc/stat";

    // USER_HZ: 100 for every program on every architecture .NET runs on, whatever the kernel's own tick.
    private const double TicksPerSecond = 100;

    // user nice system idle iowait irq softirq steal; guest and guest_nice, which follow, are within user and nice.
    private const int CountedFields = 8;
    private const int Idle = 3;
    private const int IoWait = 4;

    /// <summary>Reads the counters. Returns <see langword="null"/> if they are unavailable.</summary>
    public static ProcStat? Read(SystemFiles files)
    {
        ProcStat? all = null;
        var cores = 0;
        foreach (var line in files.Lines(Path).TakeWhile(line => line.StartsWith("cpu", StringComparison.Ordinal)))
        {
            if (line.StartsWith("cpu ", StringComparison.Ordinal))
            {
                all = Parse(line);
            }
            else
            {
                cores++;
            }
        }

        return all is { } stat && cores > 0 ? stat with { Cores = cores } : null;
    }

    private static ProcStat? Parse(string line)
    {
        long busy = 0, total = 0;
        var ticks = SystemFiles.Fields(line)[1..];
        for (var field = 0; field < Math.Min(ticks.Length, CountedFields); field++)
        {
            if (SystemFiles.Parse(ticks[field]) is not { } count)
            {
                return null;
            }

            total += count;
            busy += field is Idle or IoWait ? 0 : count;
        }

        return ticks.Length > Idle ? new ProcStat(TimeSpan.FromSeconds(busy / TicksPerSecond), TimeSpan.FromSeconds(total / TicksPerSecond), Cores: 0) : null;
    }
}
