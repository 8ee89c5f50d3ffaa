using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text.RegularExpressions;
using ClusterActors.Protocol.Messages;
using ClusterActors.Web.Tests.Harness;
using Microsoft.AspNetCore.Authentication.OpenIdConnect;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.Extensions.DependencyInjection;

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
        var http = FreePort.Next();
        await using var node = await NodeProcess.RunAsync(
            "node=first", "clustersPort=0", "clustersServer=[]", "port=[0]", $"http.port={http}", $"http.publicNames=[{Name}]",
            $"security.secretFile=\"{_files.Write("secret", Secret)}\"", "security.trustedProxies=[127.0.0.1 x-forwarded-for]", "security.anonymousView=on");
        await Fleet.SeesAsync(node.Manager, "first", ServerState.Up);
        var location = isDocumented
            ? DocumentedLocation().Match(await File.ReadAllTextAsync(Path.Combine(Repository.Root, "deploy/nginx/dashboard.conf"))).Value
            : "location /fleet/ { proxy_pass http://127.0.0.1:9280/; }";
        await OpenBehindProxyAsync(location.Replace(":9280", $":{http}", StringComparison.Ordinal), async page =>
        {
            await page.HoldsAsync("document.querySelector('.events')?.textContent.includes('only with the fleet')");
            await page.PressAsync(".top button", "Sign in");
            await page.HoldsAsync("document.querySelector('dialog form') !== null");
            await page.RunAsync($"(form => (form.elements.name.value = 'bo', form.secret.value = '{Secret}', form.requestSubmit()))(document.querySelector('dialog form'))");
            await page.PressAsync(".servers .server button", "first");
            await page.PressAsync(".actions button", "Drain");
            await page.PressAsync("dialog .first", "Drain");

            await page.HoldsAsync("document.querySelector('.events').textContent.includes('bo@127.0.0.1')");
        });
    }

    [SkippableFact]
    public async Task An_application_admits_its_operator_through_an_OpenID_provider_and_leads_back_there_when_the_login_ends()
    {
        Skip.IfNot(Browser.IsThere && Tools.Has("nginx"), "needs chromium and nginx");
        await using var provider = await MockOpenIdProvider.StartAsync();
        await using var app = new WebApp(services => AddOpenId(services.AddClusterActors(), provider), "Production", WebApp.Fleet(1)[0]);
        app.App.UseForwardedHeaders(new() { ForwardedHeaders = ForwardedHeaders.XForwardedProto }).UseAuthentication().UseAuthorization();
        app.App.MapClusterActorsDashboard("/fleet").RequireAuthorization("admins");
        app.App.MapGet("/Account/AccessDenied", () => "Denied");
        await app.StartAsync();
        var location = $"location / {{ proxy_pass {app.Client.BaseAddress}; proxy_set_header Host $http_host; proxy_set_header X-Forwarded-Proto https; "
            + "proxy_buffer_size 16k; proxy_buffers 4 16k; }";

        await OpenBehindProxyAsync(location, async page =>
        {
            await page.ClickAsync("#bo");
            await page.HoldsAcrossLoadsAsync("document.body?.innerText === 'Denied'");
            await page.SendAsync("Network.clearBrowserCookies", new { });
            await page.RunAsync("setTimeout(() => location.assign('/fleet/'))");
            await SignInAsync(page);

            await page.PressAsync(".servers .name", "app-0");
            await page.PressAsync(".actions button", "Drain");
            await page.PressAsync("dialog .first", "Drain");
            await page.ShowsAsync(".events", "ann@127.0.0.1");

            await page.SendAsync("Network.clearBrowserCookies", new { });
            await page.ShowsAsync("[role=alert]", "Your session has ended");
            await page.PressAsync("button", "Sign in again");
            await SignInAsync(page);
        });

        static async Task SignInAsync(BrowserTab page)
        {
            await page.HoldsAcrossLoadsAsync("document.querySelector('#ann') !== null");
            await page.ClickAsync("#ann");
            await page.HoldsAcrossLoadsAsync("location.pathname === '/fleet/' && document.querySelector('.servers') !== null");
        }
    }

    [SkippableTheory]
    [Trait("Category", "Soak")]
    [InlineData(false)] // nothing but proxy_pass
    public Task The_dashboard_works_behind_a_minimal_proxy_configuration(bool isDocumented) =>
        An_operator_signs_in_sees_events_and_drains_a_worker(isDocumented);

    private static void AddOpenId(IServiceCollection services, MockOpenIdProvider provider)
    {
        WebApp.AddLogin(services);
        services.AddAuthentication(options => (options.DefaultScheme, options.DefaultChallengeScheme) = ("Cookies", OpenIdConnectDefaults.AuthenticationScheme))
            .AddOpenIdConnect(options =>
            {
                (options.Authority, options.RequireHttpsMetadata) = (provider.Address, false);
                (options.ClientId, options.ResponseType) = (MockOpenIdProvider.ClientId, "code");
                options.TokenValidationParameters.NameClaimType = "name";
            });
    }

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

    private async Task OpenBehindProxyAsync(string location, Func<BrowserTab, Task> use)
    {
        var port = FreePort.Next();
        using var proxy = Tools.Start("nginx", _files.Root, "-p", _files.Root, "-c", _files.Write("nginx.conf", Nginx(port, location)));
        try
        {
            await Eventually.HoldsAsync(() => IsOpenAsync(port), () => "nginx listens");
            await using var browser = Browser.Start(
                "--no-proxy-server",
                $"--host-resolver-rules=MAP {Name} 127.0.0.1",
                $"--ignore-certificate-errors-spki-list={Convert.ToBase64String(SHA256.HashData(_siteKey.ExportSubjectPublicKeyInfo()))}");
            using var page = await browser.OpenAsync($"https://{Name}:{port}/fleet/");
            await use(page);
        }
        finally
        {
            proxy.Kill(entireProcessTree: true);
            await proxy.WaitForExitAsync();
        }
    }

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
