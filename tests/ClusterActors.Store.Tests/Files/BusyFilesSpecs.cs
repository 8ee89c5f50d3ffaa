using ClusterActors.Store.Files;

namespace ClusterActors.Store.Tests.Files;

public sealed class BusyFilesSpecs : IDisposable
{
    private const int SharingViolation = unchecked((int)0x80070020);

    private readonly TemporaryFiles _files = new();
    private int _attempts;

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData(0x05)] // access denied
    [InlineData(0x20)] // sharing violation
    [InlineData(0x91)] // directory not empty
    public void An_operation_is_repeated_while_Windows_reports_an_open_file(int error)
    {
        BusyFiles.Retry(() => FailTwice(unchecked((int)0x80070000) | error), Eventually.Limit);

        Assert.Equal(3, _attempts);
    }

    [Fact]
    public void Another_error_is_not_repeated()
    {
        const int DiskFull = unchecked((int)0x80070070);

        Assert.Throws<IOException>(() => BusyFiles.Retry(() => FailTwice(DiskFull), Eventually.Limit));
        Assert.Equal(1, _attempts);
    }

    [Fact]
    public void A_file_that_stays_open_fails_the_operation() =>
        Assert.Throws<IOException>(() => BusyFiles.Retry(() => throw new IOException("open", SharingViolation), TimeSpan.FromMilliseconds(30)));

    [Fact]
    public void A_file_is_replaced_although_another_program_reads_it_for_a_moment()
    {
        var file = new DurableFile(_files.Write("vote.json", "old"), 10);
        using var scanner = new FileStream(file.FilePath, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);

        // A timer would wait for the thread pool, which other tests may have filled.
        var closing = new Thread(() =>
        {
            Thread.Sleep(200);
            scanner.Dispose();
        });
        closing.Start();

        file.Write("new"u8);

        closing.Join();
        Assert.Equal("new"u8.ToArray(), file.Read());
    }

    [Fact]
    public void The_free_space_is_that_of_a_directory_which_exists()
    {
        Assert.True(DiskSpace.FreeBytes(_files.Root) > 0);
        Assert.ThrowsAny<IOException>(() => DiskSpace.FreeBytes(Path.Combine(_files.Root, "missing")));
    }

    private void FailTwice(int error)
    {
        if (++_attempts <= 2)
            throw new IOException("open", error);
    }
}
