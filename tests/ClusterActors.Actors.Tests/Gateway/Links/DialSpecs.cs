using System.Diagnostics;
using ClusterActors.Actors.Tests.Harness;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Actors.Tests.Gateway.Links;

/// <summary>How a worker finds its managers and stays with them.</summary>
public sealed class DialSpecs
{
    [Fact]
    public async Task The_handshake_contains_the_actual_cluster_port()
    {
        using var manager = new ManagerStub();
        await using var node = await TestNode.StartWorkerAsync([manager.Port]);
        using var link = await manager.AcceptAsync();

        var request = await ManagerStub.ReadRequestAsync(link);

        Assert.Matches($"^CshBBrain\r\nHost:127\\.0\\.0\\.1:{node.ClusterPort}\r\nKey:[A-Za-z0-9+/]{{22}}==\r\nProtocol:Clusters\r\n$", request);
    }

    [Fact]
    public async Task Every_manager_gets_every_report()
    {
        using var first = new ManagerStub();
        using var second = new ManagerStub();
        await using var node = await TestNode.StartWorkerAsync([first.Port, second.Port]);
        using var firstLink = await first.LinkAsync();
        using var secondLink = await second.LinkAsync();

        for (var i = 0; i < 5; i++)
        {
            Assert.Equal("node-1", (await ManagerStub.TakeReportAsync(firstLink))["node"]);
            Assert.Equal("node-1", (await ManagerStub.TakeReportAsync(secondLink))["node"]);
        }
    }

