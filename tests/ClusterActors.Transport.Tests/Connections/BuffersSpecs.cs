using ClusterActors.Transport.Connections;
using Xunit;

namespace ClusterActors.Transport.Tests.Connections;

[Collection(nameof(AloneCollection))]
public class BuffersSpecs
{
    private const int MiB = 1024 * 1024;

    [Theory]
    [InlineData(100)]
    [InlineData(200_000)]
    [InlineData(3 * MiB)]
    [InlineData(5 * MiB)]
    [InlineData(9 * MiB)]
    public void A_rented_buffer_is_at_most_twice_the_requested_size(int length)
    {
        foreach (var longer in new[] { Buffers.Rent(32 * MiB), Buffers.Rent(64 * MiB) })
            Buffers.Return(longer);

        Assert.InRange(Buffers.Rent(length).Length, length, 2 * length);
    }
}
