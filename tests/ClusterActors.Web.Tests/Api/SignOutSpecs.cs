using System.Net;
using ClusterActors.TestSupport;
using ClusterActors.Web.Tests.Harness;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Web.Tests.Api;

/// <summary>An open stream must not outlive the session that has opened it.</summary>
public sealed class SignOutSpecs
{
    private const string Secret = "secret-of-the-servers";
    private const string SignIn = $$"""{"secret":"{{Secret}}"}""";

    [Theory]
    [InlineData("DELETE", null)]
    [InlineData("POST", SignIn)] // The new cookie replaces the old one, whose session no sign-out could end.
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_stream_of_another_tab_ends_with_its_session(string method, string? body)
    {
        await using var node = await WebNode.StartAsync(files => [$"security.secretFile=\"{files.Write("secret", Secret)}\""], ["clustersSwitch=0"]);
        (await node.SendAsync("POST", "/api/v1/session", SignIn)).EnsureSuccessStatusCode();
        using var limit = new CancellationTokenSource(Eventually.Limit);
        using var stream = new StreamReader(await node.Client.GetStreamAsync("/api/v1/stream", limit.Token));
        await ReadViewAsync(stream, limit.Token);

        (await node.SendAsync(method, "/api/v1/session", body)).EnsureSuccessStatusCode();

        Assert.InRange(await CountViewsAsync(stream, max: 20, limit.Token), 0, 19);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task The_stream_of_an_application_ends_soon_so_that_its_login_is_checked_again()
    {
        await using var app = new WebApp(services => WebApp.AddLogin(services.AddHealthChecks().AddClusterActors().Services));
        app.App.MapClusterActorsDashboard("/fleet").RequireAuthorization("admins");
        await app.StartAsync();
        await app.SignInAsync("ann");
        using var limit = new CancellationTokenSource(Eventually.Limit);
        using var stream = new StreamReader(await app.Client.GetStreamAsync("/fleet/api/v1/stream", limit.Token));

        await app.SignInAsync("bo");

        Assert.InRange(await CountViewsAsync(stream, max: 20, limit.Token), 0, 19);
        Assert.Equal(HttpStatusCode.Forbidden, (await app.Client.GetAsync("/fleet/api/v1/stream")).StatusCode);
    }

    private static async Task<int> CountViewsAsync(StreamReader stream, int max, CancellationToken limit)
    {
        var count = 0;
        while (count < max && await ReadViewAsync(stream, limit))
            count++;
        return count;
    }

    private static async Task<bool> ReadViewAsync(StreamReader stream, CancellationToken limit)
    {
        while (await stream.ReadLineAsync(limit) is { } line)
        {
            if (line == "event: fleet")
                return true;
        }

        return false;
    }
}
