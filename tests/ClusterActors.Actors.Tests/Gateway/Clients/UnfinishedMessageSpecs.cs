using ClusterActors.Actors.Tests.Harness;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Actors.Tests.Gateway.Clients;

/// <summary>Clients that send parts of messages and keep back the rest.</summary>
public sealed class UnfinishedMessageSpecs
{
    // In fragments it is the server that puts the message together.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_message_that_is_not_completed_in_time_closes_the_connection_with_1008(bool inFragments)
    {
        var time = new FakeTimeProvider();
        await using var node = await TestNode.StartAsync("clustersSwitch = 0, worker.handler = echo, connection { messageTimeout = 20s, idleTimeout = off }", time: time);
        using var client = await FramePeer.OpenAsync(node.BusinessPort);
        await client.SendTextAsync("whole");
        Assert.Equal("whole", await client.ReadTextAsync());
        await client.SendAsync(inFragments ? Wire.Frame(Wire.TextOpcode, new byte[100], fin: false) : Wire.Text("a part")[..4]);

        var close = await time.UntilAsync(client.ReadCloseAsync());

        Assert.Equal((1008, "a message was not complete within 20 s for each MiB of it"), (close.CloseCode, close.CloseReason));
    }

    [Fact]
    public async Task Incomplete_messages_over_the_total_input_limit_close_their_senders_but_not_other_clients()
    {
        await using var node = await TestNode.StartAsync("clustersSwitch = 0, worker.handler = echo, connection { maxMessageBytes = 64KiB, totalInputLimit = 256KiB }");
        var half = Wire.Frame(Wire.BinaryOpcode, new byte[60 * 1024], fin: false);
        var senders = new List<FramePeer>();
        for (var i = 0; i < 20; i++)
        {
            senders.Add(await FramePeer.OpenAsync(node.BusinessPort));
            await senders[i].SendAsync(half);
        }

        await node.HasLoggedAsync("total buffered input exceeded connection.totalInputLimit (262144 bytes)");
        var closed = await Task.WhenAny(senders.Select(sender => sender.ReadCloseAsync()));
        Assert.Equal((1013, "this server is buffering too many incomplete messages; try again later"), ((await closed).CloseCode, (await closed).CloseReason));
        using var honest = await FramePeer.OpenAsync(node.BusinessPort);
        await honest.SendTextAsync("still here");
        Assert.Equal("still here", await honest.ReadTextAsync());
        senders.ForEach(sender => sender.Dispose());
    }
}
