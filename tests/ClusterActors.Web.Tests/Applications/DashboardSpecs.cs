using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ClusterActors.Actors;
using ClusterActors.TestSupport;
using ClusterActors.Web.Tests.Harness;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ClusterActors.Web.Tests.Applications;

[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class DashboardSpecs
{
    private const string Commands = "/fleet/api/v1/servers/app-0/commands";

    [Fact]
    public async Task A_single_instance_serves_page_and_API_under_the_prefix_only_to_authorized_users()
    {
        await using var app = await StartAsync();

        Assert.Contains("/Account/Login", (await app.Client.GetAsync("/fleet/")).Headers.Location!.ToString(), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.Unauthorized, (await app.Client.GetAsync("/fleet/api/v1/fleet")).StatusCode);
        await app.SignInAsync("bo");
        Assert.Equal(HttpStatusCode.Forbidden, (await app.Client.GetAsync("/fleet/api/v1/fleet")).StatusCode);
        await app.SignInAsync("ann");

        Assert.Equal("/fleet/", (await app.Client.GetAsync("/fleet")).Headers.Location!.ToString());
        Assert.Contains("<title>ClusterActors", await app.Client.GetStringAsync("/fleet/"), StringComparison.Ordinal);
        foreach (var path in new[] { "lib/preact.js", "api/v1/data", "api/v1/rooms", "api/v1/history", "api/v1/log" })
            Assert.Equal(HttpStatusCode.OK, (await app.Client.GetAsync($"/fleet/{path}")).StatusCode);
        Assert.Contains("\"node\":\"app\"", await app.Client.GetStringAsync("/fleet/api/v1/fleet"), StringComparison.Ordinal);
        Assert.True((bool)(await app.Client.GetFromJsonAsync<JsonNode>("/fleet/api/v1/session"))!["maySteer"]!);
        Assert.True((bool)(await app.Client.GetFromJsonAsync<JsonNode>("/fleet/api/v1/session"))!["application"]!);
        Assert.Equal("../..", (string?)(await app.Client.GetFromJsonAsync<JsonNode>("/fleet/api/v1/openapi.json"))!["servers"]![0]!["url"]);
        Assert.Equal(HttpStatusCode.NotFound, (await app.Client.GetAsync("/api/v1/fleet")).StatusCode);
    }

    [Fact]
    public async Task A_drain_is_audited_with_the_users_name_and_fails_the_health_check()
    {
        await using var app = await StartAsync(WebApp.Fleet(1)[0]);
        await app.HealthAsync(entry => entry.Status == HealthStatus.Healthy);
        await app.SignInAsync("ann");

        var reply = await app.Client.PostAsJsonAsync(Commands, new { command = "drain" });

        Assert.True(reply.IsSuccessStatusCode, await reply.Content.ReadAsStringAsync());

        // The event comes with the worker's next report.
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (!(await app.Client.GetStringAsync("/fleet/api/v1/fleet?events=20", limit.Token)).Contains("ann@127.0.0.1", StringComparison.Ordinal))
            await Task.Delay(TimeSpan.FromMilliseconds(50), limit.Token);
        var health = await app.HealthAsync(entry => entry.Status == HealthStatus.Unhealthy);
        Assert.Contains("drain", health.Description, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cross_site_requests_forms_and_large_bodies_are_refused_for_a_signed_in_operator()
    {
        await using var app = await StartAsync();
        await app.SignInAsync("ann");

        foreach (var (header, value) in new[] { ("Origin", "https://other.example"), ("Sec-Fetch-Site", "same-site") })
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, Commands) { Content = JsonContent.Create(new { command = "drain" }), Headers = { { header, value } } };
            Assert.Equal(HttpStatusCode.Forbidden, (await app.Client.SendAsync(request)).StatusCode);
        }

        using var form = new StringContent("""{"command":"drain"}""");
        Assert.Equal(HttpStatusCode.UnsupportedMediaType, (await app.Client.PostAsync(Commands, form)).StatusCode);
        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, (await app.Client.PostAsJsonAsync(Commands, new { command = new string('x', 70_000) })).StatusCode);
    }

    [Fact]
    public async Task An_open_event_stream_ends_when_the_application_stops()
    {
        await using var app = await StartAsync();
        await app.SignInAsync("ann");
        using var limit = new CancellationTokenSource(Eventually.Limit);
        using var events = new StreamReader(await app.Client.GetStreamAsync("/fleet/api/v1/stream", limit.Token));
        while (await events.ReadLineAsync(limit.Token) is { } line && line != "event: fleet")
            continue;

        app.App.Lifetime.StopApplication();

        await events.ReadToEndAsync(limit.Token);
    }

    [Theory]
    [InlineData("no authorization services")]
    [InlineData("no policy")]
    [InlineData("only a fallback policy")]
    [InlineData("anonymous")]
    [InlineData("any user")]
    [InlineData("any user of one scheme")]
    public async Task An_open_dashboard_fails_the_start_outside_Development(string kind)
    {
        await using var app = new WebApp(services =>
        {
            services.AddClusterActors();
            if (kind != "no authorization services")
                services.AddAuthorization(options => options.FallbackPolicy = kind == "only a fallback policy" ? options.DefaultPolicy : null);
        });

        var failure = await Assert.ThrowsAsync<StartupException>(() =>
        {
            var dashboard = app.App.MapClusterActorsDashboard("/fleet");
            if (kind == "anonymous")
                dashboard.RequireAuthorization("admins").AllowAnonymous();
            else if (kind == "any user")
                dashboard.RequireAuthorization();
            else if (kind == "any user of one scheme")
                dashboard.RequireAuthorization(new AuthorizeAttribute { AuthenticationSchemes = "Bearer" });
            return app.StartAsync();
        });

        Assert.Contains("RequireAuthorization", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_authorization_of_an_outer_group_protects_the_dashboard()
    {
        await using var app = new WebApp(WebApp.AddLogin);
        app.App.MapGroup("/admin").RequireAuthorization("admins").MapClusterActorsDashboard("/fleet").RequireAuthorization();
        await app.StartAsync();

        Assert.Equal(HttpStatusCode.Unauthorized, (await app.Client.GetAsync("/admin/fleet/api/v1/fleet")).StatusCode);
        await app.SignInAsync("ann");
        Assert.Equal(HttpStatusCode.OK, (await app.Client.GetAsync("/admin/fleet/api/v1/fleet")).StatusCode);
    }

    [Fact]
    public async Task In_Development_an_open_dashboard_replies_only_to_local_names()
    {
        await using var app = new WebApp(services => services.AddClusterActors(), "Development");
        app.App.MapClusterActorsDashboard("/fleet");
        await app.StartAsync();

        Assert.Equal(HttpStatusCode.OK, (await app.Client.GetAsync("/fleet/api/v1/fleet")).StatusCode);
        app.Client.DefaultRequestHeaders.Host = "other.example";
        Assert.Equal(HttpStatusCode.MisdirectedRequest, (await app.Client.GetAsync("/fleet/api/v1/fleet")).StatusCode);
    }

    [Fact]
    public async Task Without_a_node_the_mapping_names_the_missing_call()
    {
        await using var app = new WebApp(_ => { }, "Development");

        Assert.Contains("AddClusterActors()", Assert.Throws<StartupException>(() => app.App.MapClusterActorsDashboard("/fleet")).Message, StringComparison.Ordinal);
    }

    private static Task<WebApp> StartAsync(params string[] settings)
    {
        var app = new WebApp(services => WebApp.AddLogin(services.AddHealthChecks().AddClusterActors().Services), settings: settings);
        app.App.MapClusterActorsDashboard("/fleet").RequireAuthorization("admins");
        return app.StartAsync();
    }
}
