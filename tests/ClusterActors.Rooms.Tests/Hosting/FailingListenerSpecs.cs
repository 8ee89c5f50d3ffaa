using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Event;
using Akka.Hosting.Logging;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Telemetry;
using ClusterActors.Protocol.Activity;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace ClusterActors.Rooms.Tests;

/// <summary>A listener or a logger of the application that throws stops no work, and is reported.</summary>
[Collection(nameof(TraceSpecs))]
public class FailingListenerSpecs
{
    private sealed class Provider(string failsIn, ConcurrentQueue<string> lines) : ILoggerProvider, ILogger
    {
        private sealed class Scope(Provider provider) : IDisposable
        {
            public void Dispose() => provider.Pass("end");
        }

        public ILogger CreateLogger(string categoryName) => Pass("create");

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => new Scope(Pass("begin"));

        public bool IsEnabled(LogLevel logLevel) => Pass("enabled") is not null;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            Pass("log");
            lines.Enqueue(formatter(state, exception));
        }

        public void Dispose()
        {
        }

        private Provider Pass(string step) => step == failsIn ? throw new FormatException(Problem) : this;
    }

    private sealed class LogReader : ReceiveActor
    {
        public LogReader(ConcurrentQueue<string> lines) => Receive<LogEvent>(line => lines.Enqueue($"{line.Message}"));
    }

    private const string Problem = "The listener has no request.";

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(20);

    private readonly ConcurrentQueue<string> _lines = new();

    [Theory]
    [InlineData("sample")]
    [InlineData("start")]
    [InlineData("stop")]
    public async Task Calls_saves_alarms_jobs_and_projections_go_on_when_a_listener_of_spans_throws(string when)
    {
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "ClusterActors.Rooms",
            Sample = (ref _) => when == "sample" ? throw new FormatException(Problem) : ActivitySamplingResult.AllDataAndRecorded,
            ActivityStarted = when == "start" ? _ => throw new FormatException(Problem) : null,
            ActivityStopped = when == "stop" ? _ => throw new FormatException(Problem) : null,
        };
        ActivitySource.AddActivityListener(listener);
        await using var rig = await new ProjectionRig().StartAsync();

        await WorkAsync(rig.Rooms, "traces");

        await rig.Table.ShowsAsync("a=2");
        Assert.Contains(_lines, line => line.Contains("traces has thrown", StringComparison.Ordinal) && line.Contains(Problem, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Work_and_its_failures_go_on_when_a_listener_of_metrics_throws()
    {
        await using var rooms = new RoomHarness();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Scope == rooms.System && !instrument.IsObservable)
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, _, _, _) => throw new FormatException(Problem));
        listener.SetMeasurementEventCallback<double>((_, _, _, _) => throw new FormatException(Problem));
        listener.Start();

        await WorkAsync(rooms, "metrics");

        var failure = await Assert.ThrowsAsync<RoomException>(() => rooms.RunAsync(_ => throw new IOException("down")).WaitAsync(Limit));
        Assert.Equal(typeof(IOException).FullName, failure.ExceptionType);
        Assert.Contains(_lines, line => line.Contains(Problem, StringComparison.Ordinal));
        var (metrics, before) = (NodeMetrics.Of(rooms.System), FailuresOf(rooms.System, "metrics"));
        metrics.Hubs.MethodOf("Hub", "Method", isHosted: true).CallEnded(Stopwatch.GetTimestamp(), CallResult.Success, failure: null);
        metrics.HandlerDuration.End(metrics.HandlerDuration.Begin());
        metrics.TimeInQueue.End(metrics.TimeInQueue.Begin());
        metrics.ConnectionDuration.Record(1);
        metrics.SyncDuration.Record(1);
        metrics.CountRepair(StoreRepair.Damaged);
        metrics.Reloads.Add(1);
        metrics.TokenKeyLoads.Add(1);
        Assert.True(FailuresOf(rooms.System, "metrics") >= before + 8);
    }

    [Theory]
    [InlineData("create")]
    [InlineData("begin")]
    [InlineData("end")]
    public async Task A_job_runs_once_when_its_log_scope_throws(string when)
    {
        using var provider = new Provider(when, _lines);
        var script = new Script();
        await using var rooms = new RoomHarness(script: script, services: services => script.AddTo(services.AddLogging(log => log.AddProvider(provider))));

        await WorkAsync(rooms, "logs");
    }

    [Theory]
    [InlineData("enabled")]
    [InlineData("log")]
    public async Task The_other_providers_get_the_lines_of_the_node_when_one_throws(string when)
    {
        using Provider broken = new(when, new()), healthy = new("", _lines);
        using var factory = LoggerFactory.Create(log => log.AddProvider(broken).AddProvider(healthy));
        using var system = ActorSystem.Create("logs", ActorSystemSetup.Create(new LoggerFactorySetup(factory)));
        var (logger, before) = (system.ActorOf(Props.Create<HostLogger>()), FailuresOf(system, "logs"));

        logger.Tell(new Warning("test", typeof(Room), "text"));
        await logger.Ask<ActorIdentity>(new Identify(null), Eventually.Limit);

        Assert.Equal(["text"], _lines);
        Assert.True(FailuresOf(system, "logs") > before);
    }

    private static long FailuresOf(ActorSystem system, string signal)
    {
        var (meter, count) = (NodeMetrics.Of(system).Meter, 0L);
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == meter && instrument.Name == "clusteractors.telemetry.failures")
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, value, tags, _) => count += Equals(tags[0].Value, signal) ? value : 0);
        listener.Start();
        listener.RecordObservableInstruments();
        return count;
    }

    /// <summary>Makes a call that saves and sets an alarm, which starts a job.</summary>
    private async Task WorkAsync(RoomHarness rooms, string signal)
    {
        rooms.System.EventStream.Subscribe<Error>(rooms.System.ActorOf(Props.Create(() => new LogReader(_lines))));
        Core.Logs.LogLevels.Of(rooms.System).Configure(Akka.Event.LogLevel.ErrorLevel);
        var before = FailuresOf(rooms.System, signal);
        rooms.Script.OnDue = (room, _) => room.Jobs.Start("mail", new Work($"{room.Add()}"));

        await rooms.RunAsync(room =>
        {
            room.History.Append(room.Add());
            room.Alarms.Set("remind", TimeSpan.Zero);
        }).WaitAsync(Limit);

        await JobRig.UntilAsync(
            async () => await rooms.RunAsync((room, _) => Task.FromResult($"{room.State.Count} {room.Jobs.IsActive("mail")}")) == "2 False");
        Assert.Equal(["job mail 1"], rooms.Script.Events.Where(each => each.StartsWith("job", StringComparison.Ordinal)));
        Assert.Empty(rooms.Failures);
        Assert.True(FailuresOf(rooms.System, signal) > before);
        await Eventually.HoldsAsync(() => signal == "logs" || !_lines.IsEmpty, "the failure is logged");
    }
}
