using ClusterActors.Core;
using ClusterActors.Core.Hosting;

namespace ClusterActors.Worker.Metrics;

/// <summary>Measures this process against the limit of its heap and, on Linux, against that of its cgroup.</summary>
/// <remarks>The heap's limit alone does not protect a container: the runtime, RocksDB and the C library need more than .NET leaves for them.</remarks>
internal sealed class ProcessMemory : IProcessMemory
{
    private readonly ICgroup? _cgroup;

    /// <summary>Finds the cgroup, if that has a limit. <paramref name="root"/> is <c>/</c> except in tests.</summary>
    public ProcessMemory(string root)
    {
        var cgroup = OperatingSystem.IsLinux() ? ICgroup.Of(new SystemFiles(root)) : null;
        _cgroup = cgroup?.ReadMemory() is null ? null : cgroup;
    }

    public long Allocated => GC.GetTotalAllocatedBytes();

    public MemoryUse Read()
    {
        // The limit applies to the committed memory, which includes the gaps between objects.
        var collected = GC.GetGCMemoryInfo();
        var committed = Math.Max(collected.TotalCommittedBytes, GC.GetTotalMemory(forceFullCollection: false) + collected.FragmentedBytes);
        var heap = new MemoryUse(committed, MemoryLimit.Available, "heap");
        if (_cgroup?.ReadMemory() is not { Total: { } limit, Anonymous: { } used })
            return heap;
        var container = new MemoryUse(used, limit, "container");
        return container.Spare < heap.Spare ? container : heap;
    }

    public void Collect()
    {
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        NativeHeapActor.ReturnFreeMemory();
    }
}
