using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Actors.Tests.Gateway.Clients;

/// <summary>Business code that decides who may connect, before the connection is answered.</summary>
public class ClientGateSpecs
{
    private sealed class Gated(Func<ClientRequest, CancellationToken, ValueTask<ClientAdmission>> admit, bool neverBlocks) : IBusinessHandler, IClientGate
    {
        public bool NeverBlocks => neverBlocks;

        public ValueTask<ClientAdmission> AdmitAsync(ClientRequest request, CancellationToken cancellation) => admit(request, cancellation);

        public void OnMessage(IClient client, in ClientMessage message) =>
            client.Send($"{client.Admission.User} {string.Join(',', client.Admission.Properties.Select(pair => $"{pair.Key}={pair.Value}"))}");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_gate_sees_the_request_and_its_admission_is_available_to_the_handler(bool neverBlocks)
    {
        ClientRequest? seen = null;
        await using var node = await StartAsync(
            async request =>
            {
                await Task.Yield();
                seen = request;
                return ClientAdmission.Accept("ann") with { Properties = new Dictionary<string, string> { ["room"] = request.Query["room"] }, Subprotocol = "chat.v2" };
            },
            neverBlocks);
        using var browser = await FramePeer.ConnectAsync(node.BusinessPort);

        // The first message comes along, ahead of any answer.
        await browser.Tcp.SendAsync((byte[])[
            .. Wire.Ascii(
                "GET /a%20b?room=7+8&x HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n" +
                "Sec-WebSocket-Version: 13\r\nOrigin: http://localhost\r\nCookie: a=1; b=\"2\"\r\nSec-WebSocket-Protocol: chat.v1, chat.v2\r\nX-Any: 1\r\nX-Any: 2\r\n\r\n"),
            .. Wire.Masked("who am I")]);

        var head = await browser.ReadHeadAsync();
        Assert.StartsWith("HTTP/1.1 101 ", head, StringComparison.Ordinal);
        Assert.Contains("\r\nSec-WebSocket-Protocol: chat.v2\r\n", head, StringComparison.Ordinal);
        Assert.Equal("ann room=7 8", await browser.ReadTextAsync());
        Assert.Equal(("/a%20b", "7 8", "1, 2", "2", "http://localhost"), (seen!.Path, seen.Query["room"], seen.Headers["x-any"], seen.Cookies["b"], seen.Origin));
        Assert.Equal(["chat.v1", "chat.v2"], seen.Subprotocols);
        Assert.Equal(node.BusinessPort, seen.Port);
    }

    [Fact]
    public async Task The_gate_receives_the_token_from_the_handshake_of_a_raw_client()
    {
        var token = new string('t', 5000);
        await using var node = await StartAsync(request => ValueTask.FromResult(ClientAdmission.Accept(request.Token == token && !request.IsWebSocket ? "ann" : "nobody")));
        using var client = await FramePeer.ConnectAsync(node.BusinessPort);

        await client.Tcp.SendAsync((byte[])[.. Wire.Ascii($"CshBBrain\r\nHost:a\r\nToken:{token}\r\nKey:{Wire.Key}\r\nProtocol:Clusters\r\n"), .. Wire.Text("who am I")]);

        await client.Tcp.ReadExactlyAsync(Wire.Response(host: "a").Length);
        Assert.Equal("ann ", await client.ReadTextAsync());
    }

    [Fact]
    public async Task A_refused_client_receives_the_reason_and_uses_no_connection_slot()
    {
        await using var node = await StartAsync(_ => ValueTask.FromResult(ClientAdmission.Refuse("ann may not come in today", 404)));

        for (var i = 0; i < 3; i++)
        {
            Assert.StartsWith("HTTP/1.1 404 Not Found\r\n", await AnswerAsync(node, Wire.Upgrade()), StringComparison.Ordinal);
            Assert.Equal("CshBBrain\r\nError:ann may not come in today\r\n", await AnswerAsync(node, Wire.Request()));
        }

        await node.HasLoggedAsync("ann may not come in today");
    }

    [Fact]
    public async Task A_gate_that_throws_refuses_the_client_with_500_and_is_logged()
    {
        await using var node = await StartAsync(_ => throw new InvalidOperationException("no database"));

        Assert.StartsWith("HTTP/1.1 500 Internal Server Error\r\n", await AnswerAsync(node, Wire.Upgrade()), StringComparison.Ordinal);
        await node.HasLoggedAsync("no database");
    }

    [Fact]
    public async Task A_slow_gate_call_times_out_without_delaying_other_clients()
    {
        var time = new FakeTimeProvider();
        var entered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var node = await TestNode.StartAsync(
            "clustersSwitch = 0, connection.handshakeTimeout = 1s, worker.maxClientCount = 3",
            new Gated(
                async (request, cancellation) =>
                {
                    if (request.Path == "/slow" && entered.TrySetResult())
                        await Task.Delay(Timeout.Infinite, cancellation);
                    return ClientAdmission.Accept("ann");
                },
                neverBlocks: true),
            time);
        var slow = AnswerAsync(node, Wire.Upgrade("/slow"));
        await entered.Task.WaitAsync(Eventually.Limit);

        using var quick = await FramePeer.UpgradeAsync(node.BusinessPort);
        await quick.SendAsync(Wire.Masked("who am I"));

        Assert.Equal("ann ", await quick.ReadTextAsync());
        Assert.Matches("^HTTP/1.1 (503|408) ", await time.UntilAsync(slow));
    }

    [Fact]
    public async Task A_client_is_closed_with_1008_when_its_admission_expires()
    {
        await using var node = await StartAsync(_ => ValueTask.FromResult(ClientAdmission.Accept("ann") with { Until = DateTimeOffset.UtcNow.AddSeconds(1) }));
        using var client = await FramePeer.UpgradeAsync(node.BusinessPort);

        var close = await client.ReadAsync();

        Assert.Equal(Wire.ClosePayload(1008, "Credentials expired. Reconnect with a new token."), close.Payload);
    }

    private static Task<TestNode> StartAsync(Func<ClientRequest, ValueTask<ClientAdmission>> admit, bool neverBlocks = true) =>
        TestNode.StartAsync("clustersSwitch = 0, worker.maxClientCount = 1", new Gated((request, _) => admit(request), neverBlocks));

    private static async Task<string> AnswerAsync(TestNode node, byte[] opening)
    {
        using var client = await FramePeer.ConnectAsync(node.BusinessPort);
        await client.Tcp.SendAsync(opening);
        return await client.ReadToEndAsync();
    }
}
