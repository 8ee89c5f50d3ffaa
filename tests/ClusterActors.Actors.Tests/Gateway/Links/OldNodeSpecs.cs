using ClusterActors.Actors.Tests.Harness;

namespace ClusterActors.Actors.Tests.Gateway.Links;

/// <summary>A node beside one whose version is too old (PROTOCOL.md section 4.5), which the test plays.</summary>
public sealed class OldNodeSpecs
{
    private const string Advice = "upgrade all nodes to 0.17 first, or stop the whole fleet to upgrade it";

    public static TheoryData<string, string> Greetings => new()
    {
        { Notices.Standing("127.0.0.1:9999", "old", release: "0.16.0"), "version 0.16.0" },
        { Notices.Standing("127.0.0.1:9999", "old", release: "0.9.2-preview"), "version 0.9.2" },
        { Notices.Standing("127.0.0.1:9999", "old").Split("&release=")[0], "a version before 0.17" },
        { "action=1&node=old&port=9090&release=0.16.0", "version 0.16.0" },
    };

    [Theory]
    [MemberData(nameof(Greetings))]
    public async Task A_manager_refuses_an_old_node_with_the_reason_and_registers_none_of_its_reports(string greeting, string version)
    {
        await using var node = await TestNode.StartManagerAsync();
        using var old = await FramePeer.OpenAsync(node.ClusterPort);

        await old.SendAsync(Wire.Text(greeting), Wire.Text("action=1&node=old&port=9090"));

        Assert.Matches($"^{version} cannot run beside .*; {Advice}$", await ReadCloseReasonAsync(old));
        await node.HasLoggedAsync($"{version} cannot run beside");
        using var console = await FramePeer.OpenAsync(node.ClusterPort);
        Assert.DoesNotContain("\"old\"", (await console.AskAsync("action=9"))["nodes"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("0.17.0")]
    [InlineData("1.0.0-rc.1")]
    [InlineData("unknown")]
    public async Task A_manager_answers_the_status_of_a_node_that_is_not_too_old(string release)
    {
        await using var node = await TestNode.StartManagerAsync();
        using var peer = await FramePeer.OpenAsync(node.ClusterPort);

        await peer.SendTextAsync(Notices.Standing("127.0.0.1:9999", "w-1", release: release));

        Assert.NotEmpty((await peer.ReadNoticeAsync(69))["release"]);
    }

    [Fact]
    public async Task A_worker_leaves_an_old_manager_with_the_reason_and_does_not_join_its_cluster()
    {
        using var manager = new ManagerStub();
        await using var node = await TestNode.StartWorkerAsync([manager.Port], "akkaMember = on, report.interval = 1h");
        using var link = await manager.LinkAsync();

        // The answers overtake the status. Each query shows that the previous answer has been handled.
        for (var query = 0; query < 3; query++)
        {
            var seq = (await link.ReadNoticeAsync(70))["seq"];
            await link.SendTextAsync($"action=1000&seq={seq}&cluster=akka.tcp://cluster-actors@127.0.0.1:1&forming=0");
        }

        await link.SendTextAsync(Notices.Standing($"127.0.0.1:{manager.Port}", "old", role: 2, release: "0.16.0"));

        Assert.EndsWith(Advice, await ReadCloseReasonAsync(link), StringComparison.Ordinal);
        link.Dispose();
        await node.HasLoggedAsync("version 0.16.0 cannot run beside");
        Assert.DoesNotContain(node.Log, line => line.Contains("joining the Akka.Cluster", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_peer_that_has_sent_no_status_learns_of_no_cluster_and_must_not_form_one()
    {
        await using var node = await TestNode.StartWorkerAsync([1]);
        using var peer = await FramePeer.OpenAsync(node.ClusterPort);

        await peer.SendTextAsync("action=70&seq=7");

        Assert.Equal("action=1000&seq=7&cluster=&forming=1", await peer.ReadTextAsync());
    }

    private static async Task<string> ReadCloseReasonAsync(FramePeer peer)
    {
        while (true)
        {
            if (await peer.ReadAsync() is { Opcode: Wire.CloseOpcode } close)
                return System.Text.Encoding.UTF8.GetString(close.Payload.AsSpan(2));
        }
    }
}
