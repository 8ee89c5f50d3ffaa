using System.Net.Sockets;
using System.Text;
using ClusterActors.Actors.Tests.Harness;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Actors.Tests.Gateway.Java;

/// <summary>An existing CshBBrain worker at a manager of ours: its recorded bytes, at its pace (PROTOCOL.md section 5).</summary>
public sealed class JavaWorkerSpecs : IAsyncLifetime
{
    private const string Node = "127.0.0.1:7074";

    private static readonly byte[] Opening =
        "CshBBrain\r\nHost:127.0.0.1\r\nKey:3eed7d5bcedc494da9621f2e\r\nProtocol:Protocol\r\n"u8.ToArray();

    private static readonly byte[] Answer =
        "CshBBrain\r\nHost:127.0.0.1\r\nAccept:Ax9ni4UCZbd0aE7kuX0M0qVv3QY=\r\nProtocol:Protocol\r\n"u8.ToArray();

    private static readonly byte[] Report =
        [0x81, 0x6c, .. "action=1&coreCount=2&readerWriterCount=2&workerCount=10&clientCount=0&clustersCount=0&port=7074&localCount=0"u8];

    private readonly FakeTimeProvider _time = new();
    private TestNode? _manager;

    private int Port => _manager!.ClusterPort;

    public async Task InitializeAsync() => _manager = await TestNode.StartManagerAsync(time: _time);

    public async Task DisposeAsync() => await _manager!.DisposeAsync();

    [Fact]
    public async Task The_Java_handshake_is_answered_with_exactly_four_lines_in_one_segment()
    {
        using var java = await FramePeer.ConnectAsync(Port);
        await java.Tcp.SendAsync(Opening);

        // One receive, as the Java server does it: what is not in it does not exist.
        var segment = new byte[4096];
        var length = await java.Tcp.Socket.ReceiveAsync(segment, SocketFlags.None);

        Assert.Equal(Encoding.ASCII.GetString(Answer), Encoding.ASCII.GetString(segment, 0, length));
        await ReportAsync(java);
    }

    [Fact]
    public async Task Reports_of_a_Java_worker_get_no_reply_unless_they_have_a_seq()
    {
        using var java = await LinkAsync();
        _time.Advance(TimeSpan.FromSeconds(60));

        await java.SendAsync(Report, Report, Wire.Text("action=1&port=7074&seq=3"));

        Assert.Equal("action=1000&seq=3", await java.ReadAnyTextAsync());
    }

    [Fact]
    public async Task Another_program_that_uses_the_legacy_handshake_gets_a_reply_to_its_report()
    {
        using var peer = await FramePeer.OpenAsync(Port, "Protocol", "127.0.0.1");

        Assert.Equal("action=1000", (await peer.AskAsync("action=1&port=7075")).Text);
    }

    [Fact]
    public async Task A_command_is_the_first_frame_that_a_Java_worker_receives()
    {
        using var java = await LinkAsync();
        await java.Tcp.SendAsync(Report);
        await Fleet.ShowsAsync(Port, Node, "up");
        using var console = await FramePeer.OpenAsync(Port);

        await console.SendTextAsync($"action=4&count=1&node={Node}");

        Assert.StartsWith("action=4&", await java.ReadAnyTextAsync(), StringComparison.Ordinal);
        await java.SendTextAsync("action=1000");
        Assert.Equal("1000", new Parameters(await console.ReadTextAsync())["action"]);
    }

    [Fact]
    public async Task A_Java_worker_is_shown_as_linked_before_its_first_report()
    {
        using var java = await LinkAsync();

        await _manager!.HasLoggedAsync("a CshBBrain (Java) server at 127.0.0.1 connected on link");
        var server = Assert.Single(await Fleet.ViewAsync(Port));
        Assert.Equal("late", server.GetProperty("state").GetString());
        Assert.StartsWith("127.0.0.1 link ", server.GetProperty("node").GetString(), StringComparison.Ordinal);
        Assert.StartsWith("no report yet: a CshBBrain (Java) server, linked for 0 s.", server.GetProperty("notes")[0].GetString(), StringComparison.Ordinal);

        await ReportAsync(java);
        Assert.Equal(Node, Assert.Single(await Fleet.ViewAsync(Port)).GetProperty("node").GetString());
    }

