using Akka.Event;
using ClusterActors.Core.Logs;

namespace ClusterActors.Gateway.Tests.Logs;

public class JournalSpecs
{
    [Theory]
    [InlineData(LogLevel.ErrorLevel, "<3>failed\n<3>   at Main")]
    [InlineData(LogLevel.WarningLevel, "<4>failed\n<4>   at Main")]
    [InlineData(LogLevel.InfoLevel, "<6>failed\n<6>   at Main")]
    [InlineData(LogLevel.DebugLevel, "<7>failed\n<7>   at Main")]
    public void Every_line_gets_the_priority_of_its_level(LogLevel level, string expected) =>
        Assert.Equal(expected, Journal.WithPriority(level, "failed\n   at Main"));
}
