using System.Text;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Core.Hosting;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Push;
using ClusterActors.Worker.Hosting;

namespace ClusterActors.Actors.Tests.Groups;

/// <summary>A worker beside one of version 0.5 or 0.6, which the test plays.</summary>
public sealed class OlderWorkerSpecs
{
    [Fact]
    public async Task A_worker_that_knows_no_connection_ids_gets_plain_messages_and_is_counted()
    {
        using var port = TcpPort.Open();
        var handler = new RoomsHandler();
        await using var node = await TestNode.StartAsync("node = w-1", handler: handler);
        using var reports = await FramePeer.OpenAsync(node.ClusterPort);
        await reports.AskAsync($"action=31&seq=1&node=old&stream=1&address=127.0.0.1:{port.Port}&content=");
        using var client = await FramePeer.UpgradeAsync(node.BusinessPort);
        await Eventually.EqualsAsync(1, () => handler.Clients.Count, "connected clients");
        handler.Host.SendToGroupExcept("tea", [handler.Clients.Single().ConnectionId], "hello");
        var counting = handler.Host.Groups.WhoIsInAsync("tea", Eventually.Limit);

        using var old = new FramePeer(await port.AcceptAsync());
        await ManagerStub.AnswerAsync(old.Tcp, await ManagerStub.ReadRequestAsync(old.Tcp), null);
        var (received, isAsked) = ((GroupMessage?)null, false);
        while (received is null || !isAsked)
        {
            var frame = await old.ReadAsync();
            if (frame.Opcode != Wire.BinaryOpcode || !ExchangeCodec.TryReadBinary(frame.Payload, out var message, out _))
                continue;
            var content = ((ExchangeRequest)message!).Content;
            var read = content.Span[0] <= 4 ? GroupCodec.Read(content) : null;
            (received, isAsked) = ((read as GroupContent.Messages)?.All.Single() ?? received, isAsked || read is GroupContent.Who);
            await old.SendTextAsync(read switch
            {
                null => $"action=2000&seq={message.Seq}&code=out-of-range&msg=newer",
                GroupContent.Who => $"action=1000&seq={message.Seq}&content=%00%00%00%01%00%02bo",
                _ => $"action=1000&seq={message.Seq}&content=",
            });
        }

        var members = await counting;
        Assert.Equal("hello", Encoding.UTF8.GetString(received.Payload.Span));
        Assert.Equal((1, "bo", 0, 0), (members.Count, members.Users.Single(), members.Connections.Count, members.Unanswered.Count));

        // It cannot disconnect a user, and the backend, the log and the metrics report that.
        using var meter = new MeterReader(node.System);
        var reply = await NodeContext.Of(node.System).Get<BusinessHost>().Push!.ExecuteAsync(new PushRequest(PushAction.Disconnect) { User = "bo" });
        Assert.Equal("""{"unconfirmed":["old"]}""", reply.Text);
        await node.HasLoggedAsync("cannot disconnect a user");
        await meter.ShowsAsync("delivery.dropped_messages", 1);
    }

    [Fact]
    public async Task A_worker_without_group_support_gets_chat_events_through_its_handler()
    {
        using var port = TcpPort.Open();
        await using var node = await TestNode.StartAsync("node = w-1, worker.handler = chat");
        using var reports = await FramePeer.OpenAsync(node.ClusterPort);
        await reports.AskAsync($"action=31&seq=1&node=old&stream=1&address=127.0.0.1:{port.Port}&content=");
        using var client = await FramePeer.UpgradeAsync(node.BusinessPort);
        await client.SendAsync(Wire.Masked("op=enter&room=tea&name=ann"), Wire.Masked("op=say&text=hello"));

        using var old = new FramePeer(await port.AcceptAsync());
        await ManagerStub.AnswerAsync(old.Tcp, await ManagerStub.ReadRequestAsync(old.Tcp), null);
        List<string> heard = [];
        while (heard.Count < 2)
        {
            var frame = await old.ReadAsync();
            if (frame.Opcode == Wire.BinaryOpcode && ExchangeCodec.TryReadBinary(frame.Payload, out var groups, out _))
                await old.SendTextAsync($"action=2000&seq={groups!.Seq}&code=bad-request&msg=for must be handler, clients or entries");
            else if (frame.Opcode == Wire.TextOpcode && MessageReader.TryRead(frame.Payload, out var message, out _))
                heard.Add(Encoding.UTF8.GetString(((ExchangeRequest)message!).Content.Span));
        }

        Assert.Equal(["came", "said"], heard.Select(line => new Parameters(line)["event"]));
    }
}
