using System.Diagnostics;
using System.Runtime;
using ClusterActors.SignalR;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ClusterActors.Benchmarks.Hubs;

/// <summary>Hosts <see cref="BenchHub"/> on a worker or on Kestrel. Both run in this program, so they have the same runtime settings.</summary>
internal static class Server
{
    public static Task RunWorkerAsync(string port, string[] settings)
    {
        var builder = Host.CreateApplicationBuilder([.. settings, $"--ClusterActors:port={port}"]);
        builder.Logging.SetMinimumLevel(LogLevel.Error);
        builder.Services.AddClusterActorsHubs(builder.Configuration, hubs => hubs.MapHub<BenchHub>("/hub"));
        return builder.Build().RunAsync();
    }

    public static Task RunKestrelAsync<THub>(string port, string[] settings, Action<ISignalRServerBuilder> addBackplane)
        where THub : Hub => RunKestrelAsync(port, settings, addBackplane, app => app.MapHub<THub>("/hub"));

    public static Task RunKestrelAsync(string port, string[] settings, Action<ISignalRServerBuilder> addBackplane, Action<WebApplication> map)
    {
        var builder = WebApplication.CreateSlimBuilder(settings);
        builder.Logging.SetMinimumLevel(LogLevel.Error);
        builder.WebHost.UseUrls($"http://127.0.0.1:{port}");
        addBackplane(builder.Services.AddSignalR());
        var app = builder.Build();
        map(app);
        return app.RunAsync();
    }

    /// <summary>Removes the filter behind the metrics of hubs, for which the product has no switch.</summary>
    public static void RemoveMeasurement(IServiceCollection services) => services.Remove(services.Single(service =>
        service is { IsKeyedService: false, ImplementationInstance: ConfigureNamedOptions<HubOptions> { Action: { } configure } }
        && configure.Method.DeclaringType?.DeclaringType?.Name == "HubMeasurement"));
}

public class BenchHub : Hub
{
    public string Echo(string text) => text;

    /// <returns>The milliseconds that it took.</returns>
    public async Task<double> Join(string group)
    {
        var started = Stopwatch.GetTimestamp();
        await Groups.AddToGroupAsync(Context.ConnectionId, group);
        return Stopwatch.GetElapsedTime(started).TotalMilliseconds;
    }

    public Task Publish(string group, string text) => Clients.Group(group).SendAsync("on", text);

    public async IAsyncEnumerable<string> Download(int count, int size)
    {
        await Task.Yield();
        var item = new string('x', size);
        for (var i = 0; i < count; i++)
            yield return item;
    }

    /// <returns>The number of methods that the process has compiled.</returns>
    public long Compiled() => JitInfo.GetCompiledMethodCount();

    /// <returns>The resident bytes after a full collection.</returns>
    public long Memory()
    {
        GC.Collect(2, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        return Environment.WorkingSet;
    }
}