    [Fact]
    public async Task The_status_of_a_Java_worker_that_never_reports_notes_that_it_gets_no_clients()
    {
        using var java = await LinkAsync();
        await _manager!.HasLoggedAsync("a CshBBrain (Java) server at 127.0.0.1 connected on link");
        _time.Advance(TimeSpan.FromSeconds(91));

        var note = Assert.Single(await Fleet.ViewAsync(Port)).GetProperty("notes")[0].GetString();

        Assert.EndsWith("linked for 91 s. It should have reported after a minute, and gets no clients until it does; version 2.0.0 never does", note, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_handshake_timeout_is_logged_without_advice_for_Java_servers()
    {
        await using var manager = await TestNode.StartManagerAsync("connection.handshakeTimeout = 200ms");
        using var java = await FramePeer.ConnectAsync(manager.ClusterPort);
        await java.Tcp.SendAsync(Opening.AsMemory(0, 20));

        await manager.HasLoggedAsync("the handshake was not complete within 0.2 s");
        Assert.DoesNotContain(manager.Log, line => line.Contains("restart it", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_Java_worker_that_disconnects_before_its_first_report_is_removed_from_the_view()
    {
        using (await LinkAsync())
            await _manager!.HasLoggedAsync("a CshBBrain (Java) server at 127.0.0.1 connected on link");

        await _manager.HasLoggedAsync("it does not dial again by itself, restart it");
        for (var tries = 0; (await Fleet.ViewAsync(Port)).Count > 0; tries++)
        {
            Assert.True(tries < 500, "it is still there");
            await Task.Delay(20);
        }
    }

    [Fact]
    public async Task A_manager_that_is_not_the_leader_warns_that_its_Java_worker_gets_no_clients()
    {
        // The voter that could elect somebody never answers.
        using var other = new ManagerStub();
        await using var manager = await TestNode.StartAsync($"clustersRole = 2, clustersServer = [\"127.0.0.1:{other.Port}\"]");
        using var java = await LinkAsync(manager.ClusterPort);

        await java.Tcp.SendAsync(Report);

        await manager.HasLoggedAsync("reports only to this manager, which is not the leader: it gets no clients and no commands");
        await Fleet.ShowsAsync(manager.ClusterPort, Node, "up");
        var server = (await Fleet.FindAsync(manager.ClusterPort, Node))!.Value;
        Assert.StartsWith("no clients: this CshBBrain (Java) server", server.GetProperty("notes")[0].GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_Java_worker_that_reports_every_30_seconds_stays_up_and_is_assigned_clients()
    {
        using var java = await LinkAsync();
        Assert.Null(await Fleet.FindAsync(Port, Node));
        _time.Advance(TimeSpan.FromSeconds(60));
        for (var report = 0; report < 4; report++)
        {
            await ReportAsync(java);
            await Fleet.ShowsAsync(Port, Node, "up");
            using var client = await FramePeer.OpenAsync(Port);
            var reply = await client.AskAsync("action=0");
            Assert.Equal((Node, "127.0.0.1", "7074"), (reply["node"], reply["ip"], reply["port"]));
            _time.Advance(TimeSpan.FromSeconds(30));
            Assert.Equal("up", await Fleet.StateAsync(Port, Node));
        }
    }

    [Fact]
    public async Task A_Java_worker_is_late_only_after_90_seconds()
    {
        using var java = await LinkAsync();
        await ReportAsync(java);
        await Fleet.ShowsAsync(Port, Node, "up");

        _time.Advance(TimeSpan.FromSeconds(90));
        Assert.Equal("up", await Fleet.StateAsync(Port, Node));

        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("late", await Fleet.StateAsync(Port, Node));
    }

    [Fact]
    public async Task A_Java_worker_that_is_silent_for_an_hour_is_neither_pinged_nor_closed()
    {
        using var java = await LinkAsync();
        for (var minute = 0; minute < 60; minute++)
            _time.Advance(TimeSpan.FromMinutes(1));

        // A link of ours that was opened before has been pinged by then: the loop has seen the time.
        using var ours = await FramePeer.OpenAsync(Port);
        _time.Advance(TimeSpan.FromSeconds(61));
        Assert.Equal(Wire.PingOpcode, (await ours.ReadAsync()).Opcode);

        await ReportAsync(java);
    }

    [Fact]
    public async Task A_lost_Java_worker_becomes_unreachable_and_the_log_advises_a_restart()
    {
        using var java = await LinkAsync();
        await ReportAsync(java);
        await Fleet.ShowsAsync(Port, Node, "up");

        java.Tcp.FinishSending();

        await _manager!.HasLoggedAsync("it does not dial again by itself, restart it");
        await Fleet.ShowsAsync(Port, Node, "unreachable");
    }

    [Fact]
    public async Task Unsolicited_replies_from_a_Java_worker_are_ignored_and_the_link_stays_open()
    {
        using var java = await LinkAsync();

        await java.SendAsync(Wire.Text("500处理失败了"), Wire.Text("action=1000"));

        // Both are replies, to nothing that was asked: the next frame is the answer to a question.
        await ReportAsync(java);
    }

    [Fact]
    public async Task A_command_that_a_Java_worker_cannot_execute_is_refused_and_not_sent_to_it()
    {
        using var java = await LinkAsync();
        await ReportAsync(java);
        await Fleet.ShowsAsync(Port, Node, "up");
        using var console = await FramePeer.OpenAsync(Port);

        var reply = await console.AskAsync($"action=2&count=1&node={Node}");

        Assert.Equal("unknown-action", reply["code"]);
        Assert.Contains("adding worker threads", reply["msg"], StringComparison.Ordinal);

        // The next frame that the worker receives is the reply to its own request.
        await ReportAsync(java);
    }

    private Task<FramePeer> LinkAsync() => LinkAsync(Port);

    private static async Task<FramePeer> LinkAsync(int port)
    {
        var java = await FramePeer.ConnectAsync(port);
        await java.Tcp.SendAsync(Opening);
        Assert.Equal(Answer, await java.Tcp.ReadExactlyAsync(Answer.Length));
        return java;
    }

    /// <summary>Reports, and sees the manager take it: the view behind it is the first frame that comes.</summary>
    private static async Task ReportAsync(FramePeer java)
    {
        await java.SendAsync(Report, Wire.Text("action=9&seq=view"));
        Assert.StartsWith("action=1000&seq=view", await java.ReadAnyTextAsync(), StringComparison.Ordinal);
    }
}
