using System.Diagnostics;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests.Harness;

/// <summary>Two applications with Microsoft's Redis backplane and a Redis server of their own. Nothing starts if Redis is not installed.</summary>
public sealed class RedisServers : HubServers
{
    private const int TimeoutMs = 60_000;

    private readonly TemporaryFiles _files = new();
    private readonly List<WebApplication> _apps = [];
    private Process? _redis;

    public override string Manager => Worker(0);

    public override int ManagerPort => throw new NotSupportedException("The Redis backplane has no manager.");

    public override string Worker(int index) => AppOf(index).Urls.Single();

    public override IServiceProvider ServicesOf(int worker) => AppOf(worker).Services;

    public override async Task InitializeAsync()
    {
        if (!Tools.Has("redis-server"))
            return;
        var port = FreePort.Next();
        _redis = Tools.Start("redis-server", _files.Root, "--bind", "127.0.0.1", "--port", $"{port}", "--save", "");
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (await _redis.StandardOutput.ReadLineAsync(limit.Token) is var line && line?.Contains("Ready to accept", StringComparison.Ordinal) != true)
            Assert.False(line is null, "redis-server has exited");

        while (_apps.Count < 2)
        {
            var builder = WebFleet.CreateBuilder();
            HubFleet.AddServices(builder.Services, Events);
            builder.Services.AddSignalR().AddStackExchangeRedis($"127.0.0.1:{port},connectTimeout={TimeoutMs},syncTimeout={TimeoutMs},asyncTimeout={TimeoutMs}");
            var app = builder.Build();
            _apps.Add(app);
            WebFleet.MapHubs(app);
            await app.StartAsync();
        }
    }

    public override async Task DisposeAsync()
    {
        foreach (var app in _apps)
            await app.DisposeAsync();
        if (_redis is not null)
        {
            _redis.Kill();
            await _redis.WaitForExitAsync();
            _redis.Dispose();
        }

        _files.Dispose();
    }

    private WebApplication AppOf(int index)
    {
        Skip.If(_redis is null, "needs redis-server");
        return _apps[index];
    }
}
