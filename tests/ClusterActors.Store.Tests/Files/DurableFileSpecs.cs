using System.Diagnostics;
using ClusterActors.Store.Files;

namespace ClusterActors.Store.Tests.Files;

public sealed class DurableFileSpecs : IDisposable
{
    private readonly TemporaryFiles _files = new();
    private readonly DurableFile _file;

    public DurableFileSpecs() => _file = new DurableFile(Path.Combine(_files.Root, "a", "b", "node", "x.json"), 10);

    public void Dispose() => _files.Dispose();

    private string Directory => Path.GetDirectoryName(_file.FilePath)!;

    [Fact]
    public void A_missing_file_reads_as_null_and_nothing_is_created()
    {
        _file.Settle();

        Assert.Null(_file.Read());
        Assert.Empty(System.IO.Directory.GetFileSystemEntries(_files.Root));
    }

    [Fact]
    public void Read_returns_the_last_write_and_no_temporary_file_remains()
    {
        _file.Write("first"u8);
        _file.Write("2nd"u8);
        _file.Settle();

        Assert.Equal("2nd"u8.ToArray(), _file.Read());
        Assert.Equal([_file.FilePath], System.IO.Directory.GetFileSystemEntries(Directory));
    }

    [SkippableFact]
    public void A_failed_sync_fails_the_write_and_keeps_the_old_content()
    {
        Requires.Linux("a named pipe, which accepts writes but cannot be synced");
        _file.Write("old"u8);
        Assert.Equal(0, Process.Run("mkfifo", [_file.FilePath + ".tmp"]).ExitCode);

        // Linux opens a pipe for both directions without waiting for a peer.
        using var reader = File.OpenHandle(_file.FilePath + ".tmp", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);

        Assert.Contains("cannot sync", Assert.Throws<IOException>(() => _file.Write("new"u8)).Message, StringComparison.Ordinal);
        Assert.Equal("old"u8.ToArray(), _file.Read());
    }

    [Fact]
    public void A_temporary_file_left_by_a_crash_is_ignored_and_replaced()
    {
        _file.Write("old"u8);
        File.WriteAllText(_file.FilePath + ".tmp", "newer and longer than what comes");

        Assert.Equal("old"u8.ToArray(), _file.Read());
        _file.Write("new"u8);
        Assert.Equal("new"u8.ToArray(), _file.Read());
        Assert.Equal([_file.FilePath], System.IO.Directory.GetFileSystemEntries(Directory));
    }

    [Fact]
    public void A_file_that_is_too_long_is_not_read()
    {
        _file.Write("0123456789"u8);
        Assert.Equal(10, _file.Read()!.Length);

        _file.Write("0123456789x"u8);
        Assert.Equal("it has 11 bytes; the maximum is 10", Assert.Throws<InvalidDataException>(_file.Read).Message);
    }

    [Fact]
    public void A_write_that_fails_leaves_the_file_as_it_was()
    {
        _file.Write("old"u8);
        System.IO.Directory.CreateDirectory(_file.FilePath + ".tmp");

        Assert.ThrowsAny<Exception>(() => _file.Write("new"u8));
        Assert.Equal("old"u8.ToArray(), _file.Read());
    }

    [Fact]
    public void Write_throws_if_a_file_has_the_name_of_a_parent_directory()
    {
        _files.Write("a", "no directory");

        Assert.ThrowsAny<IOException>(() => _file.Write("new"u8));
    }

    [Fact]
    public void SetAside_renames_the_file_with_the_first_free_number()
    {
        _file.Write("one"u8);
        var first = _file.SetAside();
        _file.Write("two"u8);
        var second = _file.SetAside();

        Assert.Null(_file.Read());
        Assert.Equal((_file.FilePath + ".damaged-1", _file.FilePath + ".damaged-2"), (first, second));
        Assert.Equal(("one", "two"), (File.ReadAllText(first), File.ReadAllText(second)));
        Assert.ThrowsAny<IOException>(_file.SetAside);
    }
}
