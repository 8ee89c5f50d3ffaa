using System.Text.RegularExpressions;

namespace ClusterActors.Node.Dev;

/// <summary>Selects the lines that <c>dev</c> shows of an application's default console log: errors, its own entries, and failures in its rooms.</summary>
internal sealed partial class DevInstanceLog
{
    private const string OfRooms = @": ClusterActors\.Actors\.Rooms\.Room\[\d+\]";

    private string? _header;
    private bool _showsEntry;

    /// <summary>Reads the next line, and returns the lines to show now.</summary>
    /// <param name="line">A line of the standard output.</param>
    /// <param name="isStarting">Whether the fleet has not been ready yet. <c>dev</c> reports a slow start itself.</param>
    public string[] Read(string line, bool isStarting)
    {
        // The entries of rooms share a category, so their message decides.
        if (HeaderOfRooms().IsMatch(line))
        {
            _header = line;
            return [];
        }

        string[] lines = _header is null ? [line] : [_header, line];
        _header = null;

        // An indented line continues the entry before it.
        if (string.Concat(lines) is not ([] or [' ', ..]) and var entry)
            _showsEntry = RoomFailure().IsMatch(entry) || !(Routine().IsMatch(entry) || (isStarting && IsOfSlowStart(entry)));
        return _showsEntry ? lines : [];
    }

    private static bool IsOfSlowStart(string entry) => SlowStore().IsMatch(entry) || KeyRingPreload().IsMatch(entry);

    [GeneratedRegex($"^(warn|fail){OfRooms}$")]
    private static partial Regex HeaderOfRooms();

    // Only this warning has the stack trace of the room's code.
    [GeneratedRegex($"^warn{OfRooms} +Room ")]
    private static partial Regex RoomFailure();

    [GeneratedRegex($"^fail{OfRooms} +Rooms cannot run here.*: no reply within ")]
    private static partial Regex SlowStore();

    // Data Protection reads its keys before the fleet store is up. It reads them again for the first request, and logs a lasting failure then.
    [GeneratedRegex(@"^(fail|info): Microsoft\.AspNetCore\.DataProtection\.(KeyManagement\.KeyRingProvider\[48\]|Internal\.DataProtectionHostedService\[)")]
    private static partial Regex KeyRingPreload();

    [GeneratedRegex(@"^((info|warn): (Akka|ClusterActors)\b|info: Microsoft\.Hosting\.Lifetime)")]
    private static partial Regex Routine();
}
