using ClusterActors.Store.Files;

namespace ClusterActors.Store.Log;

/// <summary>An <see cref="ILogDisk"/> in a file system directory.</summary>
internal sealed class LogDisk(string path) : ILogDisk
{
    private readonly string _directory = Path.GetFullPath(path);

    public string PathOf(string name) => Path.Combine(_directory, name);

    public IReadOnlyList<string> Names()
    {
        try
        {
            return [.. Directory.EnumerateFiles(_directory).Select(path => Path.GetFileName(path))];
        }
        catch (DirectoryNotFoundException)
        {
            return [];
        }
        catch (Exception failure) when (IsRefusal(failure))
        {
            throw new LogFailedException("list", _directory, failure);
        }
    }

    public void CreateDirectory() => Run("create", _directory, () => DirectorySync.Create(_directory));

    public ILogFile Create(string name, long bytes)
    {
        try
        {
            // Preallocate, so that a full disk fails here and not in the middle of a batch. File systems without
            // preallocation ignore it.
            var handle = File.OpenHandle(PathOf(name), FileMode.Create, FileAccess.ReadWrite, FileShare.Read | FileShare.Delete, FileOptions.None, bytes);
            try
            {
                OwnerFiles.Restrict(handle);
                RandomAccess.SetLength(handle, bytes);
                return new LogFile(PathOf(name), handle);
            }
            catch
            {
                handle.Dispose();
                throw;
            }
        }
        catch (Exception failure) when (IsRefusal(failure))
        {
            throw new LogFailedException("create", PathOf(name), failure);
        }
    }

    public ILogFile Open(string name) => Open(name, FileAccess.ReadWrite);

    public ILogFile OpenRead(string name) => Open(name, FileAccess.Read);

    public void Rename(string from, string to) => Run("rename", PathOf(from), () => BusyFiles.Move(PathOf(from), PathOf(to), overwrite: true));

    public void Delete(string name) => Run("delete", PathOf(name), () => BusyFiles.Delete(PathOf(name)));

    public void SyncNames()
    {
        try
        {
            DirectorySync.Sync(_directory);
        }
        catch (IOException failure)
        {
            throw new LogSyncException(_directory, failure);
        }
    }

    /// <summary>Whether an exception is a file system error.</summary>
    public static bool IsRefusal(Exception failure) => failure is IOException or UnauthorizedAccessException;

    private LogFile Open(string name, FileAccess access)
    {
        try
        {
            return new LogFile(PathOf(name), File.OpenHandle(PathOf(name), FileMode.Open, access, FileShare.ReadWrite | FileShare.Delete));
        }
        catch (Exception failure) when (IsRefusal(failure))
        {
            throw new LogFailedException("open", PathOf(name), failure);
        }
    }

    private static void Run(string operation, string path, Action action)
    {
        try
        {
            action();
        }
        catch (Exception failure) when (IsRefusal(failure))
        {
            throw new LogFailedException(operation, path, failure);
        }
    }
}

/// <summary>The directory of a log. Every method reports disk errors only as <see cref="LogFailedException"/>.</summary>
internal interface ILogDisk
{
    /// <summary>Returns the full path of a file, for messages.</summary>
    string PathOf(string name);

    /// <summary>Lists the file names; empty if the directory does not exist.</summary>
    IReadOnlyList<string> Names();

    /// <summary>Durably creates the directory if it does not exist.</summary>
    void CreateDirectory();

    /// <summary>Creates or replaces a preallocated, zero-filled file.</summary>
    ILogFile Create(string name, long bytes);

    /// <summary>Opens an existing file for reading and writing. Windows fails if the file is already open for writing.</summary>
    ILogFile Open(string name);

    /// <summary>Opens an existing file for reading only. The file may be open for writing at the same time.</summary>
    ILogFile OpenRead(string name);

    /// <summary>Renames a file and replaces any file of the new name. Windows fails if the replaced file is open.</summary>
    void Rename(string from, string to);

    void Delete(string name);

    /// <summary>Syncs the directory, which makes creations, renames and deletions durable.</summary>
    void SyncNames();
}

/// <summary>A file of a log. Every method reports disk errors only as <see cref="LogFailedException"/>.</summary>
internal interface ILogFile : IDisposable
{
    long Length { get; }

    /// <summary>Reads from an offset and returns the byte count, which is short only at the end of the file.</summary>
    int Read(Span<byte> bytes, long offset);

    void Write(ReadOnlySpan<byte> bytes, long offset);

    /// <summary>
    /// Writes at the end of the data, after which the file has only zeros. May buffer until <see cref="Flush"/>,
    /// <see cref="Sync"/> or disposal.
    /// </summary>
    void Append(ReadOnlySpan<byte> bytes, long offset);

    /// <summary>Passes buffered appends to the operating system, so that other readers of the file see them.</summary>
    void Flush();

    /// <summary>Blocks until all writes are durable.</summary>
    /// <exception cref="LogSyncException">The sync failed.</exception>
    void Sync();
}
