using System.Collections.Concurrent;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;

namespace ClusterActors.Actors.Tests.Gateway.Clients;

/// <summary>Business code that blocks for some messages only, <c>slow</c> ones, and postpones them where it must not.</summary>
public sealed class PostponingHandlerSpecs
{
    private static void Answer(IClient client, string text)
    {
        if (text.StartsWith("slow", StringComparison.Ordinal) && !client.MayBlock)
            client.Postpone();
        else
            client.Say($"{Thread.CurrentThread.Name!.Split('-')[0]} {text}");
    }

    private static Task<TestNode> StartAsync(ScriptedHandler handler, string hocon = "") => TestNode.StartAsync($"clustersSwitch = 0\n{hocon}", handler);

    private static async Task<string> AskAsync(FramePeer client, string text)
    {
        await client.SendTextAsync(text);
        return await client.ReadTextAsync();
    }

    [Fact]
    public async Task Only_postponed_messages_move_to_a_worker_thread_and_order_is_preserved()
    {
        await using var node = await StartAsync(new ScriptedHandler(neverBlocks: false) { PostponesWhatBlocks = true, Message = Answer });
        using var client = await FramePeer.OpenAsync(node.BusinessPort);

        await client.SendAsync(Wire.Text("fast 1"), Wire.Text("slow 2"), Wire.Text("fast 3"));

        Assert.Equal("io fast 1", await client.ReadTextAsync());
        Assert.Equal("worker slow 2", await client.ReadTextAsync());
        Assert.EndsWith("fast 3", await client.ReadTextAsync(), StringComparison.Ordinal);
        Assert.Equal("io fast 4", await AskAsync(client, "fast 4"));
    }

    [Fact]
    public async Task With_execution_set_to_threads_a_postponing_handler_runs_on_a_worker_thread()
    {
        await using var node = await StartAsync(
            new ScriptedHandler(neverBlocks: false) { PostponesWhatBlocks = true, Message = Answer }, "worker.execution = threads");
        using var client = await FramePeer.OpenAsync(node.BusinessPort);

        Assert.Equal("worker fast", await AskAsync(client, "fast"));
    }

    [Fact]
    public async Task A_handler_can_complete_the_deferrals_of_a_round_when_the_round_ends()
    {
        var gathered = new ConcurrentQueue<IDeferral>();
        var handler = new ScriptedHandler(neverBlocks: false)
        {
            PostponesWhatBlocks = true,
            Message = (client, _) => gathered.Enqueue(client.Defer()),
            Settled = client => client.Say("done"),
            RoundEnded = () =>
            {
                while (gathered.TryDequeue(out var owed))
                    owed.Done();
            },
        };
        await using var node = await StartAsync(handler);
        using var client = await FramePeer.OpenAsync(node.BusinessPort);

        Assert.Equal("done", await AskAsync(client, "1"));
        Assert.Equal("done", await AskAsync(client, "2"));
    }
}
