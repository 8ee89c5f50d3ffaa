using System.Collections.Concurrent;
using ClusterActors.Client;
using ClusterActors.Protocol.Messages;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR.Tests.Harness;

public enum Hosting
{
    /// <summary>ASP.NET Core without ClusterActors.</summary>
    Plain,
    Kestrel,
    OwnTransport,

    /// <summary>The application calls <c>Services.AddClusterActors()</c>, and maps no hub.</summary>
    WithoutHubs,
}

/// <summary>What an application's own code has seen, and the warnings in its log. Thread-safe.</summary>
public sealed class Journal : ILoggerProvider
{
    private sealed class Logger(Journal journal, string category) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
                journal.Log.Enqueue((category, eventId.Name, formatter(state, exception), exception, logLevel));
        }
    }

    public ConcurrentQueue<string> Seen { get; } = new();

    public ConcurrentQueue<(string Category, string? Event, string Text, Exception? Failure, LogLevel Level)> Log { get; } = new();

    public static List<T> Drain<T>(ConcurrentQueue<T> queue)
    {
        List<T> items = [];
        while (queue.TryDequeue(out var item))
            items.Add(item);
        return items;
    }

    public void Note(string text) => Seen.Enqueue(text);

    public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName);

    public void Dispose()
    {
    }
}

/// <summary>One or two instances of a web application with a hub at <c>/hub</c>, which a test puts together.</summary>
public sealed class Deployment<THub>(Hosting hosting) : IAsyncDisposable
    where THub : Hub
{
    private readonly TemporaryFiles _files = new();
    private readonly List<(WebApplication App, string Hub)> _instances = [];

    /// <summary>Registers the application's parts before ClusterActors.</summary>
    public Action<IServiceCollection>? Before { get; init; }

    public Action<IServiceCollection>? After { get; init; }

    /// <summary>Adds middleware and endpoints.</summary>
    public Action<WebApplication>? Pipeline { get; init; }

    public string Environment { get; init; } = "Production";

    public int Instances { get; init; } = 1;

    public Journal Journal { get; } = new();

    public IServiceProvider Services => _instances[0].App.Services;

    public string Url => _instances[0].App.Urls.Single();

    public string FirstHub => _instances[0].Hub;

    public string LastHub => _instances[^1].Hub;

    public async Task<Deployment<THub>> StartAsync()
    {
        var managerPort = FreePort.Next();
        for (var index = 0; index < Instances; index++)
        {
            await StartAsync(Instances == 1 ? ["clustersSwitch=0"] :
            [
                $"node=app-{index}", $"clustersServer=127.0.0.1:{managerPort}", $"clustersPort={(index == 0 ? managerPort : FreePort.Next())}",
                $"clustersRole={(index == 0 ? 3 : 1)}", "authority:lease=10s",
            ]);
        }

        if (Instances > 1)
        {
            await using var manager = new ManagerClient([new ServerAddress("127.0.0.1", managerPort)]);
            await Eventually.HoldsAsync(
                async () => await manager.ViewAsync(default) is { Epoch: > 0 } view && view.Nodes.Count(node => node.State == ServerState.Up) >= Instances,
                () => "all instances are up");
        }

        return this;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (app, _) in Enumerable.Reverse(_instances))
        {
            await app.StopAsync();
            await app.DisposeAsync();
        }

        _files.Dispose();
        Journal.Dispose();
    }

    private async Task StartAsync(string[] settings)
    {
        var port = FreePort.Next();
        string[] own = hosting == Hosting.OwnTransport ? ["host=127.0.0.1", $"port={port}"] : [];
        var builder = WebFleet.CreateBuilder([.. settings, .. own, $"dataDirectory={_files.Root}", "akkaPort=0", "connection:handshakeTimeout=1m"]);
        builder.Environment.EnvironmentName = Environment;
        builder.Logging.AddProvider(Journal);
        var services = builder.Services.AddSingleton(Journal).AddHttpContextAccessor();
        if (hosting != Hosting.WithoutHubs)
            services.AddSignalR(hubs => hubs.HandshakeTimeout = hubs.ClientTimeoutInterval = hubs.KeepAliveInterval = TimeSpan.FromMinutes(10));
        Before?.Invoke(services);
        _ = hosting switch
        {
            Hosting.Kestrel => services.AddSignalR().AddClusterActors().Services,
            Hosting.OwnTransport => services.AddClusterActorsHubs(builder.Configuration, hubs => hubs.MapHub<THub>("/hub")),
            Hosting.WithoutHubs => services.AddClusterActors(),
            _ => services,
        };
        After?.Invoke(services);
        var app = builder.Build();
        Pipeline?.Invoke(app);
        if (hosting is Hosting.Plain or Hosting.Kestrel)
            app.MapHub<THub>("/hub", options => options.AllowStatefulReconnects = true);
        await app.StartAsync().WaitAsync(Eventually.Limit);
        _instances.Add((app, $"{(hosting == Hosting.OwnTransport ? $"http://127.0.0.1:{port}" : app.Urls.Single())}/hub"));
    }
}

public static class Decorators
{
    /// <summary>Wraps the service that is registered now, as libraries for decorators do.</summary>
    public static IServiceCollection Decorate<TService>(this IServiceCollection services, Func<TService, IServiceProvider, TService> wrap)
        where TService : class
    {
        var wanted = typeof(TService);
        var inner = services.LastOrDefault(service => service.ServiceType == wanted)
            ?? services.Last(service => service.ServiceType == wanted.GetGenericTypeDefinition());
        var type = inner.ImplementationType is { IsGenericTypeDefinition: true } open
            ? open.MakeGenericType(wanted.GenericTypeArguments)
            : inner.ImplementationType;
        return services.AddSingleton(provider => wrap(
            (TService)(inner.ImplementationInstance ?? inner.ImplementationFactory?.Invoke(provider) ?? ActivatorUtilities.CreateInstance(provider, type!)),
            provider));
    }
}
