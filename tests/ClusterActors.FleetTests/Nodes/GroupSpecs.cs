using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Nodes;

/// <summary>Groups whose members are at workers in processes of their own: the rooms of handler <c>chat</c>.</summary>
public static class GroupSpecs
{
    private static async Task HearsAsync(TextClient client, string part)
    {
        while (!(await client.ReceiveAsync()).Contains(part, StringComparison.Ordinal))
        {
        }
    }

    [Fact]
    [Trait("Category", "Soak")]
    public static async Task A_chat_client_whose_worker_is_killed_receives_the_missed_messages_from_another_worker()
    {
        await using var manager = await NodeProcess.RunManagerAsync();
        await using var first = await NodeProcess.RunWorkerAsync("worker-1", [manager.ClusterPort], "worker.handler=chat");
        await using var second = await NodeProcess.RunWorkerAsync("worker-2", [manager.ClusterPort], "worker.handler=chat");
        await Fleet.SeesAsync(manager.Manager, "worker-1", ServerState.Up);
        await Fleet.SeesAsync(manager.Manager, "worker-2", ServerState.Up);
        await using var ann = await TextClient.ConnectAsync(first);
        await using var bo = await TextClient.ConnectAsync(second);
        Assert.Equal("event=entered&room=tea&node=worker-1", await ann.AskAsync("op=enter&room=tea&name=Ann"));
        Assert.Equal("event=entered&room=tea&node=worker-2", await bo.AskAsync("op=enter&room=tea&name=Bo"));
        await HearsAsync(ann, "event=came&room=tea&name=Bo");

        await bo.SendAsync("op=say&id=1&text=hello Ann");
        await HearsAsync(ann, "text=hello Ann");
        await ann.SendAsync("op=say&id=2&text=hello Bo");
        await HearsAsync(bo, "text=hello Bo");

        first.Send(Signal.Kill);
        await bo.SendAsync("op=say&id=3&text=are you there?");
        await HearsAsync(bo, "text=are you there?");
        await using var again = await TextClient.ConnectAsync(second);
        Assert.Contains("text=hello Ann", await again.AskAsync("op=enter&room=tea&name=Ann&again=1"), StringComparison.Ordinal);
        await HearsAsync(again, "text=hello Bo");
        await HearsAsync(again, "text=are you there?");
        Assert.Equal("event=entered&room=tea&node=worker-2", await again.ReceiveAsync());
    }
}
