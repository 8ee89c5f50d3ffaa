using System.Runtime.InteropServices;

namespace ClusterActors.Store.Files;

/// <summary>Measures the disk of a directory.</summary>
internal static partial class DiskSpace
{
    /// <summary>Returns the bytes that this user can still write there.</summary>
    /// <exception cref="IOException">The directory does not exist, or its disk has failed.</exception>
    public static long FreeBytes(string directory)
    {
        if (!OperatingSystem.IsWindows())
            return new DriveInfo(directory).AvailableFreeSpace;

        // DriveInfo knows only drive letters. It refuses a network path, and measures the wrong disk for a volume that is mounted in a folder.
        return GetFreeSpace(Path.TrimEndingDirectorySeparator(directory) + Path.DirectorySeparatorChar, out var available, out _, out _)
            ? available
            : throw new IOException($"cannot read the free space of {directory}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    [LibraryImport("kernel32.dll", EntryPoint = "GetDiskFreeSpaceExW", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool GetFreeSpace(string directory, out long available, out long total, out long free);
}
