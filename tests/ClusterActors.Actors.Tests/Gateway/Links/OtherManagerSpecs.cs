using ClusterActors.Actors.Tests.Harness;

namespace ClusterActors.Actors.Tests.Gateway.Links;

public sealed class OtherManagerSpecs
{
    [Theory]
    [InlineData("action=0&seq=1")]
    [InlineData("action=9&seq=1")]
    [InlineData("action=2&seq=1&count=1&node=w")]
    public async Task A_worker_refuses_manager_requests_with_the_address_of_its_manager(string request)
    {
        using var manager = TcpPort.Open();
        await using var node = await TestNode.StartWorkerAsync([manager.Port]);
        using var peer = await FramePeer.OpenAsync(node.ClusterPort);

        var reply = await peer.AskAsync(request);

        Assert.Equal(("2000", "not-authority", "1"), (reply["action"], reply["code"], reply["seq"]));
        Assert.Equal(("127.0.0.1", $"{manager.Port}", "0"), (reply["ip"], reply["port"], reply["epoch"]));
    }

    [Fact]
    public async Task A_worker_rejects_reports()
    {
        using var manager = TcpPort.Open();
        await using var node = await TestNode.StartWorkerAsync([manager.Port]);
        using var peer = await FramePeer.OpenAsync(node.ClusterPort);

        Assert.Equal("unknown-action", (await peer.AskAsync("action=1&clientCount=1"))["code"]);
    }
}
