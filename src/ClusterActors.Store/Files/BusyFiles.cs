using System.Diagnostics;

namespace ClusterActors.Store.Files;

/// <summary>
/// Renames and deletes files and directories. Windows refuses that while another program has one of the files open, as virus
/// scanners and indexers do with new files. These methods then block and try again, for up to 2 s.
/// </summary>
internal static class BusyFiles
{
    private const int AccessDenied = unchecked((int)0x80070005);
    private const int SharingViolation = unchecked((int)0x80070020);

    // A deleted file stays in its directory until it is closed.
    private const int DirectoryNotEmpty = unchecked((int)0x80070091);

    private static readonly TimeSpan Limit = OperatingSystem.IsWindows() ? TimeSpan.FromSeconds(2) : TimeSpan.Zero;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    public static void Move(string from, string to, bool overwrite) => Retry(() => File.Move(from, to, overwrite), Limit);

    public static void Delete(string path) => Retry(() => File.Delete(path), Limit);

    public static void MoveDirectory(string from, string to) => Retry(() => Directory.Move(from, to), Limit);

    public static void DeleteDirectory(string path) => Retry(() => Directory.Delete(path, recursive: true), Limit);

    /// <summary>Repeats an operation while it fails because a file is open, and throws its last error after the limit.</summary>
    internal static void Retry(Action operation, TimeSpan limit)
    {
        for (var begun = Stopwatch.GetTimestamp(); ; Thread.Sleep(Interval))
        {
            try
            {
                operation();
                return;
            }
            catch (Exception failure) when (failure.HResult is AccessDenied or SharingViolation or DirectoryNotEmpty && Stopwatch.GetElapsedTime(begun) < limit)
            {
                // The other program is expected to close the file soon.
            }
        }
    }
}
