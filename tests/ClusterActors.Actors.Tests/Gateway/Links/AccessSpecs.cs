using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Protocol.Access;

namespace ClusterActors.Actors.Tests.Gateway.Links;

/// <summary>A manager that asks for proofs (PROTOCOL.md section 6).</summary>
public sealed class AccessSpecs(AccessSpecs.Guarded guarded) : IClassFixture<AccessSpecs.Guarded>
{
    private const string Report = "action=1&node=w-1&role=1&port=7070&maxClientCount=10&clientCount=0";
    private const string Command = "action=2&seq=c&count=1&node=w-9&by=eve";

    public sealed class Guarded : IAsyncLifetime
    {
        internal TestNode Node { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            // The secrets are read once.
            using var guard = new Guard();

            // The workers that the tests play report once, and are late after three intervals.
            Node = await TestNode.StartManagerAsync($"{guard.ViewableSettings}\nreport.interval = 20s");
        }

        public async Task DisposeAsync() => await Node.DisposeAsync();
    }

    private int Port => guarded.Node.ClusterPort;

    [Fact]
    public async Task By_default_an_unauthenticated_client_may_request_a_worker_but_only_a_viewer_may_view_the_fleet()
    {
        using var guard = new Guard();
        await using var manager = await TestNode.StartManagerAsync(guard.Settings);
        using var client = await FramePeer.OpenAsync(manager.ClusterPort);
        using var browser = await FramePeer.OpenAsync(manager.BusinessPort);

        Assert.Equal("no-capacity", (await client.AskAsync("action=0"))["code"]);
        Assert.Equal("not-authorized", (await client.AskAsync("action=9"))["code"]);
        Assert.Equal("not-authorized", (await client.AskAsync("action=0&explain=1"))["code"]);
        Assert.Equal("not-authorized", (await browser.AskAsync("action=9"))["code"]);

        var (viewer, _) = await Guard.ProveAsync(manager.ClusterPort, AccessScope.Viewer);
        using (viewer)
            Assert.Equal("1000", (await viewer.AskAsync("action=9"))["action"]);
    }

    [Fact]
    public async Task With_anonymousView_on_anyone_may_view_the_fleet_but_only_a_viewer_its_events()
    {
        using var client = await FramePeer.OpenAsync(Port);
        Assert.Equal("1000", (await client.AskAsync("action=9"))["action"]);
        Assert.Equal("not-authorized", (await client.AskAsync("action=9&events=5"))["code"]);

        var (viewer, _) = await Guard.ProveAsync(Port, AccessScope.Viewer);
        using (viewer)
            Assert.Equal("1000", (await viewer.AskAsync("action=9&events=5"))["action"]);
    }

    [Fact]
    public async Task Messages_are_limited_to_16_KiB_until_the_sender_authenticates()
    {
        var filler = new string('x', 100 * 1024);
        using var stranger = await FramePeer.OpenAsync(Port);
        await stranger.SendTextAsync($"action=0&key={new string('k', 256)}&filler={filler[..(15 * 1024)]}");
        Assert.Equal("no-capacity", new Parameters(await stranger.ReadTextAsync())["code"]);

        // Its header is enough.
        await stranger.SendAsync(Wire.Text($"action=9&filler={filler}")[..10]);

        var close = await stranger.ReadCloseAsync();
        Assert.Equal((1009, "a message is limited to 16384 bytes until the sender authenticates with a secret"), (close.CloseCode, close.CloseReason));

        var (server, _) = await Guard.ProveAsync(Port, AccessScope.Viewer);
        using (server)
            Assert.Equal("1000", (await server.AskAsync($"action=9&filler={filler}"))["action"]);
    }

    [Theory]
    [InlineData(Command)]
    [InlineData("action=6&seq=c&node=w-9")] // move authority
    [InlineData("action=71&seq=c&voters=127.0.0.1:1&confirm=1")] // force it
    [InlineData("action=72&seq=c")]
    [InlineData("action=110&seq=c&add=w-9")] // add a voter
    [InlineData("action=80&seq=c&count=1")] // list the ids of rooms
    [InlineData("action=80&seq=c&type=auction&id=lot-7")] // read a room's state
    [InlineData("action=80&seq=c&type=auction&node=w-9&delete=1")] // delete rooms
    [InlineData("action=81&seq=c&schedules=1")] // read the errors of schedules
    [InlineData("action=81&seq=c&order=pause&schedule=Billing")]
    [InlineData("action=82&seq=c")] // read the errors of projections
    [InlineData("action=82&seq=c&rebuild=1")]
    [InlineData("action=40&seq=c&origin=w-9&node=eve&use=read")] // read everybody's data
    public async Task An_unauthenticated_command_is_refused_and_the_link_stays_open(string order)
    {
        using var client = await FramePeer.OpenAsync(Port);

        var refused = await client.AskAsync(order);

        Assert.Equal(("not-authorized", "c"), (refused["code"], refused["seq"]));
        Assert.Contains("--secret-file", refused["msg"], StringComparison.Ordinal);
        Assert.Equal("1000", (await client.AskAsync("action=9"))["action"]);
    }

