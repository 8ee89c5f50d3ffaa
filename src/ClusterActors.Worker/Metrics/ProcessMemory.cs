using ClusterActors.Core;
using ClusterActors.Core.Hosting;

namespace ClusterActors.Worker.Metrics;

/// <summary>Measures this process against the limit of its heap and, on Linux, against those of its cgroups.</summary>
/// <remarks>The heap's limit alone does not protect a container: the runtime, RocksDB and the C library need more than .NET leaves for them.</remarks>
internal sealed class ProcessMemory : IProcessMemory
{
    private readonly ICgroup? _cgroup;

    /// <summary>Finds the cgroup, if that has a limit. <paramref name="root"/> is <c>/</c> except in tests.</summary>
    public ProcessMemory(string root)
    {
        var cgroup = OperatingSystem.IsLinux() ? ICgroup.Of(new SystemFiles(root)) : null;
        _cgroup = cgroup?.ReadMemoryLimits().Any() == true ? cgroup : null;
    }

    public long Allocated => GC.GetTotalAllocatedBytes();

    public MemoryUse Read()
    {
        // The limit applies to the committed memory, which includes the gaps between objects.
        var collected = GC.GetGCMemoryInfo();
        var committed = Math.Max(collected.TotalCommittedBytes, GC.GetTotalMemory(forceFullCollection: false) + collected.FragmentedBytes);
        var tightest = new MemoryUse(committed, MemoryLimit.Available, "heap");
        foreach (var group in _cgroup?.ReadMemoryLimits() ?? [])
        {
            if (group is { Total: { } limit, Anonymous: { } used } && new MemoryUse(used, limit, "container") is var use && use.Spare < tightest.Spare)
                tightest = use;
        }

        return tightest;
    }

    public void Collect()
    {
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        NativeHeapActor.ReturnFreeMemory();
    }
}
