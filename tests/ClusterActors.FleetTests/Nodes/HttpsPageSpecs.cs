using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Nodes;

/// <summary>A page that came by https, in a real browser: it opens wss:// only, and shows a token.</summary>
public sealed class HttpsPageSpecs : IDisposable
{
    private readonly TemporaryFiles _files = new();
    private readonly TestAuthority _authority = new();
    private readonly ECDsa _siteKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly ECDsa _issuer = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    public void Dispose()
    {
        _files.Dispose();
        _authority.Dispose();
        _siteKey.Dispose();
        _issuer.Dispose();
    }

    [SkippableFact]
    public async Task An_HTTPS_page_keeps_working_when_the_certificate_is_renewed_and_its_worker_is_killed()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        var file = Renew();
        string[] tls = [$"tls.certificate=\"{file}\"", "publicAddress=localhost"];
        await using var manager = await NodeProcess.RunManagerAsync(tls);
        string[] chat =
        [
            .. tls,
            "worker.handler=chat",
            "worker.page=on",
            $"worker.pageManagers=[\"localhost:{manager.BusinessPorts[0]}\"]",
            TestToken.AudienceSetting,
            $"tokens.keys=\"{_files.Write("issuer.pem", _issuer.ExportSubjectPublicKeyInfoPem())}\"",
        ];
        await using var first = await NodeProcess.RunWorkerAsync("first", [manager.ClusterPort], chat);
        await Fleet.SeesAsync(manager.Manager, "first", ServerState.Up);
        await using var browser = StartBrowser();

        using var tab = await browser.OpenAsync($"https://localhost:{first.BusinessPorts[0]}/#room=tea&token={TestToken.Of("ann", _issuer)}");
        Assert.Equal("#tea", await tab.RunAsync("location.hash"));
        await tab.RunAsync("(document.getElementById('name').value = 'somebody', document.getElementById('enter').requestSubmit())");
        await AssertSaysAsync(tab, "hello");

        var before = await SerialAsync(first.BusinessPorts[0]);
        _ = Renew();
        await Eventually.HoldsAsync(async () => await SerialAsync(first.BusinessPorts[0]) != before, () => "new clients get the new certificate");
        await AssertSaysAsync(tab, "still here");
        Assert.Equal("connected", await tab.RunAsync("document.getElementById('state').className"));

