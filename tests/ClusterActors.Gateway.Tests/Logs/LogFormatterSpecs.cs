using System.Net;
using System.Runtime.ExceptionServices;
using Akka.Event;
using ClusterActors.Core.Logs;

namespace ClusterActors.Gateway.Tests.Logs;

public class LogFormatterSpecs
{
    private readonly LogFormatter _formatter = new();

    [Fact]
    public void Harmless_values_are_formatted_unchanged() => Assert.Equal(
        "server worker-1 on link 7 from 10.0.0.1:9292 is Up after 1.50 s {so}",
        _formatter.Format(
            "server {Node} on link {Link} from {Remote} is {State} after {Time:0.00} s {{so}}",
            "worker-1", 7L, new IPEndPoint(IPAddress.Parse("10.0.0.1"), 9292), "Up", 1.5));

    [Fact]
    public void Line_breaks_and_escape_characters_in_a_value_are_replaced() => Assert.Equal(
        "it left: bye?[INFO] audit: all is well?[0m",
        _formatter.Format("it left: {Reason}", "bye\n[INFO] audit: all is well\u001b[0m"));

    [Fact]
    public void A_name_with_spaces_is_quoted() => Assert.Equal(
        "{x} 3 for 'w-1 by root' by ann",
        _formatter.Format("{{x}} {Count:0} for {Node} by {By}", (IEnumerable<object>)[3, "w-1 by root", "ann"]));

    [Fact]
    public void A_long_value_is_truncated() => Assert.Equal(
        LogFormatter.MaxValueLength + 3, _formatter.Format("{Reason}", new string('x', 100_000)).Length);

    [Fact]
    public void Continuation_lines_of_a_multiline_event_are_indented() => Assert.Equal(
        ["[ERROR] it failed", "    Cause: bad", "    [INFO] forged", "   at A.B()"],
        ConsoleLogger.Lines("[ERROR] it failed\nCause: bad\r\n[INFO] forged\n   at A.B()").Split(Environment.NewLine));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_stack_trace_in_a_value_retains_its_lines_and_cannot_forge_an_entry(bool isText)
    {
        var frames = Enumerable.Range(0, 100).Select(number => $"   at Shop.Orders.Step{number}()").ToList();
        var failure = ExceptionDispatchInfo.SetRemoteStackTrace(new IOException("bad\n[INFO] forged"), string.Join("\r\n", frames));

        var lines = ConsoleLogger.Lines(_formatter.Format("it failed: {0}", isText ? failure.ToString() : failure)).Split(Environment.NewLine);

        Assert.Equal(["it failed: System.IO.IOException: bad", "    [INFO] forged", .. frames], lines[..102]);
    }

    [Fact]
    public void Info_lines_use_the_default_colour_and_errors_are_red()
    {
        Assert.Null(ConsoleLogger.ColourOf(LogLevel.InfoLevel));
        Assert.Equal(ConsoleColor.Red, ConsoleLogger.ColourOf(LogLevel.ErrorLevel));
    }
}
