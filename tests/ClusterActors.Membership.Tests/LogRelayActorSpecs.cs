using System.Diagnostics.Metrics;
using Akka.Actor;
using Akka.Event;
using ClusterActors.ActorTestKit;

namespace ClusterActors.Membership.Tests;

public sealed class LogRelayActorSpecs : IDisposable
{
    private sealed class Node(string level)
        : ActorKit($"akka {{ loglevel = {level}, stdout-loglevel = OFF, loggers = [], coordinated-shutdown.default-phase-timeout = 2m }}");

    private readonly List<Node> _nodes = [];

    public void Dispose() => _nodes.ForEach(node => node.Dispose());

    /// <summary>What the loggers of a node hear when its membership logs this.</summary>
    private async Task<IReadOnlyList<string>> HearsAsync(string level, params LogEvent[] lines)
    {
        var node = new Node(level);
        _nodes.Add(node);
        node.Sys.EventStream.Subscribe(node.TestActor, typeof(LogEvent));
        var relay = node.Sys.ActorOf(LogRelayActor.Props(node.Sys));
        foreach (var line in lines)
            relay.Tell(line);
        relay.Tell(new Info("test", typeof(string), "the end"));

        var heard = new List<string>();
        while (heard is not [.., "the end"])
        {
            if (await node.ExpectMsgAsync<LogEvent>(Eventually.Limit) is { LogSource: var source } line && !source.Contains("log-relay", StringComparison.Ordinal) && line is not Debug)
                heard.Add(line.Message.ToString()!);
        }

        return heard;
    }

    private static Warning Unreachable(string address) => new("remoting (akka://cluster-actors)", typeof(string), $"Tried to associate with {address}");

    private static readonly Error Trace = new(new InvalidOperationException("x"), "akka://cluster-actors/system/endpointManager/writer-1", typeof(string), "Disassociated");

    [Fact]
    public async Task Repeated_Akka_Remote_warnings_are_logged_once_per_dead_server() =>
        Assert.Equal(
            ["Tried to associate with a", "Tried to associate with b", "the end"],
            await HearsAsync("INFO", Unreachable("a"), Trace, Unreachable("a"), Unreachable("b"), Trace, Unreachable("a")));

    [Fact]
    public async Task A_dropped_message_is_counted_and_is_logged_with_its_cause_once_for_each_type()
    {
        const string Live = "Transient association error (association remains live)";
        var counted = 0L;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "clusteractors.akka.dropped")
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>(
            (instrument, count, _, _) => counted += _nodes.Exists(node => node.Sys == instrument.Meter.Scope) ? count : 0);
        listener.Start();

        var heard = await HearsAsync("INFO", Oversized("Photo", 1), Oversized("Photo", 2), Trace, Oversized("Film", 3), Refused(), Refused());

        Assert.Equal(
            [
                "Akka.Remote dropped a message: Sent to akka.tcp://a@b:1/temp/1: Photo was 200001 bytes",
                "Akka.Remote dropped a message: Sent to akka.tcp://a@b:1/temp/3: Film was 200003 bytes",
                "Akka.Remote dropped a message: Serialization failed for message [Loop]. it refers to itself",
                "the end",
            ],
            heard);
        Assert.Equal(5, counted);

        static Error Oversized(string type, int n) =>
            new(new InvalidOperationException($"Sent to akka.tcp://a@b:1/temp/{n}: {type} was {200_000 + n} bytes"), Trace.LogSource, typeof(string), Live);

