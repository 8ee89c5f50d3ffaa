using System.Runtime.InteropServices;
using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Store.Files;
using Microsoft.Win32.SafeHandles;

namespace ClusterActors.Core.Hosting;

/// <summary>
/// Locks a node's data directory for one process, because two processes with one ballot file could vote twice. The
/// operating system releases the lock however the process exits.
/// </summary>
/// <remarks>
/// On Linux and macOS this calls <c>flock</c>. .NET does too for an unshared file, but silently skips it if
/// <c>DOTNET_SYSTEM_IO_DISABLEFILELOCKING</c> is set or the file system does not support it.
/// </remarks>
internal sealed partial class NodeFolderLock : IDisposable
{
    // <sys/file.h>, the same on Linux and macOS; "would block" has another number on each.
    private const int Exclusive = 2;
    private const int NonBlocking = 4;
    private const int LinuxWouldBlock = 11;
    private const int MacWouldBlock = 35;
    private const int WindowsSharingViolation = unchecked((int)0x80070020);

    private readonly FileStream _file;

    private NodeFolderLock(FileStream file) => _file = file;

    /// <summary>
    /// Creates and locks the directory. It writes no data, so a node can start on a full disk, where it will not vote.
    /// </summary>
    /// <exception cref="StartupException">The directory is not writable, is locked, or is on a file system without
    /// locks.</exception>
    public static NodeFolderLock Acquire(string dataDirectory, string node, ILoggingAdapter log) =>
        TryAcquire(dataDirectory, node, log) ?? throw Unusable(NodeFolder.PathOf(dataDirectory, node, ""), node, DescribeLockError(LinuxWouldBlock));

    /// <summary>Like <see cref="Acquire"/>, but returns null if another process has the lock.</summary>
    public static NodeFolderLock? TryAcquire(string dataDirectory, string node, ILoggingAdapter log)
    {
        var path = NodeFolder.PathOf(dataDirectory, node, NodeFolder.LockName);
        var directory = Path.GetDirectoryName(path)!;
        FileStream? file = null;
        try
        {
            OwnerFiles.CreateDirectory(directory);
            file = new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            OwnerFiles.Restrict(file.SafeFileHandle);
            if (!OperatingSystem.IsWindows() && Lock(file.SafeFileHandle, Exclusive | NonBlocking) != 0)
            {
                var error = Marshal.GetLastPInvokeError();
                throw new IOException(DescribeLockError(error), error);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            file?.Dispose();
            var reason = failure is UnauthorizedAccessException ? $"{failure.Message} {FileObstacle.Advice}" : failure.Message;
            return failure.HResult is LinuxWouldBlock or MacWouldBlock or WindowsSharingViolation ? null : throw Unusable(directory, node, reason);
        }

        if (OwnerFiles.IsOpenToOthers(directory))
            log.Warning(
                "Every user of this machine can read {Directory}, where this node keeps its data; restrict access with 'chmod 700 {Directory}'",
                directory,
                directory);
        return new NodeFolderLock(file);
    }

    /// <summary>Whether a process has locked a node's directory. It creates no file.</summary>
    public static bool IsHeld(string dataDirectory, string node)
    {
        try
        {
            using var file = new FileStream(NodeFolder.PathOf(dataDirectory, node, NodeFolder.LockName), FileMode.Open, FileAccess.Read, FileShare.None);
            return !OperatingSystem.IsWindows() && Lock(file.SafeFileHandle, Exclusive | NonBlocking) != 0;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return failure.HResult is LinuxWouldBlock or MacWouldBlock or WindowsSharingViolation;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();

    /// <summary>Describes why locking failed with the given <c>errno</c>.</summary>
    internal static string DescribeLockError(int error) => error is LinuxWouldBlock or MacWouldBlock
        ? "another process uses it."
        : $"its file system does not support locks ({new Win32Exception(error).Message}), so two processes could use it concurrently; "
            + "choose a directory on a local disk, or mount this one with locks.";

    private static StartupException Unusable(string directory, string node, string reason) => new(
        $"{directory}, the data directory of node {node} (dataDirectory), cannot be used: {reason} "
        + "It must be writable, and belong to this node alone: another node needs another id (node) or another dataDirectory.");

    [LibraryImport("libc", EntryPoint = "flock", SetLastError = true)]
    private static partial int Lock(SafeFileHandle file, int operation);
}
