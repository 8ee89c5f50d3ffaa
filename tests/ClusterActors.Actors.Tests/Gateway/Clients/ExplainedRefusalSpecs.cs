using System.Text;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;

namespace ClusterActors.Actors.Tests.Gateway.Clients;

/// <summary>Refusals whose status a client library can read (PROTOCOL.md section 7.3).</summary>
public sealed class ExplainedRefusalSpecs
{
    private sealed class Gate : IBusinessHandler, IClientGate
    {
        public ValueTask<ClientAdmission> AdmitAsync(ClientRequest request, CancellationToken cancellation) =>
            ValueTask.FromResult(request.Path == "/open" ? ClientAdmission.Anonymous : ClientAdmission.Refuse("sign in", 401));

        public void OnMessage(IClient client, in ClientMessage message) => client.Send(message.Text);
    }

    [Fact]
    public async Task A_WebSocket_that_requests_an_explanation_gets_the_refusal_status_as_a_close_code()
    {
        await using var node = await TestNode.StartAsync("clustersSwitch = 0", new Gate());

        Assert.Equal((4401, "sign in"), await ClosedWithAsync(node, "/?clusteractors=explain"));
        using var plain = await OpenAsync(node, "/?not-clusteractors=explain");
        Assert.StartsWith("HTTP/1.1 401 ", await plain.ReadHeadAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_full_worker_closes_with_4503_but_a_request_for_a_manager_gets_4421()
    {
        await using var node = await TestNode.StartAsync("clustersSwitch = 0, worker.maxClientCount = 1", new Gate());
        using var admitted = await OpenAsync(node, "/open?clusteractors=explain");
        await admitted.ReadHeadAsync();
        await admitted.Tcp.SendAsync(Wire.Masked("hello"));
        Assert.Equal("hello", await admitted.ReadTextAsync());

        Assert.Equal(4503, (await ClosedWithAsync(node, "/open?clusteractors=explain")).Code);
        Assert.Equal(4421, (await ClosedWithAsync(node, "/?clusteractors=ask")).Code);
    }

    [Fact]
    public async Task A_manager_serves_a_client_that_requests_a_manager()
    {
        await using var manager = await TestNode.StartManagerAsync();
        using var client = await OpenAsync(manager, "/?clusteractors=ask&heartbeat=15");
        await client.ReadHeadAsync();

        await client.Tcp.SendAsync(Wire.Masked("action=0"));

        Assert.StartsWith("action=2000", await client.ReadTextAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_raw_client_that_asks_for_heartbeats_gets_a_status_line()
    {
        await using var node = await TestNode.StartAsync("clustersSwitch = 0", new Gate());
        using var client = await FramePeer.ConnectAsync(node.BusinessPort);

        await client.Tcp.SendAsync(Wire.Ascii($"CshBBrain\r\nHost:client\r\nKey:{Wire.Key}\r\nHeartbeat:15\r\nProtocol:Clusters\r\n"));

        Assert.Equal("CshBBrain\r\nError:sign in\r\nStatus:401\r\n", await client.ReadToEndAsync());
    }

    private static async Task<FramePeer> OpenAsync(TestNode node, string target)
    {
        var client = await FramePeer.ConnectAsync(node.BusinessPort);
        await client.Tcp.SendAsync(Wire.Upgrade(target));
        return client;
    }

    private static async Task<(int Code, string Reason)> ClosedWithAsync(TestNode node, string target)
    {
        using var client = await OpenAsync(node, target);
        Assert.StartsWith("HTTP/1.1 101 ", await client.ReadHeadAsync(), StringComparison.Ordinal);
        var frame = await client.Tcp.ReadToEndAsync();
        Assert.Equal((0x88, frame.Length - 2), (frame[0], frame[1]));
        return ((frame[2] << 8) | frame[3], Encoding.UTF8.GetString(frame.AsSpan(4)));
    }
}
