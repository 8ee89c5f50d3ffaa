using System.ComponentModel;
using System.Runtime.InteropServices;
using Akka.Event;
using ClusterActors.Store.Files;
using Microsoft.Win32.SafeHandles;

namespace ClusterActors.Actors.Hosting;

/// <summary>
/// A node's directory below the data directory, in the hands of one process: two with one ballot could promise the same vote twice. The
/// system gives it back however the process ends.
/// </summary>
/// <remarks>
/// On Linux and macOS the lock is <c>flock</c>, which .NET takes as well for a file that is not shared, but leaves out without a word where
/// <c>DOTNET_SYSTEM_IO_DISABLEFILELOCKING</c> or the file system says so.
/// </remarks>
internal sealed partial class NodeFolderLock : IDisposable
{
    private const string Name = "lock";

    // <sys/file.h>, the same on Linux and macOS; "would block" has another number on each.
    private const int Exclusive = 2;
    private const int AtOnce = 4;
    private const int LinuxWouldBlock = 11;
    private const int MacWouldBlock = 35;

    private readonly FileStream _file;

    private NodeFolderLock(FileStream file) => _file = file;

    /// <summary>Takes the directory, which is created where it is missing. Nothing is written: a node starts on a full disk too, and promises nothing there.</summary>
    /// <param name="dataDirectory">Setting <c>dataDirectory</c>.</param>
    /// <param name="node">Node id.</param>
    /// <param name="log">Where it is noted that others can read the directory.</param>
    /// <exception cref="StartupException">It may not be written, another process has it, or its file system has no locks.</exception>
    public static NodeFolderLock Acquire(string dataDirectory, string node, ILoggingAdapter log)
    {
        var path = NodeFolder.PathOf(dataDirectory, node, Name);
        var directory = Path.GetDirectoryName(path)!;
        FileStream? file = null;
        try
        {
            OwnerFiles.CreateDirectory(directory);
            file = new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            OwnerFiles.Restrict(file.SafeFileHandle);
            if (!OperatingSystem.IsWindows() && Lock(file.SafeFileHandle, Exclusive | AtOnce) != 0)
                throw new IOException(WhyNot(Marshal.GetLastPInvokeError()));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            file?.Dispose();
            throw new StartupException(
                $"{directory}, where node {node} keeps what it has promised (dataDirectory), cannot be used: {failure.Message} "
                + "It must be writable, and belong to this node alone: another node needs another id (node) or another dataDirectory.");
        }

        if (OwnerFiles.IsOpenToOthers(directory))
            log.Warning("Every user of this machine can read {Directory}, where this node keeps its data; 'chmod 700 {Directory}' leaves it to its owner", directory, directory);
        return new NodeFolderLock(file);
    }

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();

    /// <summary>Why a lock was not given, in a sentence.</summary>
    /// <param name="error">What the system said (<c>errno</c>).</param>
    internal static string WhyNot(int error) => error is LinuxWouldBlock or MacWouldBlock
        ? "another process uses it."
        : $"its file system gives no lock ({new Win32Exception(error).Message}), so two processes could use it at once; "
            + "name a directory on a local disk, or mount this one with locks.";

    [LibraryImport("libc", EntryPoint = "flock", SetLastError = true)]
    private static partial int Lock(SafeFileHandle file, int operation);
}
