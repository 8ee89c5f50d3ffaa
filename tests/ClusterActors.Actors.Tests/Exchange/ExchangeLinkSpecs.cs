using System.Text;
using Akka.Actor;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Actors.Tests.Exchange;

/// <summary>A worker that exchanges data with a far end played by the test, byte by byte.</summary>
public sealed class ExchangeLinkSpecs : IAsyncLifetime
{
    private readonly FakeTimeProvider _time = new();
    private readonly TcpPort _port = TcpPort.Open();
    private readonly ScriptedHandler _handler = new(neverBlocks: false) { Exchange = (from, message) => $"{from}: {message.Text}" };
    private TestNode? _node;

    public async Task InitializeAsync() => _node = await TestNode.StartAsync("node = w-1, links.timeout = 110s", _handler, _time);

    public async Task DisposeAsync()
    {
        _port.Dispose();
        await _node!.DisposeAsync();
    }

    private Task<ExchangeReply> AskAsync(string text, TimeSpan? timeout = null) =>
        _handler.Host.ExchangeAsync($"127.0.0.1:{_port.Port}", text, timeout).WaitAsync(Eventually.Limit);

    private async Task<FramePeer> AcceptAsync(string? protocol = null)
    {
        var far = new FramePeer(await _port.AcceptAsync());
        await ManagerStub.AnswerAsync(far.Tcp, await ManagerStub.ReadRequestAsync(far.Tcp), protocol);
        return far;
    }

    [Fact]
    public async Task An_address_is_dialed_without_waiting_for_the_list_of_workers()
    {
        var questions = (IInternalActorRef)await _node!.System.ActorSelection("/user/gateway/questions").ResolveOne(Eventually.Limit);
        questions.Suspend();

        var reply = AskAsync("a", TimeSpan.FromMilliseconds(200));

        using var far = await AcceptAsync();
        await far.SendTextAsync($"action=1000&seq={new Parameters(await far.ReadTextAsync())["seq"]}&content=b");
        Assert.Equal("b", (await reply).Text);
        questions.Resume();
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Requests_share_one_link_that_closes_when_idle()
    {
        var (one, other) = (AskAsync("a"), AskAsync("b"));
        using var far = await AcceptAsync();
        var (first, second) = (new Parameters(await far.ReadTextAsync()), new Parameters(await far.ReadTextAsync()));
        Assert.Equal(("31", "w-1", "a"), (first["action"], first["node"], first["content"]));

        await far.SendTextAsync($"action=1000&seq={second["seq"]}&content=2");
        await far.SendAsync(Wire.Frame(Wire.BinaryOpcode, [.. Encoding.UTF8.GetBytes($"action=1000&seq={first["seq"]}&text=0\n"), 0xff]));

        Assert.Equal("2", (await other).Text);
        Assert.Equal([0xff], (await one).Answer!.Payload.ToArray());

        // The link is pinged after 55 s and closed after 60 s. The clock runs on while the pong is on its way.
        var close = _time.UntilAsync(ReadCloseAsync(far), TimeSpan.FromMilliseconds(500));
        Assert.Equal(1000, (await close).CloseCode);
    }

    [Fact]
    public async Task A_request_on_a_lost_link_times_out_and_is_not_resent()
    {
        var lost = AskAsync("a");
        using (var far = await AcceptAsync())
        {
            await far.ReadTextAsync();
            far.Tcp.Reset();
        }

        Assert.Equal("timeout", (await lost).Code);

        var next = AskAsync("b");
        using var again = await AcceptAsync();
        var request = new Parameters(await again.ReadTextAsync());
        Assert.Equal("b", request["content"]);
        await again.SendTextAsync($"action=1000&seq={request["seq"]}");
        Assert.Equal("", (await next).Text);
    }

    [Fact]
    public async Task A_late_reply_is_not_mistaken_for_the_reply_to_the_next_request()
    {
        var late = AskAsync("a", TimeSpan.FromSeconds(2));
        using var far = await AcceptAsync();
        var first = new Parameters(await far.ReadTextAsync());
        Assert.Equal("timeout", (await _time.UntilAsync(late, TimeSpan.FromMilliseconds(50))).Code);

        var next = AskAsync("b");
        var second = new Parameters(await far.ReadTextAsync());
        await far.SendTextAsync($"action=1000&seq={first["seq"]}&content=late");
        await far.SendTextAsync($"action=1000&seq={second["seq"]}&content=right");

        Assert.Equal("right", (await next).Text);
    }

    [Fact]
    public async Task A_request_to_a_silent_peer_fails_after_the_link_timeout()
    {
        var lost = AskAsync("a", TimeSpan.FromHours(1));
        using var far = await AcceptAsync();
        await far.ReadTextAsync();

        var reply = await _time.UntilAsync(lost, TimeSpan.FromSeconds(10));

        Assert.Equal("timeout", reply.Code);
        Assert.Contains("nothing received for 110 s", reply.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_request_to_a_CshBBrain_server_fails_as_unreachable()
    {
        var asked = AskAsync("a");
        using var far = await AcceptAsync("clusters");
        far.Tcp.FinishSending();

        var reply = await asked;

        Assert.Equal("unreachable", reply.Code);
        Assert.Contains("existing CshBBrain (Java) server", reply.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_minimal_raw_client_can_send_exchange_requests()
    {
        using var peer = await FramePeer.OpenAsync(_node!.ClusterPort);

        Assert.Equal("script: hello", (await peer.AskAsync("action=31&node=script&content=hello"))["content"]);
        await peer.SendAsync(Wire.Frame(Wire.BinaryOpcode, "action=31&seq=2&node=script\nbytes"u8.ToArray()));
        Assert.Equal("action=1000&seq=2&content=script: bytes", await peer.ReadTextAsync());
        Assert.Equal("unknown-action", (await peer.AskAsync("action=31&for=entries&content=x"))["code"]);
    }

    private static async Task<Frame> ReadCloseAsync(FramePeer far)
    {
        while (true)
        {
            var frame = await far.ReadAsync();
            if (frame.Opcode == Wire.CloseOpcode)
                return frame;
            await far.SendAsync(Wire.Frame(Wire.PongOpcode, frame.Payload));
        }
    }
}
