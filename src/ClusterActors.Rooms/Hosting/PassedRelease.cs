using System.Text;
using Akka.Event;
using ClusterActors.Store.Files;

namespace ClusterActors.Rooms.Hosting;

/// <summary>
/// The file in a worker's folder with the hash of the release that has last passed the <see cref="ShapeCheck"/> there, as ASCII text.
/// Its methods block on the disk.
/// </summary>
/// <param name="path">The absolute path.</param>
/// <param name="log">Gets a failure. That only makes a later start wait for the stored shapes.</param>
internal sealed class PassedRelease(string path, ILoggingAdapter log)
{
    public const string FileName = "passed-release";

    private const int MaxBytes = 64;

    private readonly DurableFile _file = new(path, MaxBytes);

    public bool Is(string release)
    {
        try
        {
            return _file.Read() is { } bytes && Encoding.ASCII.GetString(bytes) == release;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            // The write after the check replaces the file, or reports the cause.
            return false;
        }
    }

    public void Write(string release)
    {
        try
        {
            _file.Write(Encoding.ASCII.GetBytes(release));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.Warning("The release is not recorded in {File}, so the next start must wait for the stored shapes: {Problem}", path, failure.Message);
        }
    }
}
