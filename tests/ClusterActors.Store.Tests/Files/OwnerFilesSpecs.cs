using System.Runtime.Versioning;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Files;
using ClusterActors.Store.Log;

namespace ClusterActors.Store.Tests.Files;

[UnsupportedOSPlatform("windows")]
public sealed class OwnerFilesSpecs : IDisposable
{
    private const UnixFileMode OwnDirectory = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    private const UnixFileMode OwnFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode OpenFile = OwnFile | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
    private const UnixFileMode OpenDirectory = OpenFile | UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    private readonly TemporaryFiles _files;

    // As a shared directory that others may enter.
    public OwnerFilesSpecs()
    {
        Requires.Linux("file modes");
        _files = new();
        File.SetUnixFileMode(_files.Root, OpenDirectory);
    }

    public void Dispose() => _files.Dispose();

    [Fact]
    public void New_directories_are_private_and_existing_directories_keep_their_mode()
    {
        OwnerFiles.CreateDirectory(In("a", "b", "c"));

        Assert.All([In("a"), In("a", "b"), In("a", "b", "c")], path => Assert.Equal(OwnDirectory, File.GetUnixFileMode(path)));
        Assert.Equal(OpenDirectory, File.GetUnixFileMode(_files.Root));
    }

    [Fact]
    public void A_created_file_is_private_even_if_it_replaces_a_world_readable_file()
    {
        var path = _files.Write("left.tmp", "old");
        File.SetUnixFileMode(path, OpenFile);

        using (OwnerFiles.Create(path, FileAccess.Write, FileShare.None))
            Assert.Equal(0, new FileInfo(path).Length);

        Assert.Equal(OwnFile, File.GetUnixFileMode(path));
    }

    [Fact]
    public void No_file_of_a_store_is_readable_by_other_users()
    {
        new DurableFile(In("node", "ballot.json"), 10).Write("x"u8);
        OriginLog.Create(In("node", "log"), new LogOptions(), LogPoint.Beginning).Dispose();
        EntryStore.Create(In("node", "entries"), new EntriesOptions()).Dispose();

        var open = Directory.EnumerateFileSystemEntries(_files.Root, "*", SearchOption.AllDirectories).Where(OwnerFiles.IsOpenToOthers);

        Assert.Empty(open);
        Assert.Equal(OwnDirectory, File.GetUnixFileMode(In("node", "entries")));
        Assert.All(Directory.GetFiles(In("node", "log")).Append(In("node", "ballot.json")), path => Assert.Equal(OwnFile, File.GetUnixFileMode(path)));
    }

    [Fact]
    public void IsOpenToOthers_requires_a_world_readable_file_in_accessible_directories()
    {
        var path = _files.Write("shared/secret", "x");
        File.SetUnixFileMode(In("shared"), OpenDirectory);
        File.SetUnixFileMode(path, OpenFile);
        Assert.True(OwnerFiles.IsOpenToOthers(path));

        File.SetUnixFileMode(In("shared"), OwnDirectory);
        Assert.False(OwnerFiles.IsOpenToOthers(path));

        File.SetUnixFileMode(In("shared"), OpenDirectory);
        File.SetUnixFileMode(path, OwnFile | UnixFileMode.GroupRead);
        Assert.False(OwnerFiles.IsOpenToOthers(path));
        Assert.False(OwnerFiles.IsOpenToOthers(In("missing")));
    }

    private string In(params string[] names) => Path.Combine([_files.Root, .. names]);
}
