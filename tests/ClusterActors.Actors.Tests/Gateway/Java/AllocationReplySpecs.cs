using ClusterActors.Actors.Tests.Harness;

namespace ClusterActors.Actors.Tests.Gateway.Java;

/// <summary>Setting <c>compat.allocationReply = cshbbrain</c>.</summary>
public sealed class AllocationReplySpecs
{
    [Fact]
    public async Task A_request_without_seq_gets_the_legacy_reply_format_and_a_request_with_seq_the_current_one()
    {
        // The worker reports once, and gets no clients after three intervals.
        await using var manager = await TestNode.StartManagerAsync("compat.allocationReply = cshbbrain, report.interval = 20s");
        using var worker = await FramePeer.OpenAsync(manager.ClusterPort, host: "127.0.0.1:9999");
        await worker.AskAsync("action=1&node=w-1&port=7070&ports=7070&maxClientCount=100");
        await Fleet.ShowsAsync(manager.ClusterPort, "w-1", "up");
        using var client = await FramePeer.OpenAsync(manager.ClusterPort, "Protocol", "127.0.0.1");

        await client.SendAsync(Wire.Text("action=0"), Wire.Text("action=0&seq=1"));

        Assert.Equal("{ip:'127.0.0.1',port:7070}", await client.ReadTextAsync());
        Assert.Equal("7070", new Parameters(await client.ReadTextAsync())["port"]);
    }

    [Fact]
    public async Task A_refusal_uses_the_current_reply_format()
    {
        await using var manager = await TestNode.StartManagerAsync("compat.allocationReply = cshbbrain");
        using var client = await FramePeer.OpenAsync(manager.ClusterPort);

        Assert.Equal("no-capacity", (await client.AskAsync("action=0"))["code"]);
    }
}
