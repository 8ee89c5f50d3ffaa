using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ClusterActors.Store.Files;

/// <summary>
/// A small file that is replaced atomically: a crash leaves either the old or the new content. One writer at a time; every
/// method blocks on the disk.
/// </summary>
/// <param name="path">The absolute path. The first write creates its directory.</param>
/// <param name="maxBytes">The maximum size to read.</param>
internal sealed class DurableFile(string path, int maxBytes)
{
    private readonly string _directory = Path.GetDirectoryName(path)!;

    /// <summary>The path of the file.</summary>
    public string FilePath { get; } = path;

    /// <summary>Reads the file. Returns <see langword="null"/> if it does not exist.</summary>
    /// <exception cref="IOException">The read failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied, or the path is a directory.</exception>
    /// <exception cref="InvalidDataException">The file exceeds the maximum size.</exception>
    public byte[]? Read()
    {
        if (!File.Exists(FilePath) && !Directory.Exists(FilePath))
            return null;
        using var file = new FileStream(FilePath, FileMode.Open, FileAccess.Read);
        if (file.Length > maxBytes)
            throw new InvalidDataException($"it has {file.Length} bytes; the maximum is {maxBytes}");
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }

    /// <summary>
    /// Makes the existing file survive a power failure, in case its writer stopped before syncing the directory.
    /// </summary>
    /// <exception cref="IOException">The directory could not be synced.</exception>
    public void Settle()
    {
        if (File.Exists(FilePath))
            DirectorySync.Sync(_directory);
    }

    /// <summary>Replaces the file durably.</summary>
    /// <exception cref="IOException">The write failed. Call <see cref="Settle"/> and <see cref="Read"/> to see which content
    /// remains.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        DirectorySync.Create(_directory);
        var temporary = FilePath + ".tmp";
        using (var file = OwnerFiles.Create(temporary, FileAccess.Write, FileShare.Read))
        {
            file.Write(bytes);
            FileSync.Sync(file);
        }

        BusyFiles.Move(temporary, FilePath, overwrite: true);
        DirectorySync.Sync(_directory);
    }

    /// <summary>Renames the file with the first free suffix of <c>.damaged-1</c>, <c>.damaged-2</c>, ...</summary>
    /// <returns>The new path.</returns>
    /// <exception cref="IOException">The move failed, or the path does not exist.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public string SetAside()
    {
        var number = 1;
        while (Path.Exists($"{FilePath}.damaged-{number}"))
            number++;
        var aside = $"{FilePath}.damaged-{number}";
        BusyFiles.Move(FilePath, aside, overwrite: false);
        DirectorySync.Sync(_directory);
        return aside;
    }
}

/// <summary>
/// Installs and removes directories atomically, so that a crash leaves all of a directory or none. Temporary directories are
/// siblings whose names contain <c>~</c>, which no node id does.
/// </summary>
internal static class DirectoryMove
{
    /// <summary>Returns the path at which a directory is built. Leftovers there after a crash can be discarded.</summary>
    public static string UnfinishedOf(string path) => path + "~new";

    /// <summary>Cleans up after a crash. Call it before accessing the path.</summary>
    /// <exception cref="IOException">The deletion failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public static void Discard(string path)
    {
        // A crash between the two renames of Finish: restore the old directory.
        if (!Directory.Exists(path) && Directory.Exists(ReplacedOf(path)))
            BusyFiles.MoveDirectory(ReplacedOf(path), path);
        foreach (var left in new[] { UnfinishedOf(path), ReplacedOf(path), RemovedOf(path) }.Where(Directory.Exists))
            BusyFiles.DeleteDirectory(left);
    }

    /// <summary>Durably moves a complete, synced directory into place, and replaces any existing one.</summary>
    /// <param name="path">The target. The source is its <see cref="UnfinishedOf"/> path.</param>
    /// <exception cref="IOException">The move failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public static void Finish(string path)
    {
        if (Directory.Exists(path))
            BusyFiles.MoveDirectory(path, ReplacedOf(path));
        BusyFiles.MoveDirectory(UnfinishedOf(path), path);
        DirectorySync.Sync(Path.GetDirectoryName(path)!);
        if (Directory.Exists(ReplacedOf(path)))
            BusyFiles.DeleteDirectory(ReplacedOf(path));
    }

    /// <summary>Deletes a directory atomically, if it exists.</summary>
    /// <exception cref="IOException">The deletion failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public static void Remove(string path)
    {
        if (!Directory.Exists(path))
            return;
        BusyFiles.MoveDirectory(path, RemovedOf(path));
        DirectorySync.Sync(Path.GetDirectoryName(path)!);
        BusyFiles.DeleteDirectory(RemovedOf(path));
    }

    /// <summary>Renames a directory with the first free suffix of <c>~damaged-1</c>, <c>~damaged-2</c>, ...</summary>
    /// <returns>The new path.</returns>
    /// <exception cref="IOException">The move failed, or the path does not exist.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public static string SetAside(string path)
    {
        var number = 1;
        while (Path.Exists($"{path}~damaged-{number}"))
            number++;
        var aside = $"{path}~damaged-{number}";
        BusyFiles.MoveDirectory(path, aside);
        DirectorySync.Sync(Path.GetDirectoryName(path)!);
        return aside;
    }

    private static string ReplacedOf(string path) => path + "~old";

    private static string RemovedOf(string path) => path + "~removed";
}

/// <summary>Syncs directories. Creating, renaming or deleting a file is durable only after its directory is synced.</summary>
internal static partial class DirectorySync
{
    private const int OpenReadOnly = 0;

    // FILE_FLAG_BACKUP_SEMANTICS, without which Windows opens no directory.
    private const FileOptions OpenDirectory = (FileOptions)0x02000000;

    /// <summary>Syncs a directory. On Windows it only tries to.</summary>
    /// <exception cref="IOException">The sync failed.</exception>
    public static void Sync(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            TrySyncOnWindows(path);
            return;
        }

        var descriptor = OpenFile(path, OpenReadOnly);
        if (descriptor < 0)
        {
            var error = Marshal.GetLastPInvokeError();
            throw new IOException($"cannot open the directory {path} (error {error})", error);
        }

        using var directory = new SafeFileHandle(descriptor, ownsHandle: true);
        FileSync.Sync(directory, path);
    }

    /// <summary>Durably creates a directory and any missing parents.</summary>
    /// <exception cref="IOException">Creating or syncing failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public static void Create(string path)
    {
        // Always sync the parent: an earlier attempt may have stopped between creating and syncing.
        List<string> changed = [];
        string? directory = path;
        do
        {
            var exists = Directory.Exists(directory);
            directory = Path.GetDirectoryName(directory);
            if (directory is null || (exists && changed.Count > 0))
                break;
            changed.Add(directory);
        }
        while (true);

        OwnerFiles.CreateDirectory(path);
        foreach (var parent in changed)
            Sync(parent);
    }

    // NTFS writes a rename to its journal only after some seconds, so a power failure could bring back an old vote.
    private static void TrySyncOnWindows(string path)
    {
        try
        {
            using var directory = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete, OpenDirectory);
            RandomAccess.FlushToDisk(directory);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Network shares cannot sync a directory, and the parent of the data directory may not be writable.
        }
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int OpenFile(string path, int flags);
}
