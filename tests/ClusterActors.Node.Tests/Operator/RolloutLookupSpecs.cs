using ClusterActors.Client;
using ClusterActors.Client.Tests;
using ClusterActors.Node.Operator;
using ClusterActors.Node.Operator.Rollouts;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Operator;

public sealed class RolloutLookupSpecs
{
    // A label has at most 63 characters, so the lookup fails without a query to a name server.
    private static readonly string Unknown = new('m', 64);

    [SkippableTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_manager_whose_name_cannot_be_resolved_is_told_apart_from_one_that_has_not_started(bool isUnresolved)
    {
        Requires.Linux("the program true");
        var view = new ViewReply(0, "m-1", 1, "m-1", []) { Voters = [new VoterView("manager-2:9292") { Node = "m-2", Role = 2, Linked = true }] };
        await using var leader = ScriptedServer.Start(connection => ShowAsync(connection, view));
        await using var client = Managers.ClientOf(leader.Address);
        var restarted = isUnresolved ? new ServerAddress(Unknown, 9292) : ScriptedServer.Nobody();
        var console = new CapturedConsole { Time = { AutoAdvanceAmount = TimeSpan.FromSeconds(1) } };
        var options = new RolloutOptions(new RestartCommand(["true", "{node}"]), new MovePace(Over: null), TimeSpan.FromSeconds(10)) { IsForced = true };
        var rollout = new Rollout(client, _ => Managers.ClientOf(restarted), console.Console, options);

        var failure = await Assert.ThrowsAsync<RolloutException>(() => rollout.RunAsync(view, isDryRun: false, CancellationToken.None));

        Assert.Contains(
            isUnresolved ? "m-2: its name 'manager-2' cannot be resolved here" : "m-2: it has not started again", failure.Message, StringComparison.Ordinal);
    }

    /// <summary>Replies with the view, and to every other request with a view of no data.</summary>
    private static async Task ShowAsync(ScriptedConnection connection, ViewReply view)
    {
        var noData = $"action=1000&data={Uri.EscapeDataString(new DataView("m-1").ToJson())}";
        await connection.AcceptAsync();
        try
        {
            while (await connection.ReadFrameAsync() is (not 0x88, var request))
                await connection.SendTextAsync(request.Split('&').Contains("action=9") ? Views.Wire(view) : noData);
            await connection.SendAsync([0x88, 0x00]);
        }
        catch (IOException)
        {
            // The command may drop the connection without a close frame.
        }
    }
}
