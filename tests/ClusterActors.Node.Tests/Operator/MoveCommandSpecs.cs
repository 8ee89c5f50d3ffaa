using ClusterActors.Client.Tests;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Node.Tests.Operator;

/// <summary>The cases of <c>rebalance</c> and <c>drain --over</c> that a healthy fleet of this version does not show.</summary>
public class MoveCommandSpecs
{
    private static string View(params ServerReport[] reports) => Views.Wire(new ViewReply(
        reports.Length, "m", 1, "m",
        [.. reports.Select((report, index) => new ServerView($"w-{index + 1}", ServerState.Up, "10.0.0.1", 9292, 1, 0, report with { Port = 9090, MaxClientCount = 1000 }))]));

    private static async Task<(int Code, CapturedConsole Console)> RunAsync(string command, params string[] replies)
    {
        await using var manager = ScriptedServer.Start(connection => Managers.Reply(connection, replies));
        var console = new CapturedConsole();
        return (await console.RunAsync([.. command.Split(' '), "--manager", manager.Address.ToString()]), console);
    }

    [Theory]
    [InlineData("rebalance --within 0%", "from 1% to 100%")]
    [InlineData("rebalance --rate NaN", "clients per second")]
    [InlineData("rebalance --rate 5 --over 1m", "not both")]
    [InlineData("rebalance --stop --dry-run", "cannot be combined")]
    [InlineData("drain w-1 --over soon", "must be a duration")]
    [InlineData("drain w-1 --over 1m --wait", "Omit --wait")]
    public async Task Invalid_options_are_refused(string command, string error)
    {
        var console = new CapturedConsole();

        Assert.Equal(2, await console.RunAsync([.. command.Split(' '), "--manager", ScriptedServer.Nobody().ToString()]));

        Assert.Contains(error, console.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rebalance_fails_and_explains_if_no_client_can_move()
    {
        var (code, console) = await RunAsync("rebalance --json", View(new() { ClientCount = 100, Movable = 0 }, new() { Movable = 0 }));

        Assert.Equal((1, """{"node":"w-1","clientCount":100,"share":50,"move":0,"final":false}"""), (code, console.Lines[0]));
        Assert.Contains("A client stays if it has a key", console.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rebalance_stop_is_sent_to_the_workers_that_are_moving_clients()
    {
        var (code, console) = await RunAsync("rebalance --stop", View(new(), new() { Moving = 30 }), "action=1000&before=30&after=0");

        Assert.Equal((0, "w-2  clients to move 30 -> 0\n"), (code, console.Output));
    }
}
