using System.Net.Security;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Actors.Worker;
using ClusterActors.ActorTestKit;

namespace ClusterActors.Actors.Tests.Gateway.Clients;

/// <summary>Clients that come through load balancers have their own addresses (PROTOCOL.md section 7.2).</summary>
public sealed class ProxySpecs : IDisposable
{
    private const string Trusting = "clustersSwitch = 0, security.trustedProxies = [\"127.0.0.0/8\"]";
    private const string Text = "PROXY TCP4 203.0.113.7 10.0.0.2 56324 443\r\n";

    private static readonly byte[] Binary = [.. "\r\n\r\n\0\r\nQUIT\n"u8, 0x21, 0x11, 0, 12, 203, 0, 113, 8, 10, 0, 0, 2, 0, 99, 1, 187];
    private static readonly byte[] Check = [.. "\r\n\r\n\0\r\nQUIT\n"u8, 0x20, 0, 0, 0];

    private readonly TemporaryFiles _files = new();

    public void Dispose() => _files.Dispose();

    /// <summary>Says where a client comes from, to whom it was when it was let in too.</summary>
    private sealed class Mirror : IBusinessHandler, IClientGate
    {
        public bool NeverBlocks => true;

        public ValueTask<ClientAdmission> AdmitAsync(ClientRequest request, CancellationToken cancellation) => ValueTask.FromResult(ClientAdmission.Accept(request.Remote.ToString()));

        public void OnMessage(IClient client, in ClientMessage message) => client.Send($"{client.Remote} {client.Admission.User}");
    }

