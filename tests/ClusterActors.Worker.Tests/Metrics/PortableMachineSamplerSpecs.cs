using ClusterActors.Worker.Metrics;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Worker.Tests.Metrics;

public class PortableMachineSamplerSpecs
{
    private readonly FakeTimeProvider _time = new();
    private TimeSpan _cpu = TimeSpan.FromMinutes(5);

    [Fact]
    public void A_sample_contains_process_usage_and_total_memory()
    {
        var sampler = Sampler(memoryTotal: 4096);
        _time.Advance(TimeSpan.FromSeconds(2));
        _cpu += TimeSpan.FromSeconds(1);

        Assert.Equal(
            new MachineSample { ProcessCpuUsage = 25, MemoryTotal = 4096, ProcessMemory = 1024, CoreCount = 2 }, sampler.Sample());
    }

    [Fact]
    public void Total_memory_is_unknown_when_the_runtime_reports_zero() => Assert.Null(Sampler(memoryTotal: 0).Sample().MemoryTotal);

    [Fact]
    public void Missing_machine_values_are_described_in_human_readable_text() => Assert.Equal(
        "On this platform, CPU and memory usage are measured for this process only, not for the machine.",
        Sampler(memoryTotal: 1).Missing);

    private PortableMachineSampler Sampler(long memoryTotal) =>
        new(_time, new ProcessProbe(() => _cpu, () => 1024, CoreCount: 2), () => memoryTotal);
}
