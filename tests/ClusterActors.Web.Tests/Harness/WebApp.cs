using System.Security.Claims;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace ClusterActors.Web.Tests.Harness;

/// <summary>An ASP.NET Core application with a node, on a free port of loopback, and a client that keeps cookies.</summary>
internal sealed class WebApp : IAsyncDisposable
{
    private readonly TemporaryFiles _files = new();
    private readonly WebApplication _app;

    /// <param name="add">Adds services.</param>
    /// <param name="environment">The name of the environment.</param>
    /// <param name="settings"><c>key=value</c> in the section <c>ClusterActors</c>.</param>
    public WebApp(Action<IServiceCollection> add, string environment = "Production", params string[] settings)
    {
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = environment, ContentRootPath = _files.Root });
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        string[] all = [$"dataDirectory={_files.Root}/data", "fleetStore:partitions=2", "store:reserve=0", "store:segmentSize=4MiB", .. settings];
        builder.Configuration.AddCommandLine([.. all.Select(setting => $"--ClusterActors:{setting}")]);
        add(builder.Services);
        _app = builder.Build();
    }

    public WebApplication App => _app;

    public HttpClient Client { get; } = new(new HttpClientHandler { AllowAutoRedirect = false }) { Timeout = Eventually.Limit };

    /// <summary>Returns the settings of each instance of a fleet. Their ids are app-0, app-1 and so on.</summary>
    public static string[][] Fleet(int count)
    {
        int[] ports = [.. Enumerable.Range(0, count).Select(_ => FreePort.Next())];
        var managers = string.Join(',', ports.Select(port => $"127.0.0.1:{port}"));
        return [.. ports.Select((port, index) => new[] { $"node=app-{index}", $"clustersPort={port}", "akkaPort=0", $"clustersServer={managers}" })];
    }

    /// <summary>Adds a cookie login, and the policy <c>admins</c> that only ann meets.</summary>
    public static void AddLogin(IServiceCollection services)
    {
        services.AddAuthentication().AddCookie();
        services.AddDataProtection().PersistKeysToClusterActors();
        services.AddAuthorizationBuilder().AddPolicy("admins", policy => policy.RequireUserName("ann"));
    }

    public T Get<T>()
        where T : notnull => _app.Services.GetRequiredService<T>();

    public async Task<WebApp> StartAsync()
    {
        _app.MapGet("/login/{name}", (HttpContext context, string name) => context.SignInAsync(new(new ClaimsIdentity([new(ClaimTypes.Name, name)], "test"))));
        await _app.StartAsync().WaitAsync(Eventually.Limit);
        Client.BaseAddress = new Uri(_app.Urls.Single());
        return this;
    }

    public Task SignInAsync(string name) => Client.GetStringAsync($"/login/{name}");

    /// <summary>Waits until the node's health check gives such a result.</summary>
    public async Task<HealthReportEntry> HealthAsync(Func<HealthReportEntry, bool> condition)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (true)
        {
            var entry = (await Get<HealthCheckService>().CheckHealthAsync()).Entries["clusteractors"];
            if (condition(entry))
                return entry;
            Assert.False(limit.IsCancellationRequested, $"The health check stays {entry.Status}: {entry.Description}");
            await Task.Delay(20);
        }
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await _app.StopAsync().WaitAsync(Eventually.Limit);
        await _app.DisposeAsync();
        _files.Dispose();
    }
}
