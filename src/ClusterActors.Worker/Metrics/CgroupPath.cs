namespace ClusterActors.Worker.Metrics;

/// <summary>Locates this process in the cgroup tree (cgroups(7), /proc/pid/cgroup).</summary>
internal static class CgroupPath
{
    /// <summary>Returns the directories of this process's cgroup and its ancestors, nearest first.</summary>
    /// <param name="files">The file system.</param>
    /// <param name="mount">Where the hierarchy is mounted.</param>
    /// <param name="controller">Controller of a version 1 hierarchy, empty for version 2.</param>
    /// <remarks>
    /// In a container without a cgroup namespace, the path is the host's and only its end is mounted. Missing directories are
    /// skipped. The walk ends at the mount, which is the container's own cgroup.
    /// </remarks>
    public static IEnumerable<string> Walk(SystemFiles files, string mount, string controller)
    {
        var path = Own(files, controller);
        while (path.Length > 0)
        {
            if (files.HasDirectory(mount + path))
            {
                yield return mount + path;
            }

            path = path[..path.LastIndexOf('/')];
        }

        yield return mount;
    }

    // A line is hierarchy:controllers:path; version 2 has no controllers.
    private static string Own(SystemFiles files, string controller)
    {
        foreach (var line in files.Lines("/proc/self/cgroup"))
        {
            if (line.Split(':', 3) is [_, var controllers, ['/', ..] path] && controllers.Split(',').Contains(controller, StringComparer.Ordinal)
                && !path.Contains("..", StringComparison.Ordinal))
            {
                return path.TrimEnd('/');
            }
        }

        return string.Empty;
    }
}

/// <summary>Reads the limits of cgroup v1, which has one hierarchy per controller (kernel, cgroup-v1/).</summary>
internal sealed class CgroupV1(SystemFiles files) : ICgroup
{
    private const string Base = "/sys/fs/cgroup/";

    // No limit reads as the largest number of whole pages.
    private const long NoLimit = 1L << 62;

    public CpuQuota? ReadCpuQuota() => CgroupPath.Walk(files, MountOf("cpu"), "cpu")
        .Select(Quota)
        .Where(quota => quota is not null)
        .MinBy(quota => quota!.Value.Cores);

    public IEnumerable<MemoryReading> ReadMemoryLimits() => CgroupPath.Walk(files, MountOf("memory"), "memory").Select(Memory).OfType<MemoryReading>();

    // cpu and cpuacct are mounted separately, or together in either order.
    private string MountOf(string controller) => Base + (controller switch
    {
        "cpu" or "cpuacct" when files.HasDirectory(Base + "cpu,cpuacct") => "cpu,cpuacct",
        "cpu" or "cpuacct" when files.HasDirectory(Base + "cpuacct,cpu") => "cpuacct,cpu",
        _ => controller,
    });

    // -1 for no quota.
    private CpuQuota? Quota(string group) =>
        files.Number(group + "/cpu.cfs_quota_us") is > 0 and var quota && files.Number(group + "/cpu.cfs_period_us") is > 0 and var period
            ? new CpuQuota(group, (double)quota / period, Used(group))
            : null;

    private TimeSpan? Used(string group) =>
        files.Number(MountOf("cpuacct") + group[MountOf("cpu").Length..] + "/cpuacct.usage") is { } nanoseconds
            ? TimeSpan.FromTicks(nanoseconds / TimeSpan.NanosecondsPerTick)
            : null;

    private MemoryReading? Memory(string group)
    {
        // A container cannot see its parents, such as an ECS task, but the statistics have their lowest limit.
        var stat = files.Text(group + "/memory.stat");
        var inherited = SystemFiles.NumberAfter("hierarchical_memory_limit", stat) ?? NoLimit;
        var limit = Math.Min(files.Number(group + "/memory.limit_in_bytes") ?? NoLimit, inherited);
        if (limit is <= 0 or >= NoLimit)
        {
            return null;
        }

        var used = files.Number(group + "/memory.usage_in_bytes") - (SystemFiles.NumberAfter("total_inactive_file", stat) ?? 0);
        var anonymous = SystemFiles.NumberAfter("total_rss", stat) + (SystemFiles.NumberAfter("total_shmem", stat) ?? 0);
        return new MemoryReading(limit, used >= 0 ? used : null) { Anonymous = anonymous };
    }
}

/// <summary>Limits of a unified hierarchy: cpu.max, cpu.stat, memory.max, memory.current (kernel, cgroup-v2.rst).</summary>
internal sealed class CgroupV2(SystemFiles files) : ICgroup
{
    private const string Mount = "/sys/fs/cgroup";
    private const string NoController = "";

    /// <summary>Whether the controllers of this machine are in the unified hierarchy.</summary>
    public static bool IsMounted(SystemFiles files) => files.HasFile(Mount + "/cgroup.controllers");

    public CpuQuota? ReadCpuQuota() => CgroupPath.Walk(files, Mount, NoController)
        .Select(Quota)
        .Where(quota => quota is not null)
        .MinBy(quota => quota!.Value.Cores);

    public IEnumerable<MemoryReading> ReadMemoryLimits() => CgroupPath.Walk(files, Mount, NoController).Select(Memory).OfType<MemoryReading>();

    /// <summary>Returns what the kernel holds for a cgroup and cannot drop. Linux before 5.18 reports only the parts, without their sum.</summary>
    private static long KernelMemory(string stat)
    {
        var held = SystemFiles.NumberAfter("kernel", stat) - Of("slab_reclaimable")
            ?? Of("kernel_stack") + Of("pagetables") + Of("percpu") + Of("slab_unreclaimable");
        return Math.Max(held, 0) + Of("sock");

        long Of(string name) => SystemFiles.NumberAfter(name, stat) ?? 0;
    }

    // cpu.max: "quota period" in microseconds, "max period" for none.
    private CpuQuota? Quota(string group) =>
        files.Lines(group + "/cpu.max") is [var line, ..]
        && SystemFiles.Fields(line) is [var quotaText, var periodText]
        && SystemFiles.Parse(quotaText) is > 0 and var quota
        && SystemFiles.Parse(periodText) is > 0 and var period
            ? new CpuQuota(group, (double)quota / period, Used(group))
            : null;

    private TimeSpan? Used(string group) =>
        files.Number(group + "/cpu.stat", "usage_usec") is { } microseconds ? TimeSpan.FromMicroseconds(microseconds) : null;

    private MemoryReading? Memory(string group)
    {
        if (files.Number(group + "/memory.max") is not (> 0 and var limit))
        {
            return null;
        }

        var stat = files.Text(group + "/memory.stat");
        var used = files.Number(group + "/memory.current") - (SystemFiles.NumberAfter("inactive_file", stat) ?? 0);
        var anonymous = SystemFiles.NumberAfter("anon", stat) + (SystemFiles.NumberAfter("shmem", stat) ?? 0) + KernelMemory(stat);
        return new MemoryReading(limit, used >= 0 ? used : null) { Anonymous = anonymous };
    }
}

/// <summary>The limits of this process's cgroup and its ancestors.</summary>
internal interface ICgroup
{
    /// <summary>Returns the reader for the version that this machine has.</summary>
    static ICgroup Of(SystemFiles files) => CgroupV2.IsMounted(files) ? new CgroupV2(files) : new CgroupV1(files);

    /// <summary>The CPU limit, <see langword="null"/> when there is none.</summary>
    CpuQuota? ReadCpuQuota();

    /// <summary>Each memory limit and what is used of it, nearest first. The use of an ancestor includes that of other processes.</summary>
    IEnumerable<MemoryReading> ReadMemoryLimits();
}
