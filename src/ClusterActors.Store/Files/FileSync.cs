using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace ClusterActors.Store.Files;

/// <summary>Makes a file durable. On Unix, .NET's own methods do not report a failed sync.</summary>
internal static partial class FileSync
{
    // The same on Linux and macOS.
    private const int Interrupted = 4;
    private const int InputOutputError = 5;
    private const int NoSpace = 28;

    /// <summary>Writes the buffer of a stream, and syncs its file.</summary>
    /// <exception cref="IOException">The write or the sync failed. The content on disk is unknown.</exception>
    public static void Sync(FileStream file)
    {
        file.Flush();
        Sync(file.SafeFileHandle, file.Name);
    }

    /// <summary>Syncs an open file or directory.</summary>
    /// <exception cref="IOException">The sync failed. On Unix, its <see cref="Exception.HResult"/> is the error number.</exception>
    public static void Sync(SafeFileHandle file, string path)
    {
        while (!OperatingSystem.IsWindows() && SyncFile(file) != 0)
        {
            if (Marshal.GetLastPInvokeError() is not Interrupted and var error)
                throw new IOException($"cannot sync {path} to disk: {new Win32Exception(error).Message}", error);
        }

        // On macOS, only this flushes the cache of the drive.
        if (!OperatingSystem.IsLinux())
            RandomAccess.FlushToDisk(file);
    }

    /// <summary>Whether a sync failed because the disk did, and not because the file system lacks the operation.</summary>
    public static bool IsDiskFailure(IOException failure) => failure.HResult is InputOutputError or NoSpace;

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int SyncFile(SafeFileHandle descriptor);
}
