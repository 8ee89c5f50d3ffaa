using ClusterActors.Core.Hosting;
using ClusterActors.Worker.Metrics;

namespace ClusterActors.Worker.Tests.Metrics;

public sealed class ProcessMemorySpecs : IDisposable
{
    private const long MiB = 1024 * 1024;

    private readonly LinuxMachine _machine = new();

    [Theory]
    [InlineData("0::/", "/sys/fs/cgroup/cgroup.controllers", "memory.max", "anon", "shmem")]
    [InlineData("4:memory:/", "/sys/fs/cgroup/memory/tasks", "memory.limit_in_bytes", "total_rss", "total_shmem")]
    public void A_container_counts_all_its_memory_except_for_cached_files(string own, string marker, string limit, string anonymous, string shared)
    {
        Requires.Linux("cgroups");
        var group = Path.GetDirectoryName(marker);
        _machine.Write("/proc/self/cgroup", own);
        _machine.Write(marker, "");
        _machine.Write($"{group}/{limit}", $"{256 * MiB}\n");
        _machine.Write($"{group}/memory.stat", $"{anonymous}_huge 1\n{anonymous} {200 * MiB}\n{shared} {10 * MiB}\nactive_file {40 * MiB}\n");

        Assert.Equal(new MemoryUse(210 * MiB, 256 * MiB, "container"), _machine.Memory().Read());
    }

    [Fact]
    public void A_container_in_version_1_has_the_limit_of_a_parent_that_it_cannot_see()
    {
        Requires.Linux("cgroups");
        _machine.Write("/proc/self/cgroup", "4:memory:/ecs/task/container");
        _machine.Write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
        _machine.Write("/sys/fs/cgroup/memory/memory.stat", $"hierarchical_memory_limit {256 * MiB}\ntotal_rss {200 * MiB}\n");

        Assert.Equal(new MemoryUse(200 * MiB, 256 * MiB, "container"), _machine.Memory().Read());
        Assert.Equal(256 * MiB, _machine.Sampler().Sample().MemoryTotal);
    }

    [Theory]
    [InlineData("kernel 45,kernel_stack 10,pagetables 10,slab_unreclaimable 20,slab_reclaimable 5")]
    [InlineData("kernel_stack 10,pagetables 5,percpu 5,slab_unreclaimable 20,slab_reclaimable 5")]
    public void A_container_in_version_2_counts_sockets_and_what_the_kernel_cannot_drop(string kernel)
    {
        Requires.Linux("cgroups");
        WriteGroup("", limit: 256, $"anon 150,sock 60,{kernel}");

        Assert.Equal(new MemoryUse(250 * MiB, 256 * MiB, "container"), _machine.Memory().Read());
    }

    [Fact]
    public void A_larger_parent_counts_when_other_processes_have_filled_it()
    {
        Requires.Linux("cgroups");
        WriteGroup("/pod", limit: 512, "anon 500");
        WriteGroup("/pod/app", limit: 256, "anon 100");

        Assert.Equal(new MemoryUse(500 * MiB, 512 * MiB, "container"), _machine.Memory().Read());
    }

    [Fact]
    public void Without_a_container_only_the_heap_counts() => Assert.Equal("heap", _machine.Memory().Read().Name);

    public void Dispose() => _machine.Dispose();

    /// <summary>Writes a cgroup of version 2, and moves the process into it. All figures are in MiB.</summary>
    private void WriteGroup(string group, int limit, string statistics)
    {
        var lines = statistics.Split(',').Select(line => line.Split(' ')).Select(line => $"{line[0]} {SystemFiles.Parse(line[1]) * MiB}\n");
        _machine.Write("/proc/self/cgroup", $"0::{group}/");
        _machine.Write("/sys/fs/cgroup/cgroup.controllers", "");
        _machine.Write($"/sys/fs/cgroup{group}/memory.max", $"{limit * MiB}\n");
        _machine.Write($"/sys/fs/cgroup{group}/memory.stat", string.Concat(lines));
    }
}
