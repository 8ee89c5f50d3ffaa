using ClusterActors.Actors.Tests.Harness;

namespace ClusterActors.Actors.Tests.Gateway.Links;

/// <summary>Action 48 (PROTOCOL.md section 4.8), asked and answered over real sockets.</summary>
public sealed class RegisterRequestSpecs : IAsyncLifetime
{
    private TestNode? _node;

    public async Task InitializeAsync() => _node = await TestNode.StartManagerAsync();

    public async Task DisposeAsync() => await _node!.DisposeAsync();

    [Fact]
    public async Task Pipelined_register_requests_are_each_answered_with_their_seq()
    {
        using var peer = await FramePeer.OpenAsync(_node!.ClusterPort);
        var expected = new HashSet<string>();
        for (var i = 0; i < 30; i++)
        {
            await peer.SendTextAsync($"action=48&seq=s{i}&name=r{i % 10}&revision={i / 10}&value=v{i}");
            expected.Add($"action=1000&seq=s{i}&revision={(i / 10) + 1}&value=v{i}");
        }

        while (expected.Count > 0)
        {
            var reply = await peer.ReadTextAsync();
            Assert.True(expected.Remove(reply), reply);
        }

        await peer.SendTextAsync("action=48&seq=c&name=r7&revision=1&value=x");
        Assert.Equal(
            "action=2000&seq=c&code=conflict&msg=the register is at another revision; nothing was changed&revision=3&value=v27", await peer.ReadTextAsync());
    }

    [Theory]
    [InlineData(true, "action=48&name=a", "bad-request")] // its answer could not be told from others
    [InlineData(false, "action=48&name=a&seq=1", "not-authorized")] // a business port
    public async Task A_register_request_without_seq_or_on_a_client_port_is_refused(bool clusterPort, string request, string code)
    {
        using var peer = await FramePeer.OpenAsync(clusterPort ? _node!.ClusterPort : _node!.BusinessPort);

        Assert.Equal(code, (await peer.AskAsync(request))["code"]);
    }
}
