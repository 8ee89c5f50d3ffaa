using System.Buffers;
using System.Net.Sockets;
using System.Text;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Messages;
using FsCheck;
using FsCheck.Xunit;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Actors.Tests.Gateway.Java;

/// <summary>A worker of ours at an existing CshBBrain manager (PROTOCOL.md section 5), played as strictly as the Java server is.</summary>
public sealed class JavaManagerSpecs
{
    private static readonly string[] FirstRow =
        ["action", "coreCount", "readerWriterCount", "workerCount", "clientCount", "clustersCount", "port", "localCount"];

    // No test waits for this in real time. The stub closes the first connection itself, or the test moves the clock.
    private const string Patient = "connection.handshakeTimeout = 30s";

    [Fact]
    public async Task A_manager_that_ignores_the_Clusters_handshake_is_redialed_with_the_legacy_handshake()
    {
        using var java = new ManagerStub();
        var time = new FakeTimeProvider();
        await using var node = await TestNode.StartWorkerAsync([java.Port], Patient, time: time);
        using (var first = await java.AcceptAsync())
        {
            Assert.Equal("Clusters", ManagerStub.Header(await ManagerStub.ReadRequestAsync(first), "Protocol"));
            Assert.True(await time.UntilAsync(first.IsEndedAsync(), TimeSpan.FromSeconds(5)));
        }

        using var second = await java.AcceptAsync();

        Assert.Matches("^CshBBrain\r\nHost:127\\.0\\.0\\.1\r\nKey:[0-9a-f]{24}\r\nProtocol:Protocol\r\n$", await ReceiveOnceAsync(second));
    }

    [Fact]
    public async Task A_Java_manager_gets_reports_with_only_the_legacy_fields()
    {
        using var java = new ManagerStub();
        await using var node = await TestNode.StartWorkerAsync([java.Port], Patient);
        using var link = await LinkAsync(java);

        for (var i = 0; i < 3; i++)
        {
            var report = await ManagerStub.TakeReportAsync(link);
            Assert.Equal(FirstRow, report.Names);
            Assert.Equal($"{node.BusinessPort}", report["port"]);
        }

        await node.HasLoggedAsync("an existing CshBBrain server");
        await Eventually.EqualsAsync(null, () => Readiness.Of(node.System).FleetProblem, "the problem of a worker whose managers elect no leader");
    }

    [Fact]
    public async Task A_Java_manager_gets_no_report_until_a_client_port_is_open()
    {
        using var java = new ManagerStub();
        await using var node = await TestNode.StartWorkerAsync([java.Port], $"port = []\n{Patient}");
        using var link = await LinkAsync(java);
        await node.HasLoggedAsync("until a client port is open, because it would send clients to port 0");
        var port = FreePort.Next();

        await link.SendTextAsync($"action=7&port={port}");

        // A periodic report can overtake the reply, once the port is open.
        var message = new Parameters(await link.ReadTextAsync());
        for (; message["action"] == "1"; message = new Parameters(await link.ReadTextAsync()))
            Assert.Equal($"{port}", message["port"]);
        Assert.Equal("1000", message["action"]);
        Assert.Equal($"{port}", (await ManagerStub.TakeReportAsync(link))["port"]);
    }

    [Fact]
    public async Task A_worker_with_only_a_Java_manager_serves_its_local_store()
    {
        using var java = new ManagerStub();
        var starting = TestNode.StartWorkerAsync([java.Port], $"worker.handler = data, authority.lease = 2s\n{Patient}");
        using var link = await LinkAsync(java);
        await using var node = await starting;

        using var client = await FramePeer.OpenAsync(node.BusinessPort);
        Assert.Equal("1", (await client.AskAsync("op=put&key=a&value=b"))["ok"]);
        Assert.Equal("b", (await client.AskAsync("op=get&key=a"))["value"]);
        Assert.Equal($"{node.BusinessPort}", (await ManagerStub.TakeReportAsync(link))["port"]);
    }

