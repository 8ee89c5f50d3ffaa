using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Manager.Links;

namespace ClusterActors.Actors.Tests.Gateway.Links;

/// <summary>Two machines called "ubuntu" at one manager, over the wire.</summary>
public sealed class DuplicateServerSpecs : IAsyncLifetime
{
    private TestNode? _manager;

    private int Port => _manager!.ClusterPort;

    public async Task InitializeAsync() => _manager = await TestNode.StartManagerAsync("report.interval = 10s");

    public async Task DisposeAsync() => await _manager!.DisposeAsync();

    [Fact]
    public async Task Two_servers_with_the_same_node_id_both_get_an_error_and_the_first_stays_listed()
    {
        using var first = await FramePeer.OpenAsync(Port, host: "127.0.0.1:1001");
        using var second = await FramePeer.OpenAsync(Port, host: "127.0.0.1:1002");
        await first.AskAsync("action=1&node=ubuntu&run=a");
        await Fleet.ShowsAsync(Port, "ubuntu", "up");

        var (toFirst, toSecond) = (await first.AskAsync("action=1&node=ubuntu&run=a"), await second.AskAsync("action=1&node=ubuntu&run=b"));
        for (var tries = 0; toFirst["action"] == "1000" || toSecond["action"] == "1000"; tries++)
        {
            // Reports that come faster are put together.
            Assert.True(tries < 200, "nobody says that there are two");
            await Task.Delay(ReportRelay.Spacing);
            if (toFirst["action"] == "1000")
                toFirst = await first.AskAsync("action=1&node=ubuntu&run=a");
            if (toSecond["action"] == "1000")
                toSecond = await second.AskAsync("action=1&node=ubuntu&run=b");
        }

        Assert.Equal(("duplicate-node", "duplicate-node"), (toFirst["code"], toSecond["code"]));
        Assert.Contains("at 127.0.0.1:1002", toFirst["msg"], StringComparison.Ordinal);
        Assert.Contains("at 127.0.0.1:1001 already uses the node id", toSecond["msg"], StringComparison.Ordinal);
        Assert.Equal(1001, (await Fleet.FindAsync(Port, "ubuntu"))!.Value.GetProperty("clustersPort").GetInt32());
        Assert.Equal("1000", (await second.AskAsync("action=1&node=ubuntu&run=b"))["action"]);

        // Registers say who owns which data.
        Assert.Equal("duplicate-node", (await second.AskAsync("action=48&seq=1&name=origin/ubuntu&revision=0&value=second"))["code"]);
        Assert.Equal("0", (await second.AskAsync("action=48&seq=2&name=origin/ubuntu"))["revision"]);
        Assert.Equal("1", (await first.AskAsync("action=48&seq=3&name=origin/ubuntu&revision=0&value=first"))["revision"]);
        await _manager!.HasLoggedAsync("two servers use the node id ubuntu, at 127.0.0.1:1001 and at 127.0.0.1:1002");
    }
}
