using System.Collections.Concurrent;
using ClusterActors.Node.Tests.Operator.Backups.Files;
using ClusterActors.Web.Tests.Harness;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.FleetTests.Page;

/// <summary>The end of a session in a real browser.</summary>
public sealed class SessionPageSpecs
{
    private const string Secret = "a-secret-for-this-test";
    private const string Ended = "Your session has ended";

    [SkippableTheory]
    [InlineData("on")]
    [InlineData("off")]
    public async Task A_sign_out_in_another_tab_a_restart_and_a_new_secret_each_end_the_session(string anonymousView)
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        using var files = new TemporaryFiles();
        var http = FreePort.Next();
        string[] settings =
        [
            "clustersRole=3", $"http.port={http}", $"security.anonymousView={anonymousView}",
            $"security.secretFile=\"{files.Write("fleet", "the-secret-of-the-fleet")}\"",
            $"security.operatorSecretFile=\"{files.Write("operators", Secret)}\"",
        ];
        await using var node = await NodeProcess.RunManagerAsync(settings);
        await using var browser = Browser.Start();
        using var first = await browser.OpenAsync($"http://127.0.0.1:{http}/");
        await SignInAsync(first);
        using var second = await browser.OpenAsync($"http://127.0.0.1:{http}/");
        await second.ShowsAsync(".events li", "leader");

        await first.RunAsync("window.realFetch = fetch, window.fetch = (url, init) => init.method === 'DELETE' ? Promise.reject() : realFetch(url, init)");
        await first.PressAsync(".top button", "Sign out");
        await first.ShowsAsync("[role=alert]", "you may still be signed in");
        await first.RunAsync("window.fetch = realFetch");
        await first.PressAsync(".top button", "Sign out");
        await HasEndedAsync(second);
        await first.HoldsAsync($"document.querySelector('.events li') === null && !document.body.textContent.includes('{Ended}')");

        await SignInAsync(second);
        node.Send(Signal.Kill);
        await node.EndAsync();
        await using var restarted = await NodeProcess.RunManagerAsync(settings);
        await HasEndedAsync(second);

        await SignInAsync(second);
        files.Write("operators", "another-secret-for-this-test");
        await HasEndedAsync(second);

        async Task SignInAsync(BrowserTab page)
        {
            if (anonymousView == "on")
                await page.PressAsync(".top button", "Sign in");
            await page.SignInAsync(Secret);
            await page.ShowsAsync(".events li", "leader");
        }

        static async Task HasEndedAsync(BrowserTab page)
        {
            await page.ShowsAsync("[role=alert]", Ended);
            Assert.Equal("0", await page.RunAsync("document.querySelectorAll('.events li, .servers header button').length"));
        }
    }

    [SkippableFact]
    public async Task The_end_of_an_applications_login_leads_back_to_that_login()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        await using var app = new WebApp(services => WebApp.AddLogin(services.AddClusterActors()));
        app.App.MapClusterActorsDashboard("/fleet").RequireAuthorization("admins");
        app.App.MapGet("/logout", context => context.SignOutAsync());
        app.App.MapGet("/Account/Login", () => "Sign in");
        await app.StartAsync();
        await using var browser = Browser.Start();
        using var other = await browser.OpenAsync($"{app.Client.BaseAddress}Account/Login");
        await other.RunAsync("fetch('/login/ann').then(() => window.isSignedIn = true)");
        await other.HoldsAsync("window.isSignedIn");
        using var page = await browser.OpenAsync($"{app.Client.BaseAddress}fleet/");
        await page.ShowsAsync(".summary", "All is well");

        await other.RunAsync("fetch('/logout')");

        await page.ShowsAsync("[role=alert]", Ended);
        Assert.Equal("null", await page.RunAsync("document.querySelector('.servers')"));
        await page.PressAsync("button", "Sign in again");
        await page.HoldsAsync("location.pathname === '/Account/Login'");
    }

    [SkippableFact]
    public async Task A_page_behind_a_load_balancer_does_not_start_over_when_another_instance_replies()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        var requests = new ConcurrentQueue<string>();
        await using var app = new WebApp(services => services.AddClusterActors(), "Development");
        app.App.Use((context, next) =>
        {
            requests.Enqueue(Path.GetFileName(context.Request.Path.Value!));
            return context.Request.Path == "/fleet/api/v1/session"
                ? context.Response.WriteAsJsonAsync(new { signedIn = false, maySee = true, maySteer = true, node = $"app-{requests.Count}" })
                : next(context);
        });
        app.App.MapClusterActorsDashboard("/fleet");
        await app.StartAsync();
        await using var browser = Browser.Start();

        using var page = await browser.OpenAsync($"{app.Client.BaseAddress}fleet/");

        await Eventually.HoldsAsync(() => requests.Count(name => name == "stream") > 1, "the page has opened its second stream");
        await page.ShowsAsync(".summary", "All is well");
        Assert.Single(requests, name => name == "history");
    }

    [SkippableFact]
    public async Task A_dashboard_for_viewers_explains_a_used_link_and_why_it_refuses_another_secret()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        using var files = new TemporaryFiles();
        await using var fleet = new MockFleet();
        await using var dashboard = NodeProcess.Start(
            "dashboard", "--manager", fleet.Manager.ToString(), "--port", "0", "--viewer", "--secret-file", files.Write("viewers", Secret));
        await dashboard.PrintsAsync("in a browser");
        var link = dashboard.Find(@"Open (\S+) in")[0];
        using (var stranger = new HttpClient())
            await stranger.GetStringAsync(link);
        await using var browser = Browser.Start();

        using var page = await browser.OpenAsync(link);

        await page.ShowsAsync(".signin [role=alert]", "has already been used");
        await page.SignInAsync("the-secret-of-the-operators");
        await page.ShowsAsync(".signin [role=alert]", "started with --viewer");
    }
}
