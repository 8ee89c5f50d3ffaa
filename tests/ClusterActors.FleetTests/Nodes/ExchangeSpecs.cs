using ClusterActors.Node.Tests.Operator;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Nodes;

/// <summary>Workers in processes of their own that hand each other data: by themselves, and by an operator's order.</summary>
public static class ExchangeSpecs
{
    private static async Task<(int Code, CapturedConsole Console)> OrderAsync(NodeProcess manager, params string[] arguments)
    {
        var console = CapturedConsole.WithRealTime();
        return (await console.RunAsync(["exchange", .. arguments, "--manager", manager.Manager.ToString()]), console);
    }

    [Fact]
    public static async Task A_handler_and_the_exchange_command_send_requests_from_one_worker_to_another()
    {
        await using var manager = await NodeProcess.RunManagerAsync();
        await using var first = await NodeProcess.RunWorkerAsync("worker-1", [manager.ClusterPort], AskingHandler.Setting);
        await using (var second = await NodeProcess.RunWorkerAsync("worker-2", [manager.ClusterPort], AskingHandler.Setting))
        {
            await Fleet.SeesAsync(manager.Manager, "worker-1", ServerState.Up);
            await Fleet.SeesAsync(manager.Manager, "worker-2", ServerState.Up);
            Assert.Equal("worker-2 has a note of worker-1", await AskAsync(first, "worker-2 a note"));
            Assert.Equal("worker-2 has ü of worker-1", await AskAsync(first, $"127.0.0.1:{second.ClusterPort} ü"));

            var (code, console) = await OrderAsync(manager, "worker-1", "worker-2", "--content", "an order");
            Assert.True(code == 0, console.Errors);
            Assert.StartsWith("worker-1  worker-2 replied: worker-2 has an order of worker-1  (", console.Output, StringComparison.Ordinal);

            second.Send(Signal.Kill);
            await second.EndAsync();
        }

        Assert.Equal("unreachable", await AskAsync(first, "worker-2 anybody?"));
        await using var again = await NodeProcess.RunWorkerAsync("worker-2", [manager.ClusterPort], AskingHandler.Setting);
        await Fleet.SeesAsync(manager.Manager, "worker-2", ServerState.Up);
        Assert.Equal("worker-2 has it of worker-1", await AskAsync(first, "worker-2 it"));
    }

    [Fact]
    public static async Task The_exchange_command_transfers_entries_from_one_worker_to_another()
    {
        string[] keeps = ["worker.handler=data", "backup.copies=0", "store.reserve=0"];
        await using var manager = await NodeProcess.RunManagerAsync();
        await using var first = await NodeProcess.RunWorkerAsync("worker-1", [manager.ClusterPort], keeps);
        await using var second = await NodeProcess.RunWorkerAsync("worker-2", [manager.ClusterPort], keeps);
        await Fleet.SeesAsync(manager.Manager, "worker-1", ServerState.Up);
        await Fleet.SeesAsync(manager.Manager, "worker-2", ServerState.Up);
        await using (var giver = await TextClient.ConnectAsync(first))
        {
            await giver.AskAllAsync(Enumerable.Range(0, 1500).Select(i => $"op=put&key=user/{i}&value={i}"));
            Assert.StartsWith("ok=1", await giver.AskAsync("op=put&key=other&value=stays"), StringComparison.Ordinal);
        }

        // The second time nothing changes.
        for (var i = 0; i < 2; i++)
        {
            var (code, console) = await OrderAsync(manager, "worker-1", "worker-2", "--data", "user/");
            Assert.True(code == 0, console.Errors);
            Assert.EndsWith("worker-1  sent 1,500 entries to worker-2, transfer complete\n", console.Output, StringComparison.Ordinal);
        }

        await using var taker = await TextClient.ConnectAsync(second);
        Assert.EndsWith("&value=1499", await taker.AskAsync("op=get&key=user/1499"), StringComparison.Ordinal);
        Assert.Contains("not-found", await taker.AskAsync("op=get&key=other"), StringComparison.Ordinal);

        var (incomplete, told) = await OrderAsync(manager, "worker-1", "worker-2", "--keys", "user/7,other,user/x%2Cy");
        Assert.Equal((1, "worker-1  has no entry for 1 key: user/x,y\n"), (incomplete, told.Errors));
        Assert.EndsWith("worker-1  sent 2 entries to worker-2, transfer complete\n", told.Output, StringComparison.Ordinal);
        Assert.EndsWith("&value=stays", await taker.AskAsync("op=get&key=other"), StringComparison.Ordinal);
    }

    private static async Task<string> AskAsync(NodeProcess node, string question)
    {
        await using var client = await TextClient.ConnectAsync(node);
        return await client.AskAsync(question);
    }
}
