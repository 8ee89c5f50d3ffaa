using ClusterActors.Core.Hosting;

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
    public void Without_a_container_only_the_heap_counts() => Assert.Equal("heap", _machine.Memory().Read().Name);

    public void Dispose() => _machine.Dispose();
}
