using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using Akka.Event;

namespace ClusterActors.Core.Logs;

/// <summary>
/// Writes one JSON object per line to the console (<c>log.format = json</c>): <c>time</c>, <c>level</c>, <c>source</c>,
/// <c>message</c>, and optionally <c>values</c> and <c>exception</c>.
/// </summary>
internal sealed class JsonLogger : MinimalLogger
{
    private static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.Create(UnicodeRanges.All) };

    /// <summary>Writes a line that belongs to no actor system.</summary>
    public static void Write(LogLevel level, string source, string message, DateTimeOffset time) =>
        WriteLine(Journal.Output(level, Line(time.UtcDateTime, level, source, message, null, null)));

    public static string Line(LogEvent entry)
    {
        ArgumentNullException.ThrowIfNull(entry);
        var message = entry.Message is LogMessage text ? text : null;
        return Line(entry.Timestamp, entry.LogLevel(), entry.LogSource, entry.Message?.ToString() ?? "", message, entry.Cause);
    }

    /// <inheritdoc/>
    protected override void Log(object message)
    {
        if (message is not LogEvent entry)
            WriteLine(Line(TimeProvider.System.GetUtcNow().UtcDateTime, LogLevel.InfoLevel, "", message.ToString() ?? "", null, null));
        else if (Filter.ShouldTryKeepMessage(entry, out _))
            WriteLine(Journal.Output(entry.LogLevel(), Line(entry)));
    }

    private static void WriteLine(string line) => ConsoleQueue.Shared.Write(() => Console.WriteLine(line), Warn);

    private static void Warn(string text) =>
        Console.WriteLine(Journal.Output(
            LogLevel.WarningLevel, Line(TimeProvider.System.GetUtcNow().UtcDateTime, LogLevel.WarningLevel, "", text, null, null)));

    private static string Line(DateTime time, LogLevel level, string source, string message, LogMessage? template, Exception? cause)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, Options))
        {
            json.WriteStartObject();
            json.WriteString("time", time.ToUniversalTime().ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture));
            json.WriteString("level", Word(level));
            json.WriteString("source", ActorPathOf(source));
            json.WriteString("message", message);
            if (template?.PropertyNames.Count > 0)
                WriteValues(json, template);
            if (cause is not null)
                json.WriteString("exception", cause.ToString());
            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    private static void WriteValues(Utf8JsonWriter json, LogMessage message)
    {
        json.WriteStartObject("values");
        foreach (var (name, value) in message.GetProperties())
        {
            json.WritePropertyName(JsonNamingPolicy.CamelCase.ConvertName(name));
            switch (value)
            {
                case null:
                    json.WriteNullValue();
                    break;
                case bool flag:
                    json.WriteBooleanValue(flag);
                    break;
                case byte or short or ushort or int or uint or long:
                    json.WriteNumberValue(Convert.ToInt64(value, CultureInfo.InvariantCulture));
                    break;
                case double number when double.IsFinite(number):
                    json.WriteNumberValue(number);
                    break;
                case TimeSpan time:
                    json.WriteNumberValue(time.TotalSeconds);
                    break;
                default:
                    json.WriteStringValue(Protocol.Wording.Shortened(Convert.ToString(value, CultureInfo.InvariantCulture) ?? "", LogFormatter.MaxValueLength));
                    break;
            }
        }

        json.WriteEndObject();
    }

    private static string Word(LogLevel level) => level switch
    {
        LogLevel.DebugLevel => "debug",
        LogLevel.InfoLevel => "info",
        LogLevel.WarningLevel => "warning",
        _ => "error",
    };

    /// <summary>The path of an actor, without the name of its actor system.</summary>
    private static string ActorPathOf(string source)
    {
        const string scheme = "akka://";
        var path = source.StartsWith(scheme, StringComparison.Ordinal) ? source.IndexOf('/', scheme.Length) : -1;
        return path > 0 ? source[path..] : source;
    }
}
