using System.Net;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests;

/// <summary>The scripts that an application serves. The specs of live.js are written in its own language.</summary>
public sealed class LiveScriptSpecs : IAsyncLifetime, IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private WebApplication _app = null!;

    public async Task InitializeAsync()
    {
        var builder = WebFleet.CreateBuilder();
        builder.Services.AddAuthentication();
        builder.Services.AddAuthorizationBuilder().AddFallbackPolicy("users", policy => policy.RequireAuthenticatedUser());
        _app = builder.Build();
        _app.MapClusterActorsScripts();
        await _app.StartAsync();
        _http.BaseAddress = new Uri($"{_app.Urls.Single()}/clusteractors/");
    }

    public Task DisposeAsync() => _app.DisposeAsync().AsTask();

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task A_script_needs_no_login_and_is_not_sent_again_while_it_is_unchanged()
    {
        using var first = await _http.GetAsync(new Uri("live.js", UriKind.Relative));
        _http.DefaultRequestHeaders.IfNoneMatch.Add(first.EnsureSuccessStatusCode().Headers.ETag!);
        using var second = await _http.GetAsync(new Uri("live.js", UriKind.Relative));

        Assert.Equal("text/javascript", first.Content.Headers.ContentType!.MediaType);
        Assert.True(first.Headers.CacheControl!.NoCache);
        Assert.Equal(HttpStatusCode.NotModified, second.StatusCode);
    }

    [SkippableTheory]
    [InlineData("live.specs.js", "Reconnect delays are random")]
    [InlineData("room-client.specs.js", "A call resolves when")]
    [InlineData("room-histories.specs.js", "Calls to one room are in flight together")]
    [InlineData("room-query.specs.js", "Equal inputs give one query")]
    [InlineData("room-state.specs.js", "In each order")]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_scripts_pass_their_specs_in_Node(string specs, string oneOfThem)
    {
        Skip.IfNot(Tools.Has("node"), "needs Node.js");
        using var files = new TemporaryFiles();
        string[] scripts = ["signalr.js", "live.js"];
        foreach (var script in scripts)
            files.Write(script, await _http.GetStringAsync(new Uri(script, UriKind.Relative)));

        var (exitCode, output) = await Tools.RunNodeAsync(files.Root, [Path.Combine(AppContext.BaseDirectory, specs), .. scripts]);

        Assert.True(exitCode == 0, output);
        Assert.Contains(oneOfThem, output, StringComparison.Ordinal);
    }
}