    [Fact]
    public async Task A_manager_gets_a_report_as_soon_as_it_is_linked()
    {
        using var manager = new ManagerStub();
        await using var node = await TestNode.StartWorkerAsync([manager.Port], "report.interval = 1h");
        using var link = await manager.LinkAsync();

        Assert.Equal("node-1", (await ManagerStub.TakeReportAsync(link))["node"]);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_manager_that_is_down_at_startup_is_connected_when_it_starts()
    {
        var port = FreePort.Next();
        await using var node = await TestNode.StartWorkerAsync([port]);
        await node.HasLoggedAsync("Cannot reach the manager at");

        using var manager = new ManagerStub(port);
        using var link = await manager.LinkAsync();

        await ManagerStub.TakeReportAsync(link);
    }

    [Fact]
    public async Task A_manager_that_has_not_started_is_a_warning_only_after_a_minute()
    {
        var time = new FakeTimeProvider();
        await using var node = await TestNode.StartWorkerAsync([FreePort.Next()], time: time);
        await node.HasLoggedAsync("Cannot reach the manager at");
        Assert.False(HasWarned(node, "Cannot reach the manager at"));

        time.Advance(TimeSpan.FromMinutes(1));

        await Eventually.HoldsAsync(() => HasWarned(node, "Cannot reach the manager at"), "the absence is a warning");
    }

    [Theory]
    [InlineData(1001, false)]
    [InlineData(1011, true)]
    public async Task The_loss_of_a_manager_is_a_warning_unless_it_has_announced_its_stop(int closeCode, bool isWarning)
    {
        using var manager = new ManagerStub();
        await using var node = await TestNode.StartWorkerAsync([manager.Port], "report.interval = 1h", time: new FakeTimeProvider());
        using var link = await manager.LinkAsync();
        await ManagerStub.TakeReportAsync(link);

        await link.SendAsync(Wire.Close(closeCode));
        while ((await link.ReadAsync()).Opcode != Wire.CloseOpcode)
            continue;
        link.Tcp.Dispose();

        await node.HasLoggedAsync("Lost the manager at");
        Assert.Equal(isWarning, HasWarned(node, "Lost the manager at"));
    }

    [Fact]
    public async Task A_restarted_manager_is_redialed_and_gets_a_report()
    {
        var port = FreePort.Next();
        await using var node = await TestNode.StartWorkerAsync([port]);
        for (var life = 0; life < 3; life++)
        {
            using var manager = new ManagerStub(port);
            using var link = await manager.LinkAsync();
            await ManagerStub.TakeReportAsync(link);
        }

        await node.HasLoggedAsync("Lost the manager at");
    }

    [Fact]
    public async Task Losing_one_manager_does_not_affect_the_link_to_another()
    {
        using var first = new ManagerStub();
        using var second = new ManagerStub();
        await using var node = await TestNode.StartWorkerAsync([first.Port, second.Port]);
        using var firstLink = await first.LinkAsync();
        using var secondLink = await second.LinkAsync();

        firstLink.Tcp.Reset();
        using var again = await first.LinkAsync();

        await ManagerStub.TakeReportAsync(again);
        for (var i = 0; i < 5; i++)
            await ManagerStub.TakeReportAsync(secondLink);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_manager_that_is_silent_after_the_handshake_is_disconnected_and_redialed()
    {
        using var manager = new ManagerStub();
        await using var node = await TestNode.StartWorkerAsync([manager.Port], "links.timeout = 1s");
        using var silent = await manager.LinkAsync();
        Assert.Equal("1", new Parameters(await silent.ReadTextAsync())["action"]);

        // Reports that came before the close are read over.
        var last = await silent.ReadAsync();
        while (last.Opcode == Wire.TextOpcode)
            last = await silent.ReadAsync();

        Assert.Equal((1001, "the manager sent nothing for 1 s"), (last.CloseCode, last.CloseReason));
        using var next = await manager.LinkAsync();
        await ManagerStub.TakeReportAsync(next);
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_link_without_reports_is_pinged_and_redialed_when_the_pongs_stop(bool isBetweenManagers)
    {
        using var manager = new ManagerStub();
        using var voter = new ManagerStub();
        var own = FreePort.Next();
        await using var node = await (isBetweenManagers
            ? TestNode.StartManagerAsync($"""clustersPort = {own}, clustersServer = ["127.0.0.1:{own}", "127.0.0.1:{voter.Port}"], links.timeout = 3s""")
            : TestNode.StartWorkerAsync([manager.Port], $"""clustersWitness = ["127.0.0.1:{voter.Port}"], links.timeout = 3s"""));
        using var link = await voter.LinkAsync();

        // The second ping shows that the pong has kept the link open.
        Assert.Equal(Wire.PingOpcode, (await ReadControlFrameAsync()).Opcode);
        await link.SendAsync(Wire.Frame(Wire.PongOpcode, []));
        Assert.Equal(Wire.PingOpcode, (await ReadControlFrameAsync()).Opcode);

        var last = await ReadControlFrameAsync();
        Assert.Equal((1001, "nothing received for 3 s"), (last.CloseCode, last.CloseReason));
        using var next = await voter.LinkAsync();

        async Task<Frame> ReadControlFrameAsync()
        {
            var (frame, waited) = (await link.ReadAsync(), Stopwatch.StartNew());
            while (frame.Opcode == Wire.TextOpcode && waited.Elapsed < Eventually.Limit)
                frame = await link.ReadAsync();
            return frame;
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_report_interval_longer_than_the_link_timeout_does_not_close_the_link()
    {
        using var manager = new ManagerStub();
        await using var node = await TestNode.StartWorkerAsync([manager.Port], "report.interval = 3s, links.timeout = 1s");
        using var link = await manager.LinkAsync();

        // The second comes three times the limit after the first, on the same link.
        await ManagerStub.TakeReportAsync(link);
        await ManagerStub.TakeReportAsync(link);
    }

    [Fact]
    public async Task A_manager_that_never_answers_the_handshake_is_disconnected_and_redialed()
    {
        using var manager = new ManagerStub();
        var time = new FakeTimeProvider();
        await using var node = await TestNode.StartWorkerAsync([manager.Port], "connection.handshakeTimeout = 30s", time: time);
        using var silent = await manager.AcceptAsync();
        await ManagerStub.ReadRequestAsync(silent);

        Assert.True(await time.UntilAsync(silent.IsEndedAsync(), TimeSpan.FromSeconds(5)));

        // The manager does not close its end either, so the worker redials only after its close timeout.
        using var next = await time.UntilAsync(manager.AcceptAsync(), TimeSpan.FromMilliseconds(100));
        await ManagerStub.ReadRequestAsync(next);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_handshake_reply_with_the_wrong_key_closes_the_link()
    {
        using var manager = new ManagerStub();
        await using var node = await TestNode.StartWorkerAsync([manager.Port]);
        using var liar = await manager.AcceptAsync();
        await ManagerStub.ReadRequestAsync(liar);
        await liar.SendAsync(Wire.Response());

        Assert.True(await liar.IsEndedAsync());
        await node.HasLoggedAsync("does not match the key");
    }

    [Fact]
    public async Task An_unknown_command_is_refused_and_the_link_stays_open()
    {
        using var manager = new ManagerStub();
        await using var node = await TestNode.StartWorkerAsync([manager.Port], "report.interval = 1h");
        using var link = await manager.LinkAsync();
        await ManagerStub.TakeReportAsync(link);

        await link.SendAsync(Wire.Text("action=33&seq=c"), Wire.Text("action=9&seq=v"), Wire.Frame(Wire.BinaryOpcode, [1]), Wire.Frame(Wire.PingOpcode, "p"u8));

        Assert.Equal(("unknown-action", "c"), CodeAndSeq(await link.ReadTextAsync()));
        Assert.Equal(("unknown-action", "v"), CodeAndSeq(await link.ReadTextAsync()));
        Assert.Equal(("bad-request", null), CodeAndSeq(await link.ReadTextAsync()));
        Assert.Equal(Wire.Frame(Wire.PongOpcode, "p"u8), await link.Tcp.ReadExactlyAsync(3));
    }

    [Fact]
    public async Task A_report_that_is_refused_is_logged()
    {
        using var manager = new ManagerStub();
        await using var node = await TestNode.StartWorkerAsync([manager.Port]);
        using var link = await manager.LinkAsync();
        await link.ReadTextAsync();

        await link.SendTextAsync("action=2000&code=not-authorized&msg=who are you");

        await node.HasLoggedAsync("who are you");
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_manager_that_resets_every_link_is_redialed_each_time()
    {
        using var manager = new ManagerStub();
        await using var node = await TestNode.StartWorkerAsync([manager.Port]);
        for (var i = 0; i < 8; i++)
        {
            using var link = await manager.LinkAsync();
            await ManagerStub.TakeReportAsync(link);
            link.Tcp.Reset();
        }

        using var last = await manager.LinkAsync();
        await ManagerStub.TakeReportAsync(last);
    }

    private static (string?, string?) CodeAndSeq(string reply)
    {
        var parameters = new Parameters(reply);
        return (parameters.Find("code"), parameters.Find("seq"));
    }

    private static bool HasWarned(TestNode node, string text) =>
        node.Log.Any(line => line.StartsWith("[WARNING]", StringComparison.Ordinal) && line.Contains(text, StringComparison.Ordinal));
}