    [Fact]
    public async Task Replies_to_a_Java_manager_are_never_127_bytes_long()
    {
        using var java = new ManagerStub();
        await using var node = await TestNode.StartWorkerAsync([java.Port], $"report.interval = 1h\n{Patient}");
        using var link = await LinkAsync(java);
        await ManagerStub.TakeReportAsync(link);
        var lengths = new List<int>();
        for (var length = 1; length <= 100; length++)
        {
            await link.SendTextAsync($"action=10&on=1&node={new string('n', length)}");
            lengths.Add((await link.ReadTextAsync()).Length);
        }

        Assert.DoesNotContain(127, lengths);
        Assert.Contains(126, lengths);
        Assert.Contains(128, lengths);
    }

    [Fact]
    public async Task Nothing_is_sent_to_a_Java_manager_before_its_handshake_reply()
    {
        using var java = new ManagerStub();
        using var ours = new ManagerStub();
        await using var node = await TestNode.StartWorkerAsync([java.Port, ours.Port], Patient);
        using (var first = await java.AcceptAsync())
            _ = await ManagerStub.ReadRequestAsync(first);
        using var tcp = await java.AcceptAsync();
        var request = await ReceiveOnceAsync(tcp);

        // Several reports go to another manager meanwhile; a frame now would make the Java server close.
        using var other = await ours.LinkAsync();
        for (var i = 0; i < 4; i++)
            await ManagerStub.TakeReportAsync(other);
        Assert.Equal(0, tcp.Socket.Available);

        await ManagerStub.AnswerAsync(tcp, request, "protocol");
        await ManagerStub.TakeReportAsync(new FramePeer(tcp));
    }

    [Fact]
    public async Task A_failure_from_a_Java_manager_is_logged_readably_and_gets_no_reply()
    {
        using var java = new ManagerStub();
        await using var node = await TestNode.StartWorkerAsync([java.Port], Patient);
        using var link = await LinkAsync(java);
        Assert.Equal(FirstRow, new Parameters(await link.ReadTextAsync()).Names);

        await link.SendTextAsync("500处理失败了");

        await node.HasLoggedAsync("the CshBBrain server could not process the request");
        Assert.Equal(FirstRow, (await ManagerStub.TakeReportAsync(link)).Names);
    }

    [Fact]
    public async Task A_slow_manager_mistaken_for_a_Java_manager_is_redialed_and_gets_full_reports()
    {
        using var manager = new ManagerStub();
        await using var node = await TestNode.StartWorkerAsync([manager.Port], Patient);
        using (var slow = await manager.AcceptAsync())
            _ = await ManagerStub.ReadRequestAsync(slow);
        using (var mistaken = await manager.AcceptAsync())
        {
            var request = await ManagerStub.ReadRequestAsync(mistaken);
            Assert.Equal("Protocol", ManagerStub.Header(request, "Protocol"));
            await ManagerStub.AnswerAsync(mistaken, request, protocol: null);
            Assert.True(await mistaken.IsEndedAsync());
        }

        using var tcp = await manager.AcceptAsync();
        var last = await ManagerStub.ReadRequestAsync(tcp);
        Assert.Equal("Clusters", ManagerStub.Header(last, "Protocol"));
        await ManagerStub.AnswerAsync(tcp, last, protocol: null);

        Assert.Equal("node-1", (await ManagerStub.TakeReportAsync(new FramePeer(tcp)))["node"]);
    }

