using ClusterActors.Actors.Tests.Harness;
using ClusterActors.ActorTestKit;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership.Files;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Store.Files;
using ClusterActors.Worker.Commands;

namespace ClusterActors.Actors.Tests.Commands;

/// <summary>A worker takes no new allocations and serves whom it has (action 10).</summary>
public sealed class DrainCommandSpecs
{
    [Fact]
    public async Task A_drain_is_reported_and_can_be_cancelled()
    {
        await using var worker = await CommandedWorker.StartAsync("worker.handler = echo");

        Assert.Equal(("0", "1"), await worker.DoAsync("action=10&on=1"));
        await worker.ReportAsync("draining", "1");
        Assert.Equal(("1", "1"), await worker.DoAsync("action=10&on=1"));
        Assert.Equal(("1", "0"), await worker.DoAsync("action=10&on=0"));
        await worker.ReportAsync("draining", "0");
    }

    [Fact]
    public async Task A_draining_worker_still_serves_clients_and_replies_with_their_count()
    {
        await using var worker = await CommandedWorker.StartAsync("worker.handler = echo");
        using var before = await FramePeer.OpenAsync(worker.Node.BusinessPort);

        Assert.Equal("1", (await worker.CommandAsync("action=10&on=1"))["clients"]);

        // Its lease was given in the moment before.
        using var late = await FramePeer.OpenAsync(worker.Node.BusinessPort, lease: "given-before");
        foreach (var client in (FramePeer[])[before, late])
        {
            await client.SendTextAsync("still served");
            Assert.Equal("still served", await client.ReadTextAsync());
        }

        Assert.Equal("2", (await worker.CommandAsync("action=10&on=1"))["clients"]);
    }

    [Fact]
    public async Task A_manager_assigns_no_clients_to_a_draining_worker()
    {
        await using var node = await TestNode.StartAsync("worker.handler = echo");
        await Fleet.ShowsAsync(node.ClusterPort, "node-1", "up");
        var commands = Akka.Hosting.ActorRegistry.For(node.System).Get<CommandActor>();
        var link = new ScriptedActor(node.System, "link");
        var fence = await FenceAsync(node);

        commands.Tell(
            new CommandEvents.Received(
                new Protocol.Messages.CommandRequest(new Protocol.Messages.ServerCommand.Drain(true)) { Epoch = fence.Epoch, From = fence.Leader!.Value.Node, Run = fence.Leader.Value.Run },
                "test"),
            link.Ref);

        Assert.True((await link.NextAsync<CommandEvents.Answered>()).Message.Reply.IsDone);
        await Fleet.ShowsAsync(node.ClusterPort, "node-1", "draining");
        using var client = await FramePeer.OpenAsync(node.ClusterPort);
        Assert.Equal("no-capacity", (await client.AskAsync("action=0"))["code"]);
    }

    /// <summary>Who commands the worker of this node: its own manager, once it has taken it.</summary>
    private static async Task<Fence> FenceAsync(TestNode node)
    {
        Fence? fence = null;
        var file = new FenceFile(node.Settings.DataDirectory, node.Settings.Node);
        await Eventually.HoldsAsync(
            () => (fence = (file.Load() as Stored<Fence>.Found)?.Value) is { Leader: not null }, "the manager has taken the worker");
        return fence!;
    }
}
