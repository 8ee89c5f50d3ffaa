using System.Globalization;

namespace ClusterActors.Protocol.Frames;

/// <summary>
/// The end of a close reason that tells a client when to reconnect: <c>; reconnect-within=100</c> (PROTOCOL.md section 7.1).
/// </summary>
internal static class ReconnectHint
{
    private const string Mark = "; reconnect-within=";
    private const uint MaxMilliseconds = 60_000;

    /// <summary>Returns a close reason that asks the client to reconnect at a random time within a period.</summary>
    public static string Append(string reason, TimeSpan within) =>
        string.Create(CultureInfo.InvariantCulture, $"{reason}{Mark}{(long)within.TotalMilliseconds}");

    /// <summary>Returns the period of a close frame, at most a minute, or <see langword="null"/> if it has none.</summary>
    public static TimeSpan? Read(int code, string? reason) =>
        code == CloseCode.GoingAway && reason?.LastIndexOf(Mark, StringComparison.Ordinal) is >= 0 and var at
        && uint.TryParse(reason.AsSpan(at + Mark.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var milliseconds)
            ? TimeSpan.FromMilliseconds(Math.Min(milliseconds, MaxMilliseconds))
            : null;
}
