using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Page;

/// <summary>The dashboard in a real browser, behind nginx with TLS, its own name and a path prefix.</summary>
public sealed partial class PageBehindProxySpecs : IDisposable
{
    private const string Name = "ops.example.com";
    private const string Secret = "a-secret-for-this-test";

    private readonly TemporaryFiles _files = new();
    private readonly ECDsa _siteKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);

    public void Dispose()
    {
        _files.Dispose();
        _siteKey.Dispose();
    }

    [SkippableTheory]
    [InlineData(true)] // the location block of deploy/nginx/dashboard.conf
    public async Task An_operator_signs_in_sees_events_and_drains_a_worker(bool isDocumented)
    {
        Skip.IfNot(Browser.IsThere && Tools.Has("nginx"), "needs chromium and nginx");
        var (http, port) = (FreePort.Next(), FreePort.Next());
        await using var node = await NodeProcess.RunAsync(
            "node=first", "clustersPort=0", "clustersServer=[]", "port=[0]", $"http.port={http}", $"http.publicNames=[{Name}]",
            $"security.secretFile=\"{_files.Write("secret", Secret)}\"", "security.trustedProxies=[127.0.0.1 x-forwarded-for]", "security.anonymousView=on");
        await Fleet.SeesAsync(node.Manager, "first", ServerState.Up);
        var location = isDocumented
            ? DocumentedLocation().Match(await File.ReadAllTextAsync(Path.Combine(Repository.Root, "deploy/nginx/dashboard.conf"))).Value
            : "location /fleet/ { proxy_pass http://127.0.0.1:9280/; }";
        var configuration = Nginx(port, location.Replace(":9280", $":{http}", StringComparison.Ordinal));
        using var proxy = Tools.Start("nginx", _files.Root, "-p", _files.Root, "-c", _files.Write("nginx.conf", configuration));
        try
        {
            await Eventually.HoldsAsync(() => IsOpenAsync(port), () => "nginx listens");
            await using var browser = Browser.Start(
                "--no-proxy-server",
                $"--host-resolver-rules=MAP {Name} 127.0.0.1",
                $"--ignore-certificate-errors-spki-list={Convert.ToBase64String(SHA256.HashData(_siteKey.ExportSubjectPublicKeyInfo()))}");
            using var page = await browser.OpenAsync($"https://{Name}:{port}/fleet/");

            await page.HoldsAsync("document.querySelector('.events')?.textContent.includes('only with the fleet')");
            await page.PressAsync(".top button", "Sign in");
            await page.HoldsAsync("document.querySelector('dialog form') !== null");
            await page.RunAsync($"(form => (form.elements.name.value = 'bo', form.secret.value = '{Secret}', form.requestSubmit()))(document.querySelector('dialog form'))");
            await page.PressAsync(".servers .server button", "first");
            await page.PressAsync(".actions button", "Drain");
            await page.PressAsync("dialog .first", "Drain");

            await page.HoldsAsync("document.querySelector('.events').textContent.includes('bo@127.0.0.1')");
        }
        finally
        {
            proxy.Kill(entireProcessTree: true);
            await proxy.WaitForExitAsync();
        }
    }

    [SkippableTheory]
    [Trait("Category", "Soak")]
    [InlineData(false)] // nothing but proxy_pass
    public Task The_dashboard_works_behind_a_minimal_proxy_configuration(bool isDocumented) =>
        An_operator_signs_in_sees_events_and_drains_a_worker(isDocumented);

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

    [GeneratedRegex(@"location /fleet/ \{[^}]*\}")]
    private static partial Regex DocumentedLocation();

    private string Nginx(int port, string location)
    {
        using var authority = new TestAuthority();
        using var certificate = authority.Issue(key: _siteKey);
        var site = _files.Write("site.pem", certificate.ExportCertificatePem() + "\n" + TestAuthority.KeyOf(certificate));
        return $$"""
            daemon off;
            pid nginx.pid;
            error_log stderr;
            events {}
            http {
              access_log off;
              server {
                listen 127.0.0.1:{{port}} ssl;
                ssl_certificate {{site}};
                ssl_certificate_key {{site}};
                {{location}}
              }
            }
            """;
    }
}
