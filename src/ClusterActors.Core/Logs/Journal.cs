using Akka.Event;

namespace ClusterActors.Core.Logs;

/// <summary>Gives console lines their priority in systemd's journal, which otherwise files all of them as "info".</summary>
internal static class Journal
{
    private static readonly bool IsOutput = IsConnected(descriptor: 1);
    private static readonly bool IsError = IsConnected(descriptor: 2);

    /// <summary>Prepares text for the standard output. It is unchanged unless that leads to the journal.</summary>
    public static string Output(LogLevel level, string text) => IsOutput ? WithPriority(level, text) : text;

    /// <summary>Prepares text for the standard error. It is unchanged unless that leads to the journal.</summary>
    public static string Error(string text) => IsError ? WithPriority(LogLevel.ErrorLevel, text) : text;

    /// <summary>Starts every line with a syslog priority, because the journal makes an entry of each line.</summary>
    public static string WithPriority(LogLevel level, string text)
    {
        var prefix = level switch
        {
            LogLevel.ErrorLevel => "<3>",
            LogLevel.WarningLevel => "<4>",
            LogLevel.DebugLevel => "<7>",
            _ => "<6>",
        };
        return prefix + text.Replace("\n", "\n" + prefix, StringComparison.Ordinal);
    }

    // JOURNAL_STREAM is DEVICE:INODE of the journal's socket. A process inherits the variable even if its output is redirected.
    private static bool IsConnected(int descriptor) =>
        Environment.GetEnvironmentVariable("JOURNAL_STREAM")?.Split(':') is [_, var inode]
        && new FileInfo($"/proc/self/fd/{descriptor}").LinkTarget == $"socket:[{inode}]";
}