    [Fact]
    public async Task A_slow_manager_refuses_the_legacy_handshake_of_a_node_which_then_returns_to_its_own()
    {
        using var relay = new ManagerStub();
        await using var manager = await TestNode.StartManagerAsync();
        await using var node = await TestNode.StartWorkerAsync([relay.Port], Patient);
        using (var slow = await relay.AcceptAsync())
            _ = await ManagerStub.ReadRequestAsync(slow);

        using var mistaken = await relay.AcceptAsync();
        using var link = await FramePeer.ConnectAsync(manager.ClusterPort);
        await link.Tcp.SendAsync(Encoding.ASCII.GetBytes(await ReceiveOnceAsync(mistaken)));
        var response = await ReceiveOnceAsync(link.Tcp);
        Assert.StartsWith("CshBBrain\r\nError:an earlier handshake was not answered in time", response, StringComparison.Ordinal);
        await mistaken.SendAsync(Encoding.ASCII.GetBytes(response));
        Assert.True(await mistaken.IsEndedAsync());
        mistaken.FinishSending();

        using var next = await relay.AcceptAsync();
        Assert.Equal("Clusters", ManagerStub.Header(await ManagerStub.ReadRequestAsync(next), "Protocol"));
    }

    [Fact]
    public async Task An_explicit_refusal_does_not_trigger_the_legacy_handshake()
    {
        using var manager = new ManagerStub();
        await using var node = await TestNode.StartWorkerAsync([manager.Port], Patient);
        using (var full = await manager.AcceptAsync())
        {
            _ = await ManagerStub.ReadRequestAsync(full);
            await full.SendAsync("CshBBrain\r\nError:this server is full\r\n"u8.ToArray());
            Assert.True(await full.IsEndedAsync());
        }

        using var next = await manager.AcceptAsync();

        Assert.Equal("Clusters", ManagerStub.Header(await ManagerStub.ReadRequestAsync(next), "Protocol"));
        await node.HasLoggedAsync("refused by the peer: this server is full");
    }

    [Property]
    public bool A_report_for_a_Java_manager_is_never_127_bytes_long(
        NonNegativeInt cores, NonNegativeInt loops, NonNegativeInt threads, NonNegativeInt clients, NonNegativeInt links, byte scale)
    {
        var output = new ArrayBufferWriter<byte>();
        var report = new ServerReport
        {
            Node = "node-1",
            CoreCount = Scaled(cores, scale),
            ReaderWriterCount = Scaled(loops, scale),
            WorkerCount = Scaled(threads, scale),
            ClientCount = Scaled(clients, scale),
            ClustersCount = Scaled(links, scale),
            Port = 65535,
        };

        output.WriteReport(report, toCshBBrain: true);

        // All first rows are shorter than 32,768 bytes, so 127 is the one length to avoid; its header has four bytes.
        return output.WrittenCount is not (127 + 4) && !Encoding.UTF8.GetString(output.WrittenSpan).Contains("node", StringComparison.Ordinal);
    }

    [Fact]
    public void A_report_of_127_bytes_is_padded()
    {
        var output = new ArrayBufferWriter<byte>();
        var report = new ServerReport { CoreCount = 1234567, ReaderWriterCount = 12, WorkerCount = 1234567890, ClientCount = 1234, ClustersCount = 12, Port = 7070 };

        output.WriteReport(report, toCshBBrain: true);

        Assert.Equal([0x81, 126, 0, 131], output.WrittenSpan[..4].ToArray());
        Assert.EndsWith("&localCount=0&x=1", Encoding.UTF8.GetString(output.WrittenSpan), StringComparison.Ordinal);
    }

    private static int Scaled(NonNegativeInt value, byte scale) => (int)Math.Min(int.MaxValue, value.Get * Math.Pow(10, scale % 9));

    private static async Task<FramePeer> LinkAsync(ManagerStub java)
    {
        using (var ignored = await java.AcceptAsync())
            _ = await ManagerStub.ReadRequestAsync(ignored);
        var tcp = await java.AcceptAsync();
        var request = await ReceiveOnceAsync(tcp);
        await ManagerStub.AnswerAsync(tcp, request, "protocol");
        return new FramePeer(tcp);
    }

    /// <summary>What one receive brings, as the Java server reads a handshake.</summary>
    private static async Task<string> ReceiveOnceAsync(TcpPeer tcp)
    {
        var segment = new byte[4096];
        return Encoding.ASCII.GetString(segment, 0, await tcp.Socket.ReceiveAsync(segment, SocketFlags.None));
    }
}
