using ClusterActors.Client.Tests;
using ClusterActors.Protocol.Rooms;

namespace ClusterActors.Node.Tests.Operator;

public sealed class SetAsideCallsCommandSpecs
{
    [Theory]
    [InlineData("account", 0, "Calls that are tried again: 3")]
    [InlineData("no", 1, "use --yes")]
    [InlineData(null, 1, "use --yes")]
    public async Task A_retry_that_would_repeat_inner_calls_continues_only_after_a_confirmation(string? typed, int exitCode, string words)
    {
        string[] replies = [Wire(new(1, "They would run again.", Unconfirmed: 2)), Wire(new(2))];
        await using var manager = ScriptedServer.Start(connection => Managers.Reply(connection, exitCode == 0 ? replies : replies[..1]));
        var console = new CapturedConsole { Typed = typed };

        Assert.Equal(exitCode, await console.RunAsync("rooms", "retry", "account", "ann", "--all", "--manager", manager.Address.ToString()));

        Assert.Contains("They would run again.", console.Errors, StringComparison.Ordinal);
        Assert.Contains(words, console.Output + console.Errors, StringComparison.Ordinal);
    }

    private static string Wire(ResolvedCalls resolved) =>
        $"action=1000&rooms={Uri.EscapeDataString(new RoomsView([], [], []) { Resolved = resolved }.ToJson())}";
}
