using System.Text;
using Akka.Event;
using Akka.Util;
using ClusterActors.Protocol;

namespace ClusterActors.Core.Logs;

/// <summary>
/// Writes the log to the console (<c>akka.stdout-logger-class</c>). It uses colours only on a terminal, and only those that are
/// readable on light and dark backgrounds. Text from a peer cannot start a log line.
/// </summary>
internal sealed class ConsoleLogger : MinimalLogger
{
    private const string Indent = "    ";

    private static readonly bool IsColoured =
        !Console.IsOutputRedirected
        && string.IsNullOrEmpty(Environment.GetEnvironmentVariable("NO_COLOR"))
        && Environment.GetEnvironmentVariable("TERM") != "dumb";

    /// <summary>Writes text on its own lines, between log events.</summary>
    public static void Write(string text, ConsoleColor? colour = null) => ConsoleQueue.Shared.Write(() => StandardOutWriter.WriteLine(text, colour), Warn);

    /// <summary>Writes text to standard error.</summary>
    public static void WriteError(string text) => ConsoleQueue.Shared.Write(() => Console.Error.WriteLine(text), Warn);

    /// <summary>Info and debug use the terminal's own colour, the only one that is readable everywhere.</summary>
    public static ConsoleColor? ColourOf(LogLevel level) => level switch
    {
        LogLevel.ErrorLevel => ConsoleColor.Red,
        LogLevel.WarningLevel => ConsoleColor.DarkYellow,
        _ => null,
    };

    /// <summary>Removes control characters and indents every line but the first.</summary>
    public static string Lines(string text)
    {
        if (!text.Contains('\n', StringComparison.Ordinal))
            return Wording.WithoutControls(text);
        var lines = new StringBuilder(text.Length);
        foreach (var line in text.Split('\n'))
        {
            if (lines.Length > 0)
                lines.AppendLine().Append(line.StartsWith("  ", StringComparison.Ordinal) ? "" : Indent);
            lines.Append(Wording.WithoutControls(line.TrimEnd('\r').Replace("\t", Indent, StringComparison.Ordinal)));
        }

        return lines.ToString();
    }

    /// <inheritdoc/>
    protected override void Log(object message)
    {
        if (message is not LogEvent entry)
            Write(Lines(message.ToString() ?? ""));
        else if (Filter.ShouldTryKeepMessage(entry, out var text))
            Write(Journal.Output(entry.LogLevel(), Lines(text)), IsColoured ? ColourOf(entry.LogLevel()) : null);
    }

    private static void Warn(string text) => StandardOutWriter.WriteLine(Journal.Output(LogLevel.WarningLevel, $"[WARNING] {text}"));
}

/// <summary>
/// Formats log messages for all loggers (<c>akka.logger-formatter</c>). Values may come from a peer, so they are truncated and
/// cannot contain line breaks or terminal control characters. Only a stack trace keeps its lines, which are indented.
/// </summary>
internal sealed class LogFormatter : ILogMessageFormatter
{
    /// <summary>The maximum length of one value.</summary>
    public const int MaxValueLength = 1000;

    private const int MaxTraceLength = 16 * MaxValueLength;

    // Properties that hold names and ids chosen by peers.
    private static readonly string[] Names = ["Node", "By", "Seq", "Origin", "Owner", "Informant"];

    /// <inheritdoc/>
    public string Format(string format, params object[] args) => Format(format, (IEnumerable<object>)args);

    /// <inheritdoc/>
    public string Format(string format, IEnumerable<object> args)
    {
        var (plain, at) = (new List<object>(), 0);
        foreach (var value in args ?? [])
            plain.Add(Plain(value, isName: Names.Contains(NextName(format, ref at))));
        return SemanticLogMessageFormatter.Instance.Format(format, plain.ToArray());
    }

    // Numbers and times are safe, and may have a format specifier.
    private static object Plain(object? value, bool isName)
    {
        if (value is null or IFormattable)
            return value!;
        var text = value.ToString() ?? "";

        // Akka.NET and other libraries also pass exceptions as values, or as part of a text.
        if (!isName && (value is Exception || text.Contains("\n   at ", StringComparison.Ordinal)))
            return ConsoleLogger.Lines(Wording.Shortened(text, MaxTraceLength));
        text = Wording.Shortened(text, MaxValueLength);
        return isName ? Wording.Name(text) : Wording.WithoutControls(text);
    }

    /// <summary>Returns the name of the next placeholder.</summary>
    private static string NextName(string format, ref int at)
    {
        while (at < format.Length - 1)
        {
            var open = format.IndexOf('{', at);
            if (open < 0 || open == format.Length - 1)
                break;
            at = open + 2;
            if (format[open + 1] == '{')
                continue;
            var end = format.IndexOf('}', open);
            at = end < 0 ? format.Length : end + 1;
            return end < 0 ? "" : format[(open + 1)..end];
        }

        at = format.Length;
        return "";
    }
}