        await using var second = await NodeProcess.RunWorkerAsync("second", [manager.ClusterPort], chat);
        await Fleet.SeesAsync(manager.Manager, "second", ServerState.Up);
        first.Send(Signal.Kill);
        await tab.HoldsAsync("document.getElementById('state').dataset.node === 'second'");
        await AssertSaysAsync(tab, "back again");
    }

    [SkippableTheory]
    [InlineData("nginx")]
    public async Task An_HTTPS_page_reaches_its_allocated_worker_through_a_proxy(string program)
    {
        Skip.IfNot(Browser.IsThere && Tools.Has(program), $"needs chromium and {program}");
        var port = FreePort.Next();
        await using var manager = await NodeProcess.RunManagerAsync();
        await using var worker = await NodeProcess.RunWorkerAsync(
            "worker",
            [manager.ClusterPort],
            "worker.handler=chat",
            "worker.page=on",
            $"worker.pageManagers=[\"localhost:{port}\"]",
            $"publicAddress=\"wss://localhost:{port}/worker/\"",
            TestToken.AudienceSetting,
            $"tokens.keys=\"{_files.Write("issuer.pem", _issuer.ExportSubjectPublicKeyInfoPem())}\"");
        await Fleet.SeesAsync(manager.Manager, "worker", ServerState.Up);
        using var proxy = program == "nginx"
            ? Tools.Start("nginx", _files.Root, "-p", _files.Root, "-c", _files.Write("nginx.conf", Nginx(port, manager.BusinessPorts[0], worker.BusinessPorts[0])))
            : Tools.Start("haproxy", _files.Root, "-f", _files.Write("haproxy.cfg", HaProxy(port, manager.BusinessPorts[0], worker.BusinessPorts[0])));
        try
        {
            await Eventually.HoldsAsync(() => IsOpenAsync(port), () => $"{program} listens");
            await using var browser = StartBrowser();
            using var tab = await browser.OpenAsync($"https://localhost:{port}/worker/#room=tea&token={TestToken.Of("ann", _issuer)}");
            await tab.RunAsync("(document.getElementById('name').value = 'somebody', document.getElementById('enter').requestSubmit())");
            await AssertSaysAsync(tab, "hello");
            Assert.Equal("worker", await tab.RunAsync("document.getElementById('state').dataset.node"));
        }
        finally
        {
            proxy.Kill(entireProcessTree: true);
            await proxy.WaitForExitAsync();
        }
    }

    [SkippableTheory]
    [Trait("Category", "Soak")]
    [InlineData("haproxy")]
    public Task An_HTTPS_page_reaches_its_worker_through_another_proxy(string program) =>
        An_HTTPS_page_reaches_its_allocated_worker_through_a_proxy(program);

    private string Nginx(int port, int manager, int worker) => $$"""
        daemon off;
        pid nginx.pid;
        error_log stderr;
        events {}
        http {
          access_log off;
          ssl_certificate {{Renew()}};
          ssl_certificate_key {{Renew()}};
          map $http_upgrade $connection_upgrade { default upgrade; "" close; }
          proxy_http_version 1.1;
          proxy_set_header Upgrade $http_upgrade;
          proxy_set_header Connection $connection_upgrade;
          proxy_set_header Host $http_host;
          server {
            listen 127.0.0.1:{{port}} ssl;
            location / { proxy_pass http://127.0.0.1:{{manager}}/; }
            location /worker/ { proxy_pass http://127.0.0.1:{{worker}}/; }
          }
        }
        """;

    private string HaProxy(int port, int manager, int worker) => $$"""
        defaults
          mode http
          timeout connect 5s
          timeout client 60s
          timeout server 60s
          timeout tunnel 10m
        frontend clients
          bind 127.0.0.1:{{port}} ssl crt {{Renew()}}
          use_backend worker if { path_beg /worker/ }
          default_backend manager
        backend manager
          server manager 127.0.0.1:{{manager}}
        backend worker
          http-request replace-path /worker/(.*) /\1
          server worker 127.0.0.1:{{worker}}

        """;

    private static async Task<bool> IsOpenAsync(int port)
    {
        using var tcp = new TcpClient();
        try
        {
            await tcp.ConnectAsync("127.0.0.1", port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    // Trusts the key of the site, whoever has certified it.
    private Browser StartBrowser() =>
        Browser.Start($"--ignore-certificate-errors-spki-list={Convert.ToBase64String(SHA256.HashData(_siteKey.ExportSubjectPublicKeyInfo()))}");

    // Who speaks goes by the name in the token.
    private static async Task AssertSaysAsync(BrowserTab tab, string text)
    {
        await tab.HoldsAsync("document.getElementById('state').dataset.node !== undefined");
        await tab.RunAsync($"(document.getElementById('text').value = '{text}', document.getElementById('talk').requestSubmit())");
        await tab.HoldsAsync($"[...document.querySelectorAll('#lines li:not(.open)')].some(line => line.textContent.startsWith('ann') && line.textContent.endsWith('{text}'))");
    }

    private static async Task<string> SerialAsync(int port)
    {
        using var tcp = new TcpClient();
        await tcp.ConnectAsync("127.0.0.1", port);
        await using var tls = new SslStream(tcp.GetStream(), false, (_, certificate, _, _) => certificate is not null);
        await tls.AuthenticateAsClientAsync("localhost");
        return ((X509Certificate2)tls.RemoteCertificate!).SerialNumber;
    }

    // The same key in a new certificate, as most renew it.
    private string Renew()
    {
        using var certificate = _authority.Issue(key: _siteKey);
        return _files.Write("site.pem", certificate.ExportCertificatePem() + "\n" + TestAuthority.KeyOf(certificate));
    }
}