    [Theory]
    [InlineData(Report)]
    [InlineData("action=6&ip=127.0.0.1&port=1&epoch=99")] // authority has moved
    [InlineData("action=60&n=1")] // vote
    [InlineData("action=69&node=w-1")]
    [InlineData("action=40&origin=w-9&node=eve&use=copy")]
    [InlineData("action=48&seq=r&name=origin/w-9")]
    [InlineData("action=70&cluster=akka.tcp://f@10.0.0.7:9393")]
    [InlineData("action=73&origin=w-9")]
    [InlineData("action=31&content=x")]
    public async Task An_unauthenticated_server_message_is_refused_and_closes_the_link(string message)
    {
        using var stranger = await FramePeer.OpenAsync(Port);
        await stranger.SendTextAsync(message);

        Assert.Equal("not-authorized", new Parameters(await stranger.ReadTextAsync())["code"]);
        var close = await stranger.ReadCloseAsync();

        Assert.Equal(1008, (close.Payload[0] << 8) | close.Payload[1]);
        Assert.Contains("security.secretFile", close.Text, StringComparison.Ordinal);
        Assert.Null(await Fleet.FindAsync(Port, "w-1"));
    }

    [Fact]
    public async Task An_authenticated_server_may_report()
    {
        var (server, reply) = await Guard.ProveAsync(Port, AccessScope.Node);
        using (server)
        {
            Assert.Equal("action=1000&seq=p", reply.Text);

            Assert.Equal("action=1000", (await server.AskAsync(Report.Replace("w-1", "proven", StringComparison.Ordinal))).Text);
            await Fleet.ShowsAsync(Port, "proven", "up");
        }
    }

    [Fact]
    public async Task An_authenticated_operator_may_send_commands_but_not_reports()
    {
        var (@operator, _) = await Guard.ProveAsync(Port, AccessScope.Operator);
        using (@operator)
        {
            Assert.Equal("unknown-node", (await @operator.AskAsync(Command))["code"]);
            Assert.Equal("not-authorized", (await @operator.AskAsync(Report))["code"]);
        }
    }

    [Fact]
    public async Task An_operator_may_not_open_a_shared_link_which_would_let_it_replicate()
    {
        var (@operator, _) = await Guard.ProveAsync(Port, AccessScope.Operator);
        using (@operator)
            Assert.Equal("not-authorized", (await @operator.AskAsync("action=40&origin=fleet&node=eve&use=forward&shared=1"))["code"]);
    }

    [Fact]
    public async Task A_viewer_may_not_send_commands()
    {
        var (viewer, reply) = await Guard.ProveAsync(Port, AccessScope.Viewer);
        using (viewer)
        {
            Assert.Equal("1000", reply["action"]);
            Assert.Equal("not-authorized", (await viewer.AskAsync(Command))["code"]);
        }
    }

    [Theory]
    [InlineData(AccessScope.Viewer, AccessScope.Viewer, AccessScope.Operator)] // another secret
    [InlineData(AccessScope.Viewer, AccessScope.Operator, AccessScope.Viewer)] // more than the handshake said, by what is known
    [InlineData(AccessScope.Viewer, AccessScope.Node, AccessScope.Node)] // and by the right secret
    public async Task A_mismatched_proof_grants_no_access_and_a_second_proof_is_refused(AccessScope asked, AccessScope proven, AccessScope known)
    {
        var (link, reply) = await Guard.ProveAsync(Port, asked, proven, known);
        using (link)
        {
            Assert.Equal(("not-authorized", "p"), (reply["code"], reply["seq"]));

            Assert.Contains("this link has already sent a proof", (await link.AskAsync(Guard.ProofOf(asked, "x")))["msg"], StringComparison.Ordinal);
            Assert.Equal("not-authorized", (await link.AskAsync(Command))["code"]);
        }
    }

    [Fact]
    public async Task A_proof_replayed_on_another_link_is_refused()
    {
        using var link = await FramePeer.ConnectAsync(Port);
        await link.Tcp.SendAsync(Wire.Ascii($"CshBBrain\r\nHost:h\r\nAuth:operator\r\nKey:{Wire.Key}\r\nProtocol:Clusters\r\n"));
        await ManagerStub.ReadRequestAsync(link.Tcp);
        var overheard = Guard.SecretOf(AccessScope.Operator).Sign(AccessProof.DialerText(AccessScope.Operator, Wire.Key, AccessProof.CreateNonce(), "w-1", ""));

        Assert.Equal("not-authorized", (await link.AskAsync(Guard.ProofOf(AccessScope.Operator, overheard)))["code"]);
    }

    [Fact]
    public async Task In_insecure_mode_proofs_are_accepted_but_not_required()
    {
        using var guard = new Guard();
        await using var manager = await TestNode.StartManagerAsync($"{guard.Settings}\nsecurity.insecure = on");
        using var client = await FramePeer.OpenAsync(manager.ClusterPort);
        var (server, reply) = await Guard.ProveAsync(manager.ClusterPort, AccessScope.Node);
        server.Dispose();

        Assert.Equal("1000", reply["action"]);
        Assert.Equal("unknown-node", (await client.AskAsync(Command))["code"]);
    }
}