    [Fact]
    public async Task The_PROXY_header_of_a_trusted_proxy_sets_the_client_address()
    {
        await using var node = await TestNode.StartAsync(Trusting, new Mirror());

        Assert.Equal("203.0.113.7:56324", await WhoAsync(node, Wire.Ascii(Text), Wire.Upgrade()));
        Assert.Equal("203.0.113.8:99", await WhoAsync(node, Binary, Wire.Upgrade()));
        Assert.Equal("203.0.113.8:99", await WhoAsync(node, Binary, Wire.Request()));
        Assert.StartsWith("127.0.0.1:", await WhoAsync(node, [], Wire.Request()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task X_Forwarded_For_from_a_trusted_proxy_sets_the_client_address_unless_the_client_sent_it()
    {
        await using var node = await TestNode.StartAsync(Trusting, new Mirror());
        var forwarded = Forwarded("1.1.1.1, 203.0.113.9");

        Assert.Equal("203.0.113.9:0", await WhoAsync(node, [], forwarded));
        Assert.Equal("203.0.113.7:56324", await WhoAsync(node, Wire.Ascii(Text), forwarded)); // passed on as TCP: the headers are the client's own
        Assert.Equal("203.0.113.9:0", await WhoAsync(node, Wire.Ascii("PROXY TCP4 127.0.0.5 127.0.0.1 1 2\r\n"), forwarded)); // one proxy behind another
    }

    [Fact]
    public async Task Limits_count_the_clients_and_not_the_proxy()
    {
        await using var node = await TestNode.StartAsync($"{Trusting}\nworker.limits.connectionsPerAddress = 1");
        using var first = await OpenAsync("203.0.113.1");
        Assert.StartsWith("HTTP/1.1 101 ", await first.ReadHeadAsync(), StringComparison.Ordinal);

        using var other = await OpenAsync("203.0.113.2");
        using var second = await OpenAsync("203.0.113.1");

        Assert.StartsWith("HTTP/1.1 101 ", await other.ReadHeadAsync(), StringComparison.Ordinal);
        Assert.StartsWith("HTTP/1.1 503 ", await second.ReadHeadAsync(), StringComparison.Ordinal);

        async Task<FramePeer> OpenAsync(string address)
        {
            var client = await FramePeer.ConnectAsync(node.BusinessPort);
            await client.Tcp.SendAsync((byte[])[.. Wire.Ascii($"PROXY TCP4 {address} 10.0.0.2 1 2\r\n"), .. Wire.Upgrade()]);
            return client;
        }
    }

    [Fact]
    public async Task An_untrusted_peer_has_X_Forwarded_For_ignored_and_its_PROXY_header_refused()
    {
        await using var node = await TestNode.StartAsync("clustersSwitch = 0, security.trustedProxies = [\"10.0.0.0/8\"]", new Mirror());

        Assert.StartsWith("127.0.0.1:", await WhoAsync(node, [], Forwarded("203.0.113.9")), StringComparison.Ordinal);
        foreach (var header in new[] { Wire.Ascii(Text), Binary })
        {
            using var client = await FramePeer.ConnectAsync(node.BusinessPort);
            await client.Tcp.SendAsync((byte[])[.. header, .. Wire.Upgrade()]);
            Assert.EndsWith("it begins with the PROXY protocol, which is accepted only from addresses in security.trustedProxies\n", await client.ReadToEndAsync(), StringComparison.Ordinal);
        }

        await node.HasLoggedAsync("it begins with the PROXY protocol");
    }

    [Theory]
    [InlineData("PROXY TCP4 nobody\r\n", "is not PROXY TCP4 or TCP6")]
    [InlineData(Text + Text, "it is the second one")]
    public async Task A_malformed_or_repeated_PROXY_header_is_refused_with_a_reason(string header, string part)
    {
        await using var node = await TestNode.StartAsync(Trusting, new Mirror());
        using var client = await FramePeer.ConnectAsync(node.BusinessPort);

        await client.Tcp.SendAsync(Wire.Ascii(header + "GET / HTTP/1.1\r\n\r\n"));

        Assert.Contains(part, await client.ReadToEndAsync(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_PROXY_header_is_read_before_the_TLS_handshake()
    {
        await using var node = await TestNode.StartAsync($"{Trusting}\n{Tls()}", new Mirror());
        using var client = await FramePeer.ConnectAsync(node.BusinessPort);
        await client.Tcp.SendAsync(Binary);
        await using var stream = await ShakeAsync(client);

        await stream.WriteAsync((byte[])[.. Wire.Upgrade(), .. Wire.Masked("who am I")]);

        using var reader = new StreamReader(stream);
        var seen = "";
        while (!seen.Contains("203.0.113.8:99 203.0.113.8:99", StringComparison.Ordinal))
        {
            var next = new char[1];
            Assert.Equal(1, await reader.ReadAsync(next).AsTask().WaitAsync(Eventually.Limit));
            seen += next[0];
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Health_checks_with_or_without_a_PROXY_header_succeed_and_are_not_logged(bool isEncrypted)
    {
        await using var node = await TestNode.StartAsync($"{Trusting}\n{(isEncrypted ? Tls() : "")}");
        foreach (var header in new[] { [], Check, Wire.Ascii("PROXY UNKNOWN\r\n"), Binary })
        {
            using (var connecting = await FramePeer.ConnectAsync(node.BusinessPort))
                await connecting.Tcp.SendAsync(header);
            foreach (var request in new[] { "OPTIONS / HTTP/1.0\r\n\r\n", "GET /healthz HTTP/1.0\r\n\r\n", "HEAD /healthz HTTP/1.1\r\nHost: x\r\n\r\n" })
            {
                // Without TLS, also where the port speaks it: some load balancers know no other check.
                using var asking = await FramePeer.ConnectAsync(node.BusinessPort);
                await asking.Tcp.SendAsync((byte[])[.. header, .. Wire.Ascii(request)]);
                Assert.StartsWith("HTTP/1.1 200 OK\r\n", await asking.ReadToEndAsync(), StringComparison.Ordinal);
            }

            if (!isEncrypted)
                continue;
            using var shaking = await FramePeer.ConnectAsync(node.BusinessPort);
            await shaking.Tcp.SendAsync(header);
            await (await ShakeAsync(shaking)).DisposeAsync();
        }

        // Later than all of them.
        using var last = await FramePeer.ConnectAsync(node.BusinessPort);
        await last.Tcp.SendAsync(Wire.Ascii("GET / HTTP/1.1\r\n\r\n"));
        await last.ReadToEndAsync();
        await node.HasLoggedAsync("Refused a connection");
        Assert.Single(node.Log, line => line.Contains("Refused", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_client_port_of_a_manager_accepts_the_PROXY_header_of_a_trusted_proxy()
    {
        await using var manager = await TestNode.StartManagerAsync("security.trustedProxies = \"127.0.0.1\"");
        using var client = await FramePeer.ConnectAsync(manager.BusinessPort);

        await client.Tcp.SendAsync((byte[])[.. Binary, .. Wire.Upgrade()]);

        Assert.StartsWith("HTTP/1.1 101 ", await client.ReadHeadAsync(), StringComparison.Ordinal);
        await manager.HasLoggedAsync("from 203.0.113.8:99 is open");
    }

    [Fact]
    public async Task A_proxy_declared_as_proxy_protocol_must_send_the_header_and_its_HTTP_headers_are_ignored()
    {
        await using var node = await TestNode.StartAsync(Declaring("127.0.0.0/8 proxy-protocol"), new Mirror());
        var forged = Forwarded("203.0.113.9");

        Assert.Equal("203.0.113.7:56324", await WhoAsync(node, Wire.Ascii(Text), forged));
        Assert.Equal("203.0.113.8:99", await WhoAsync(node, Binary, Wire.Request()));
        Assert.StartsWith("127.0.0.1:", await WhoAsync(node, Check, forged), StringComparison.Ordinal);
        Assert.Equal("127.0.0.5:1", await WhoAsync(node, Wire.Ascii("PROXY TCP4 127.0.0.5 127.0.0.1 1 2\r\n"), forged));
        Assert.Matches("^HTTP/1.1 400 (?s:.*)it has no PROXY header", await ReplyAsync(node, forged));
        Assert.Contains("Error:it has no PROXY header", await ReplyAsync(node, Wire.Request()), StringComparison.Ordinal);
        Assert.StartsWith("HTTP/1.1 200 ", await ReplyAsync(node, HealthCheck), StringComparison.Ordinal);
        await node.HasLoggedAsync("it has no PROXY header");
    }

    [Fact]
    public async Task A_proxy_declared_as_x_forwarded_for_must_send_that_header_and_no_other()
    {
        await using var node = await TestNode.StartAsync(Declaring("127.0.0.1 X-Forwarded-For"), new Mirror());

        Assert.Equal("203.0.113.9:0", await WhoAsync(node, [], Forwarded("1.1.1.1, 203.0.113.9")));
        Assert.Equal("127.0.0.1:0", await WhoAsync(node, [], Forwarded("127.0.0.1"))); // a client on the proxy's machine
        foreach (var opening in new[] { Wire.Upgrade(), Wire.Request(), Forwarded("unknown"), UpgradeWith("Forwarded: for=203.0.113.9") })
            Assert.Contains("it has no address in X-Forwarded-For", await ReplyAsync(node, opening), StringComparison.Ordinal);
        Assert.EndsWith(
            "it begins with the PROXY protocol, but security.trustedProxies declares its address as x-forwarded-for\n",
            await ReplyAsync(node, [.. Wire.Ascii(Text), .. Forwarded("203.0.113.9")]),
            StringComparison.Ordinal);
        Assert.StartsWith("HTTP/1.1 200 ", await ReplyAsync(node, HealthCheck), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Each_proxy_of_a_chain_has_the_declaration_of_its_most_specific_network()
    {
        await using var node = await TestNode.StartAsync(Declaring("127.0.0.0/8 x-forwarded-for, 127.0.0.1 proxy-protocol"), new Mirror());
        var fromSecondProxy = Wire.Ascii("PROXY TCP4 127.0.0.5 127.0.0.1 1 2\r\n");

        Assert.Equal("203.0.113.9:0", await WhoAsync(node, fromSecondProxy, Forwarded("203.0.113.9")));
        Assert.Equal("127.0.0.5:1", await WhoAsync(node, fromSecondProxy, UpgradeWith("Forwarded: for=203.0.113.9")));
    }

    [Theory]
    [InlineData("10.0.0.7 proxy", "the word after the address is neither proxy-protocol nor x-forwarded-for")]
    [InlineData("proxy.example.com proxy-protocol", "it is not an IP address or network")]
    [InlineData("10.0.0.7 proxy-protocol, 10.0.0.7", "10.0.0.7/32 is listed with different declarations")]
    public void A_wrong_declaration_is_a_configuration_error(string entries, string error) => Assert.Contains(
        error, Assert.Single(Loading.Errors(() => Loading.Sets($"security.trustedProxies={entries}"))).Sentence, StringComparison.Ordinal);

    private static byte[] HealthCheck => Wire.Ascii("GET /healthz HTTP/1.0\r\n\r\n");

    private static string Declaring(string entries) => $"clustersSwitch = 0, security.trustedProxies = \"{entries}\"";

    private static byte[] Forwarded(string addresses) => UpgradeWith($"X-Forwarded-For: {addresses}");

    private static byte[] UpgradeWith(string header) =>
        Wire.Ascii(System.Text.Encoding.ASCII.GetString(Wire.Upgrade()).Replace("\r\n\r\n", $"\r\n{header}\r\n\r\n", StringComparison.Ordinal));

    private static async Task<string> ReplyAsync(TestNode node, byte[] opening)
    {
        using var client = await FramePeer.ConnectAsync(node.BusinessPort);
        await client.Tcp.SendAsync(opening);
        return await client.ReadToEndAsync();
    }

    /// <summary>The address that business code sees, when it lets the client in and afterwards.</summary>
    private static async Task<string> WhoAsync(TestNode node, byte[] header, byte[] opening)
    {
        using var client = await FramePeer.ConnectAsync(node.BusinessPort);
        var isWeb = opening[0] == 'G';
        await client.Tcp.SendAsync((byte[])[.. header, .. opening, .. isWeb ? Wire.Masked("who am I") : Wire.Text("who am I")]);
        if (isWeb)
            await client.ReadHeadAsync();
        else
            await client.Tcp.ReadExactlyAsync(Wire.Response().Length);
        var addresses = (await client.ReadTextAsync()).Split(' ');
        Assert.Equal(addresses[0], addresses[1]);
        return addresses[0];
    }

    private static async Task<SslStream> ShakeAsync(FramePeer client)
    {
        var stream = new SslStream(new System.Net.Sockets.NetworkStream(client.Tcp.Socket), leaveInnerStreamOpen: true, (_, certificate, _, _) => certificate is not null);
        await stream.AuthenticateAsClientAsync("localhost").WaitAsync(Eventually.Limit);
        return stream;
    }

    private string Tls()
    {
        using var authority = new TestAuthority();
        using var certificate = authority.Issue();
        return $"tls.certificate = \"{_files.Write("cert.pem", certificate.ExportCertificatePem() + "\n" + TestAuthority.KeyOf(certificate))}\"";
    }
}
