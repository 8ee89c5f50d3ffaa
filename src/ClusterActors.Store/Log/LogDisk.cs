using ClusterActors.Store.Files;

namespace ClusterActors.Store.Log;

/// <summary>A directory of the real disk.</summary>
/// <param name="path">The directory.</param>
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
            // Reserved now, so that a full disk is met here and not in the middle of a group; file systems that cannot do it do not fail.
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

    public void Rename(string from, string to) => Run("rename", PathOf(from), () => File.Move(PathOf(from), PathOf(to), overwrite: true));

    public void Delete(string name) => Run("delete", PathOf(name), () => File.Delete(PathOf(name)));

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

    /// <summary>Whether an exception is how the system says that it cannot.</summary>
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

/// <summary>The directory of a log. Every method throws <see cref="LogFailedException"/>, and nothing else, when the disk refuses.</summary>
internal interface ILogDisk
{
    /// <summary>The whole path of a file, for messages.</summary>
    string PathOf(string name);

    /// <summary>The names of the files that are there; none when there is no directory.</summary>
    IReadOnlyList<string> Names();

    /// <summary>Creates the directory, durably, unless it is there.</summary>
    void CreateDirectory();

    /// <summary>Creates a file of that many zeros, whose space is reserved; replaces one of that name.</summary>
    ILogFile Create(string name, long bytes);

    /// <summary>Opens an existing file for reading and writing. Windows fails if the file is already open for writing.</summary>
    ILogFile Open(string name);

    /// <summary>Opens an existing file for reading only. The file may be open for writing at the same time.</summary>
    ILogFile OpenRead(string name);

    /// <summary>Renames a file and replaces any file of the new name. Windows fails if the replaced file is open.</summary>
    void Rename(string from, string to);

    /// <summary>Deletes a file.</summary>
    void Delete(string name);

    /// <summary>Returns when what was created, renamed and deleted is so on the disk.</summary>
    void SyncNames();
}

/// <summary>A file of a log. Every method throws <see cref="LogFailedException"/>, and nothing else, when the disk refuses.</summary>
internal interface ILogFile : IDisposable
{
    /// <summary>Bytes of the file.</summary>
    long Length { get; }

    /// <summary>Reads what is there from an offset on.</summary>
    /// <returns>Bytes read; less than asked for only at the end of the file.</returns>
    int Read(Span<byte> bytes, long offset);

    /// <summary>Writes all of it.</summary>
    void Write(ReadOnlySpan<byte> bytes, long offset);

    /// <summary>Writes at the end of a file that is filled, behind which stand zeros only; may wait until <see cref="Flush"/>, <see cref="Sync"/> or the end.</summary>
    void Append(ReadOnlySpan<byte> bytes, long offset);

    /// <summary>Gives the system what was appended: whoever opens the file finds it there.</summary>
    void Flush();

    /// <summary>Returns when all that was written is on the disk.</summary>
    /// <exception cref="LogSyncException">It is not.</exception>
    void Sync();
}
