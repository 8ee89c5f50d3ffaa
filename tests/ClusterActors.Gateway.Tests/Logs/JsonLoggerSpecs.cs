using System.Text.Json;
using Akka.Event;
using ClusterActors.Core.Logs;

namespace ClusterActors.Gateway.Tests.Logs;

public class JsonLoggerSpecs
{
    private static JsonElement Read(LogEvent entry)
    {
        var line = JsonLogger.Line(entry);
        Assert.DoesNotContain('\n', line);
        return JsonElement.Parse(line);
    }

    private sealed class Catcher() : LoggingAdapterBase(new LogFormatter())
    {
        public object? Caught { get; private set; }

        public override bool IsDebugEnabled => true;

        public override bool IsInfoEnabled => true;

        public override bool IsWarningEnabled => true;

        public override bool IsErrorEnabled => true;

        protected override void NotifyLog(LogLevel logLevel, object message, Exception? cause = null) => Caught = message;
    }

    [Fact]
    public void A_line_contains_the_time_level_source_message_and_values()
    {
        var log = new Catcher();
        log.Warning("server {Node} on link {Link} left after {Time}", "worker-1", 7, TimeSpan.FromSeconds(1.5));
        var entry = new Warning(null, "akka://cluster-actors/user/manager", typeof(object), log.Caught);
        var line = Read(entry);

        Assert.Equal("warning", line.GetProperty("level").GetString());
        Assert.Equal("/user/manager", line.GetProperty("source").GetString());
        Assert.StartsWith("server worker-1 on link 7 left after", line.GetProperty("message").GetString(), StringComparison.Ordinal);
        Assert.Equal(entry.Timestamp, line.GetProperty("time").GetDateTime(), TimeSpan.FromMilliseconds(1));
        var values = line.GetProperty("values");
        Assert.Equal("worker-1", values.GetProperty("node").GetString());
        Assert.Equal(7, values.GetProperty("link").GetInt32());
        Assert.Equal(1.5, values.GetProperty("time").GetDouble());
    }

    [Fact]
    public void A_multiline_exception_is_escaped_into_one_JSON_line() =>
        Assert.Contains("\nno", Read(new Error(new InvalidOperationException("yes\nno"), "x", typeof(object), "it failed")).GetProperty("exception").GetString(), StringComparison.Ordinal);

    [Fact]
    public void A_message_without_arguments_has_no_values_property() =>
        Assert.False(Read(new Info(null, "x", typeof(object), "all is well")).TryGetProperty("values", out _));
}
