using Microsoft.Win32.SafeHandles;

namespace ClusterActors.Store.Files;

/// <summary>
/// Creates directories (mode 0700) and files (0600) that only the current user can read. Existing directories keep their
/// mode, because an operator may have changed it on purpose. On Windows, permissions are inherited from the parent.
/// </summary>
internal static class OwnerFiles
{
    private const UnixFileMode DirectoryMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    private const UnixFileMode FileMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Creates a directory and any missing parents.</summary>
    /// <param name="path">The directory. Nothing happens if it exists.</param>
    /// <exception cref="IOException">The creation failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public static void CreateDirectory(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path);
            return;
        }

        // One level at a time, because .NET applies the mode only to the last.
        if (Path.GetDirectoryName(Path.GetFullPath(path)) is { } above && !Directory.Exists(above))
            CreateDirectory(above);
        Directory.CreateDirectory(path, DirectoryMode);
    }

    /// <summary>Creates a file, or truncates an existing one.</summary>
    /// <param name="path">The file.</param>
    /// <param name="access">The caller's access.</param>
    /// <param name="share">The access that others may have meanwhile.</param>
    /// <exception cref="IOException">The creation failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public static FileStream Create(string path, FileAccess access, FileShare share)
    {
        var file = new FileStream(path, System.IO.FileMode.Create, access, share);
        Restrict(file.SafeFileHandle);
        return file;
    }

    /// <summary>Restricts an empty file to the user that owns it.</summary>
    /// <param name="file">The file, before anything is written to it.</param>
    public static void Restrict(SafeFileHandle file)
    {
        if (OperatingSystem.IsWindows())
            return;
        try
        {
            File.SetUnixFileMode(file, FileMode);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // This fails on file systems without modes (FAT, some network shares) and for another user's file. The
            // directory's mode then applies.
        }
    }

    /// <summary>Whether other users can read a file or list a directory. Always false in a container and on Windows.</summary>
    /// <param name="path">The file or directory.</param>
    public static bool IsOpenToOthers(string path)
    {
        if (OperatingSystem.IsWindows() || Environment.GetEnvironmentVariable("DOTNET_RUNNING_IN_CONTAINER") is "true" or "1")
            return false;
        try
        {
            if ((File.GetUnixFileMode(path) & UnixFileMode.OtherRead) == 0)
                return false;

            // Others cannot reach the path if any parent is closed to them.
            for (var directory = Path.GetDirectoryName(Path.GetFullPath(path)); directory is not null; directory = Path.GetDirectoryName(directory))
            {
                if ((File.GetUnixFileMode(directory) & UnixFileMode.OtherExecute) == 0)
                    return false;
            }

            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
