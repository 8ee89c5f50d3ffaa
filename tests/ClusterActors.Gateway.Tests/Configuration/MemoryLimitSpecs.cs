using ClusterActors.Core;

namespace ClusterActors.Gateway.Tests.Configuration;

public static class MemoryLimitSpecs
{
    [Theory]
    [InlineData(1 << 20, 128, 128)]
    [InlineData(768, 128, 128)] // a container of 1 GiB
    [InlineData(384, 128, 64)]
    [InlineData(192, 128, 32)] // a container of 256 MiB
    [InlineData(183, 64, 15)] // one of 256 MB
    [InlineData(48, 64, 8)] // never less
    public static void A_default_shrinks_in_proportion_to_a_small_heap(long heapMiB, int defaultMiB, int expectedMiB) =>
        Assert.Equal(expectedMiB << 20, MemoryLimit.Fit(defaultMiB << 20, heapMiB << 20));
}
