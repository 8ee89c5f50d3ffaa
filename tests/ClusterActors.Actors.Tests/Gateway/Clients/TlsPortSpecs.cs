using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Core.Certificates;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Actors.Tests.Gateway.Clients;

/// <summary>Business ports that speak TLS (section <c>tls</c>), with .NET's own TLS and WebSocket at the far end.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class TlsPortSpecs : IDisposable
{
    private readonly TemporaryFiles _files = new();
    private readonly TestAuthority _authority = new();

    public void Dispose()
    {
        _authority.Dispose();
        _files.Dispose();
    }

    [Theory]
    [InlineData("worker.execution = auto")]
    [InlineData("worker.execution = threads")]
    public async Task A_WebSocket_client_is_served_over_wss(string setting)
    {
        await using var node = await TestNode.StartAsync($"{Tls()}\n{setting}");

        using var client = await ConnectAsync(node.BusinessPort);
        await client.SendTextAsync("hello");

        Assert.Equal("hello", await client.ReadTextAsync());
        await client.CloseAsync(WebSocketCloseStatus.NormalClosure, "done");
    }

    [Theory]
    [InlineData(SslProtocols.Tls12)]
    [InlineData(SslProtocols.Tls13)]
    public async Task A_raw_client_connects_over_TLS_1_2_and_TLS_1_3(SslProtocols version)
    {
        await using var node = await TestNode.StartAsync(Tls());
        await using var stream = await ShakeAsync(node.BusinessPort, version);

        await OpenAsync(stream);

        Assert.Equal(version, stream.SslProtocol);
    }

    [Fact]
    public async Task The_client_port_of_a_manager_supports_TLS()
    {
        await using var manager = await TestNode.StartManagerAsync(Tls());

        using var client = await ConnectAsync(manager.BusinessPort);
        await client.SendTextAsync("action=9&seq=2");

        Assert.Equal("0", new Parameters(await client.ReadTextAsync())["count"]);
    }

    [Fact]
    public async Task A_client_that_connects_without_TLS_receives_an_error()
    {
        await using var node = await TestNode.StartAsync(Tls());

        using var browser = await FramePeer.ConnectAsync(node.BusinessPort);
        await browser.Tcp.SendAsync(Wire.Ascii("GET / HTTP/1.1\r\nHost: x\r\n\r\n"));
        var answer = await browser.ReadToEndAsync();
        Assert.StartsWith("HTTP/1.1 400 Bad Request\r\n", answer, StringComparison.Ordinal);
        Assert.EndsWith("this port requires TLS; use https:// or wss://\n", answer, StringComparison.Ordinal);

        using var raw = await FramePeer.ConnectAsync(node.BusinessPort);
        await raw.Tcp.SendAsync(Wire.Request());
        Assert.Equal("CshBBrain\r\nError:this port requires TLS; enable it in the client\r\n", await raw.ReadToEndAsync());
        await node.HasLoggedAsync("this port requires TLS");
    }

    [Fact]
    public async Task A_TLS_client_on_a_plain_port_fails_and_is_logged()
    {
        await using var node = await TestNode.StartAsync();

        await Assert.ThrowsAnyAsync<AuthenticationException>(() => ShakeAsync(node.BusinessPort));

        await node.HasLoggedAsync("the client uses TLS (wss:// or https://), but this port does not");
    }

    [Fact]
    public async Task The_server_sends_the_intermediate_certificates_of_its_chain()
    {
        using var between = new TestAuthority("between", _authority);
        using var certificate = between.Issue();

        // In the wrong order, with the root, which clients have themselves.
        var file = _files.Write("chain.pem", between.Chain + certificate.ExportCertificatePem() + "\n" + TestAuthority.KeyOf(certificate));
        await using var node = await TestNode.StartAsync($"tls.certificate = \"{file}\"");

        await using var stream = await ShakeAsync(node.BusinessPort);

        Assert.Equal("CN=localhost", stream.RemoteCertificate!.Subject);
    }

    [Fact]
    public async Task A_port_can_override_the_certificate_or_turn_TLS_off()
    {
        using var other = _authority.Issue("other");
        var file = _files.Write("other.pem", other.ExportCertificatePem() + "\n" + TestAuthority.KeyOf(other));
        int[] ports = [FreePort.Next(), FreePort.Next(), FreePort.Next()];
        await using var node = await TestNode.StartAsync(
            $"{Tls()}\nport = [{string.Join(", ", ports)}], tls.ports {{\n{ports[1]} {{ certificate = \"{file}\" }}\n{ports[2]} = off\n}}");

        await using var usual = await ShakeAsync(ports[0]);
        await using var differing = await ShakeAsync(ports[1], host: "other");
        using var plain = await FramePeer.OpenAsync(ports[2]);

        Assert.Equal(["CN=localhost", "CN=other"], new[] { usual, differing }.Select(stream => stream.RemoteCertificate!.Subject));
    }

    [Theory]
    [InlineData("ask", false, true)]
    [InlineData("ask", true, true)]
    [InlineData("require", false, false)]
    [InlineData("require", true, true)]
    public async Task A_client_without_a_certificate_is_refused_only_when_certificates_are_required(string demand, bool hasOne, bool isServed)
    {
        await using var node = await TestNode.StartAsync(Tls($"clientCertificates = {demand}, clientAuthorities = \"{_files.Write("clients.pem", _authority.Chain)}\""));
        using var certificate = _authority.Issue("bo", isClient: true);

        Assert.Equal(isServed, await IsServedAsync(node.BusinessPort, hasOne ? certificate : null));
        if (!isServed)
            await node.HasLoggedAsync("the TLS handshake failed");
    }

    [Theory]
    [InlineData("ask")]
    [InlineData("require")]
    public async Task A_client_certificate_from_an_unknown_authority_is_refused(string demand)
    {
        await using var node = await TestNode.StartAsync(Tls($"clientCertificates = {demand}, clientAuthorities = \"{_files.Write("clients.pem", _authority.Chain)}\""));
        using var stranger = new TestAuthority();
        using var certificate = stranger.Issue("bo", isClient: true);

        Assert.False(await IsServedAsync(node.BusinessPort, certificate));
    }

    [Fact]
    public async Task A_changed_certificate_symlink_applies_to_new_clients_and_existing_clients_stay_connected()
    {
        Requires.Linux("symbolic links");
        var time = new FakeTimeProvider(DateTimeOffset.UnixEpoch.AddYears(56));
        var link = Path.Combine(_files.Root, "live.pem");
        File.CreateSymbolicLink(link, _files.Write("archive/1.pem", Whole("one")));
        await using var node = await TestNode.StartAsync($"tls.certificate = \"{link}\"", time: time);
        await HasCertificateTimerAsync(node);
        await using var first = await ShakeAsync(node.BusinessPort, host: "one");
        await OpenAsync(first);

        _files.Write("archive/2.pem", Whole("two"));
        File.Delete(link);
        File.CreateSymbolicLink(link, Path.Combine("archive", "2.pem"));
        time.Advance(CertificateActor.Interval);
        await node.HasLoggedAsync("New connections use the TLS certificate of two, valid until 2119-12-31");

        await using var second = await ShakeAsync(node.BusinessPort, host: "two");
        Assert.Equal("CN=two", second.RemoteCertificate!.Subject);
        await first.WriteAsync(Wire.Text("still here"));
        var echo = new byte[Wire.Text("still here").Length];
        await first.ReadExactlyAsync(echo).AsTask().WaitAsync(Eventually.Limit);
        Assert.Equal(Wire.Text("still here"), echo);
    }

    [Fact]
    public async Task A_lasting_mismatch_of_key_and_certificate_logs_a_warning_and_the_old_certificate_stays_in_use()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UnixEpoch.AddYears(56));
        await using var node = await TestNode.StartAsync(Tls(), time: time);
        using var other = _authority.Issue();

        _files.Write("key.pem", TestAuthority.KeyOf(other));
        await Eventually.HoldsAsync(
            () =>
            {
                time.Advance(CertificateActor.Interval);
                return node.Log.Any(line => line.Contains("key.pem: the private key belongs to another certificate than localhost", StringComparison.Ordinal));
            },
            "a warning");
        await (await ShakeAsync(node.BusinessPort)).DisposeAsync();

        _files.Write("cert.pem", other.ExportCertificatePem());
        time.Advance(CertificateActor.Interval);
        await node.HasLoggedAsync("New connections use the TLS certificate");
        await using var stream = await ShakeAsync(node.BusinessPort);
        Assert.Equal(other.GetCertHashString(), stream.RemoteCertificate!.GetCertHashString());
    }

    [Fact]
    public async Task An_expiring_or_expired_certificate_logs_a_warning()
    {
        var now = DateTimeOffset.UnixEpoch.AddYears(56);
        var time = new FakeTimeProvider(now);
        await using var node = await TestNode.StartAsync($"tls.certificate = \"{_files.Write("short.pem", Whole("short", now.AddDays(20)))}\"", time: time);
        await node.HasLoggedAsync("expires in 20 days. Put a new one into ");
        await HasCertificateTimerAsync(node);
        Assert.False(node.System.IsImpaired("certificate"));

        time.Advance(TimeSpan.FromDays(21));

        await node.HasLoggedAsync("has expired, so clients refuse to connect. Put a new one");
        Assert.True(node.System.IsImpaired("certificate"));
    }

    // The actor sets its timer before it handles a message.
    private static async Task HasCertificateTimerAsync(TestNode node) => await node.System.ActorSelection("/user/certificates").ResolveOne(Eventually.Limit);

    /// <summary>A certificate and its key in one text.</summary>
    private string Whole(string name, DateTimeOffset? end = null)
    {
        using var certificate = _authority.Issue(name, end: end);
        return certificate.ExportCertificatePem() + "\n" + TestAuthority.KeyOf(certificate);
    }

    /// <summary>A certificate for localhost, and the settings for it.</summary>
    private string Tls(string more = "")
    {
        using var certificate = _authority.Issue();
        return $"tls {{ certificate = \"{_files.Write("cert.pem", certificate.ExportCertificatePem())}\", key = \"{_files.Write("key.pem", TestAuthority.KeyOf(certificate))}\"\n{more} }}";
    }

    /// <summary>Whether a client with that certificate can open a connection.</summary>
    private async Task<bool> IsServedAsync(int port, X509Certificate2? certificate)
    {
        try
        {
            await using var stream = await ShakeAsync(port, certificate: certificate);
            await OpenAsync(stream);
            return true;
        }
        catch (Exception end) when (end is IOException or AuthenticationException)
        {
            // With TLS 1.3 the client is done before it is judged.
            return false;
        }
    }

    private static async Task OpenAsync(SslStream stream)
    {
        await stream.WriteAsync(Wire.Request());
        var expected = Wire.Response();
        var response = new byte[expected.Length];
        await stream.ReadExactlyAsync(response).AsTask().WaitAsync(Eventually.Limit);
        Assert.Equal(Encoding.ASCII.GetString(expected), Encoding.ASCII.GetString(response));
    }

    private async Task<WebSocketPeer> ConnectAsync(int port)
    {
        var socket = new ClientWebSocket();
        socket.Options.RemoteCertificateValidationCallback = IsGood;
        using var limit = new CancellationTokenSource(Eventually.Limit);
        await socket.ConnectAsync(new Uri($"wss://localhost:{port}/"), limit.Token);
        return new WebSocketPeer(socket);
    }

    private async Task<SslStream> ShakeAsync(int port, SslProtocols version = SslProtocols.None, string host = "localhost", X509Certificate2? certificate = null)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, port);
        var stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
        await stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = host,
            ClientCertificateContext = certificate is null ? null : SslStreamCertificateContext.Create(certificate, null, offline: true),
            EnabledSslProtocols = version,
            RemoteCertificateValidationCallback = IsGood,
        }).WaitAsync(Eventually.Limit);
        return stream;
    }

    // As a client with this authority and no other would see it.
    private bool IsGood(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        using var own = new X509Chain();
        own.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        own.ChainPolicy.CustomTrustStore.Add(_authority.Certificate);
        own.ChainPolicy.ExtraStore.AddRange(chain!.ChainPolicy.ExtraStore);
        own.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        return own.Build((X509Certificate2)certificate!) && !errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch);
    }
}
