using Akka.Actor;
using Akka.Event;
using Akka.TestKit.Xunit2;
using ClusterActors.Actors.Membership;
using ClusterActors.TestSupport;

namespace ClusterActors.Actors.Tests.Membership;

public sealed class LogRelayActorSpecs : IDisposable
{
    private sealed class Node(string level) : TestKit($"akka {{ loglevel = {level}, stdout-loglevel = OFF, loggers = [] }}");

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
    public async Task At_level_DEBUG_nothing_is_left_out() =>
        Assert.Equal(
            ["Tried to associate with a", "Disassociated", "Tried to associate with a", "the end"],
            await HearsAsync("DEBUG", Unreachable("a"), Trace, Unreachable("a")));

    [Fact]
    public async Task The_shutdown_of_the_membership_system_is_not_relayed_to_the_node_log() =>
        Assert.Equal(["the end"], await HearsAsync("INFO", new Info("CoordinatedShutdown", typeof(CoordinatedShutdown), "invoked")));
}
