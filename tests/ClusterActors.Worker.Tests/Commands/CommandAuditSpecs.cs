using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Worker;
using ClusterActors.Protocol.Messages;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Worker.Tests.Commands;

public sealed class CommandAuditSpecs : IAsyncLifetime
{
    private readonly ActorSystem _system = ActorSystem.Create("audit", "akka { loglevel = INFO, stdout-loglevel = OFF, loggers = [] }");
    private readonly ConcurrentQueue<string> _log = new();

    private readonly FakeTimeProvider _time = new();

    public CommandAuditSpecs()
    {
        LogThrottle.Install(_system, _time);
        _system.EventStream.Subscribe(_system.ActorOf(LogKeeper.Props(_log)), typeof(LogEvent));
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _system.Terminate().WaitAsync(Eventually.Limit);

    [Theory]
    [InlineData("", "7001", "before none, after 7001")]
    [InlineData("7001", "", "before 7001, after none")]
    public async Task An_empty_port_list_is_logged_as_none(string before, string after, string words)
    {
        Write("s", Reply.Done(new Parameter("before", before), new Parameter("after", after), new Parameter("took", "1")));

        await HasLoggedAsync($"seq s: {words}, took 1 ms");
    }

    [Fact]
    public async Task Line_breaks_in_a_command_cannot_forge_an_audit_line()
    {
        Write("s\naudit: x", Reply.Failed("out-of-range", "a\r\nb"));

        await HasLoggedAsync("seq 's?audit: x': refused, out-of-range: a??b");
    }

    [Fact]
    public async Task Repeated_refusals_are_throttled_and_each_executed_command_is_logged()
    {
        for (var i = 0; i < 1000; i++)
            Write($"r{i}", Reply.Failed("out-of-range", "too many"));
        for (var i = 0; i < 3; i++)
            Write($"d{i}", Reply.Done(new Parameter("before", "1"), new Parameter("after", "2"), new Parameter("took", "1")));
        _time.Advance(LogThrottle.Interval);

        await HasLoggedAsync("seq r999: refused, out-of-range: too many (the last of 999 like it within a minute)");
        Assert.Equal(2, _log.Count(line => line.Contains("refused", StringComparison.Ordinal)));
        Assert.Equal(3, _log.Count(line => line.Contains("before 1, after 2", StringComparison.Ordinal)));
    }

    private void Write(string seq, Reply reply)
    {
        var request = new CommandRequest(new ServerCommand.OpenPort(7001)) { Seq = seq, By = "ann" };
        var call = new CommandCall(ActorRefs.Nobody, request, "10.0.0.1:9292");
        CommandAudit.Answered(Logging.GetLogger(_system, nameof(CommandAudit)), LogThrottle.Of(_system), "worker-1", new CommandEffect.Answer(call, reply));
    }

    private Task HasLoggedAsync(string end) => Eventually.HoldsAsync(
        () => _log.Any(line => line.EndsWith(end, StringComparison.Ordinal)), $"a log line that ends in: {end}");
}
