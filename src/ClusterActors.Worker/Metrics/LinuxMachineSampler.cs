using System.Buffers;
using System.Globalization;
using System.Text;

namespace ClusterActors.Worker.Metrics;

/// <summary>Samples a Linux machine from /proc and this process's cgroups.</summary>
internal sealed class LinuxMachineSampler : IMachineSampler
{
    private const string MachineScope = "machine";
    private const string UnknownScope = "";

    private readonly SystemFiles _files;
    private readonly ICgroup _cgroup;
    private readonly ProcessProbe _process;
    private readonly CpuMeter _cpu;

    /// <summary>Takes the first reading of the CPU counters. <paramref name="root"/> is <c>/</c> except in tests.</summary>
    public LinuxMachineSampler(TimeProvider time, string root, ProcessProbe process)
    {
        _files = new SystemFiles(root);
        _cgroup = ICgroup.Of(_files);
        _process = process;
        _cpu = new CpuMeter(time, ReadCpu);
    }

    public string Limits
    {
        get
        {
            var cpu = _cgroup.ReadCpuQuota() is { } quota
                ? string.Create(CultureInfo.InvariantCulture, $"CPU is in percent of the cgroup's quota of {quota.Cores:0.##} cores")
                : "CPU is in percent of the whole machine";
            return IsMemoryLimited(out _) ? $"{cpu}, memory is relative to the cgroup's limit." : $"{cpu}, memory is relative to the machine.";
        }
    }

    public string? Missing
    {
        get
        {
            var cpu = ReadCpu().Busy is not null;
            var memory = ReadMemory() is { Total: not null, Used: not null };
            return (cpu, memory) switch
            {
                (true, true) => null,
                (true, false) => "/proc and /sys do not report memory usage.",
                (false, true) => "/proc and /sys do not report CPU usage.",
                _ => "/proc and /sys report neither CPU nor memory usage.",
            };
        }
    }

    public MachineSample Sample()
    {
        var (cpu, process) = _cpu.Usage();
        var memory = ReadMemory();
        return new MachineSample
        {
            CpuUsage = cpu,
            ProcessCpuUsage = process,
            MemoryTotal = memory.Total,
            MemoryUsed = memory.Used,
            ProcessMemory = _process.WorkingSet(),
            CoreCount = _process.CoreCount,
        };
    }

    private CpuCounters ReadCpu()
    {
        var used = _process.CpuTime();
        var machine = ProcStat.Read(_files);
        if (_cgroup.ReadCpuQuota() is { } quota && !(quota.Cores >= machine?.Cores))
        {
            return new CpuCounters(quota.Group, quota.Used, Capacity: null, used, quota.Cores);
        }

        return machine is { } stat
            ? new CpuCounters(MachineScope, stat.Busy, stat.Total, used, stat.Cores)
            : new CpuCounters(UnknownScope, Busy: null, Capacity: null, used, _process.CoreCount);
    }

    private MemoryReading ReadMemory() => IsMemoryLimited(out var limited) ? limited : MemInfo.Read(_files);

    // In version 1, "no limit" is a number near 2^63. A limit above the machine's memory has no effect.
    private bool IsMemoryLimited(out MemoryReading limited)
    {
        // Of equal limits, the farthest has the whole use.
        limited = _cgroup.ReadMemoryLimits().Reverse().DefaultIfEmpty().MinBy(memory => memory.Total);
        return limited.Total is { } limit && !(limit >= MemInfo.Read(_files).Total);
    }
}

/// <summary>Memory of the whole machine from /proc/meminfo (proc_meminfo(5)).</summary>
internal static class MemInfo
{
    private const string Path = "/proc/meminfo";
    private const long KiB = 1024;

    /// <summary>Returns the total and the unavailable memory in bytes, or null for a missing figure.</summary>
    public static MemoryReading Read(SystemFiles files)
    {
        var text = files.Text(Path);
        var total = SystemFiles.NumberAfter("MemTotal", text) * KiB;
        var used = total - (SystemFiles.NumberAfter("MemAvailable", text) * KiB);
        return new MemoryReading(total, used >= 0 ? used : null);
    }
}

/// <summary>Reads small text files in /proc and /sys. A missing, forbidden or malformed file reads as empty.</summary>
/// <remarks>A node reads about ten of them each second. A <see cref="StreamReader"/> would allocate 12 KB of buffers for each.</remarks>
internal sealed class SystemFiles(string root)
{
    // On a large machine only /proc/stat is longer, and its lines for the cores come first.
    private const int MaxBytes = 128 * 1024;

    public bool HasDirectory(string path) => Directory.Exists(Full(path));

    public bool HasFile(string path) => File.Exists(Full(path));

    public string Text(string path)
    {
        // Each sample reads files that many machines lack, and an exception costs more than all of the reads.
        if (!HasFile(path))
            return "";
        var buffer = ArrayPool<byte>.Shared.Rent(MaxBytes);
        try
        {
            using var file = File.OpenHandle(Full(path));
            var length = 0;
            while (length < buffer.Length && RandomAccess.Read(file, buffer.AsSpan(length), length) is > 0 and var count)
                length += count;
            return Encoding.UTF8.GetString(buffer, 0, length);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            return "";
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    public string[] Lines(string path) => Text(path).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Reads a file that holds one number.</summary>
    public long? Number(string path) => Parse(Text(path));

    /// <summary>Reads the <see cref="NumberAfter"/> a name.</summary>
    public long? Number(string path, string name) => NumberAfter(name, Text(path));

    /// <summary>The number after a name, in lines <c>name number</c> or <c>name: number unit</c>.</summary>
    public static long? NumberAfter(string name, string text)
    {
        foreach (var line in text.AsSpan().EnumerateLines())
        {
            if (line.StartsWith(name, StringComparison.Ordinal) && Fields(line.ToString()) is [var first, var number, ..] && first.TrimEnd(':') == name)
            {
                return Parse(number);
            }
        }

        return null;
    }

    public static string[] Fields(string line) => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);

    public static long? Parse(string text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign | NumberStyles.AllowTrailingWhite, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;

    private string Full(string path) => Path.Combine(root, path.TrimStart('/'));
}