        static Error Refused() =>
            new(new InvalidOperationException("it refers to itself"), Trace.LogSource, typeof(string), $"Serialization failed for message [Loop]. {Live}");
    }

    [Theory]
    [InlineData("heartbeat interval is growing too large for address a: 1360 millis", LogLevel.InfoLevel)]
    [InlineData("ClusterSingletonProxy failed to find an associated singleton named [board] after 30 seconds.", LogLevel.InfoLevel)]
    [InlineData("Marking node as UNREACHABLE", LogLevel.WarningLevel)]
    public async Task Warnings_that_Akka_logs_in_a_healthy_fleet_are_relayed_as_information(string text, LogLevel level)
    {
        var node = new Node("INFO");
        _nodes.Add(node);
        node.Sys.EventStream.Subscribe(node.TestActor, typeof(LogEvent));

        node.Sys.ActorOf(LogRelayActor.Props(node.Sys)).Tell(new Warning("cluster", typeof(string), text));

        Assert.Equal(level, (await node.FishForMessageAsync<LogEvent>(line => line.Message.ToString() == text, Eventually.Limit)).LogLevel());
    }

    [Fact]
    public async Task Log_lines_of_Akka_about_a_stop_or_a_crash_are_reworded_or_left_out()
    {
        const string Remoting = "remoting (akka://cluster-actors)";

        var heard = await HearsAsync(
            "INFO",
            new Info(Remoting, typeof(string), "Shutting down remote daemon."),
            new Info("resolver", typeof(Akka.Cluster.SBR.SplitBrainResolverProvider), "This node is now the leader"),
            new Warning("cluster", typeof(string), "Cluster Node [a] - Marking node(s) as UNREACHABLE [b]"),
            new Warning(Remoting, typeof(string), "Tried to associate with unreachable remote address [b]. Gated. Reason: [b cannot be connected to: refused]"),
            new Warning(Remoting, typeof(string), "Association to [b] having UID [7] is irrecoverably failed."),
            new Warning("region", typeof(string), "rooms: Shard region had zero shards to gather metadata from."),
            new Warning("region", typeof(string), "rooms: Queried [27] shards: [25] responsive, [2] failed after 00:00:03."),
            new Warning("region", typeof(string), "rooms: Requested shard homes [1] from coordinator"),
            new Warning("region", typeof(string), "rooms: Dropping [1] buffered messages to shard [46] during hand off to avoid re-ordering"));

        Assert.Equal(
            [
                "Cannot connect to the member at b: refused",
                "Messages from the member at b are no longer accepted. It can join again as a new member",
                "Some calls to rooms are waiting, because their shards are being placed or moved",
                "the end",
            ],
            heard);
    }

    [Fact]
    public void A_singleton_that_is_still_missing_at_the_second_report_is_a_warning()
    {
        var kind = PassingWarnings.KindOf("ClusterSingletonProxy failed to find an associated singleton named [board]")!;

        Assert.True(new PassingWarnings().With(kind, TimeSpan.Zero).With(kind, TimeSpan.FromSeconds(30)).Lasts(kind));
    }

    [Fact]
    public async Task A_member_that_cannot_be_reached_is_no_warning_while_this_node_stops()
    {
        var node = new Node("INFO");
        _nodes.Add(node);
        var (shutdown, end) = (CoordinatedShutdown.Get(node.Sys), new TaskCompletionSource<Akka.Done>());
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeServiceUnbind, "wait", () => end.Task);
        var lines = node.CreateTestProbe();
        node.Sys.EventStream.Subscribe(lines, typeof(LogEvent));
        _ = shutdown.Run(CoordinatedShutdown.UnknownReason.Instance);

        node.Sys.ActorOf(LogRelayActor.Props(node.Sys)).Tell(Unreachable("a"));

        Assert.IsType<Info>(await lines.FishForMessageAsync<LogEvent>(line => line.Message.ToString() == "Tried to associate with a", Eventually.Limit));
        end.SetResult(Akka.Done.Instance);
    }

    [Theory]
    [InlineData(2, true)]
    [InlineData(4, false)]
    public void Such_a_line_is_a_warning_if_it_keeps_recurring(int pauseSeconds, bool lasts)
    {
        var passing = Enumerable.Range(0, 11).Aggregate(new PassingWarnings(), (seen, i) => seen.With("kind", TimeSpan.FromSeconds(i * pauseSeconds)));

        Assert.Equal(lasts, passing.Lasts("kind"));
    }

    [Fact]
    public async Task At_level_DEBUG_nothing_is_left_out() =>
        Assert.Equal(
            ["Tried to associate with a", "Disassociated", "Tried to associate with a", "the end"],
            await HearsAsync("DEBUG", Unreachable("a"), Trace, Unreachable("a")));

    [Fact]
    public async Task The_shutdown_of_the_membership_system_is_not_relayed_to_the_node_log() =>
        Assert.Equal(["the end"], await HearsAsync("INFO", new Info("CoordinatedShutdown", typeof(CoordinatedShutdown), "invoked")));
}
