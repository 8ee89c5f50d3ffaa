using ClusterActors.Store.Log;

namespace ClusterActors.Store.Tests.Log;

/// <summary>The end of a real file, written in whole blocks where it can be.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class TailWriterSpecs : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("tail-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(1_000_000)]
    [InlineData(4096 * 20)]
    [InlineData((4096 * 20) + 4095)]
    [InlineData(5000)]
    public void A_reader_sees_all_flushed_bytes_followed_by_zeros(int size)
    {
        var random = new Random(size);
        var disk = new LogDisk(_directory);
        for (var round = 0; round < 3; round++)
        {
            var expected = new byte[size];
            using var file = disk.Create("log", size);
            var end = random.Next(5000);
            random.NextBytes(expected.AsSpan(0, end));
            file.Write(expected.AsSpan(0, end), 0);
            while (end < size)
            {
                var count = Math.Min(size - end, random.Next(4) == 0 ? random.Next(40_000) : random.Next(600));
                random.NextBytes(expected.AsSpan(end, count));
                file.Append(expected.AsSpan(end, count), end);
                end += count;
                if (random.Next(3) == 0)
                    continue;
                if (random.Next(10) == 0)
                    file.Sync();
                else
                    file.Flush();
                AssertSame(expected, disk);
            }

            file.Flush();
            AssertSame(expected, disk);
        }
    }

    [Fact]
    public void Unflushed_bytes_are_written_when_the_file_is_closed()
    {
        var disk = new LogDisk(_directory);
        using (var file = disk.Create("log", 10_000))
        {
            file.Append([1, 2, 3], 100);
            AssertSame(new byte[10_000], disk);
        }

        var expected = new byte[10_000];
        ((ReadOnlySpan<byte>)[1, 2, 3]).CopyTo(expected.AsSpan(100));
        AssertSame(expected, disk);
    }

    private static void AssertSame(byte[] expected, LogDisk disk)
    {
        using var file = disk.OpenRead("log");
        var found = new byte[expected.Length + 1];
        Assert.Equal(expected.Length, file.Read(found, 0));
        Assert.True(found.AsSpan(0, expected.Length).SequenceEqual(expected), $"differs at {found.AsSpan().CommonPrefixLength(expected)}");
    }
}
