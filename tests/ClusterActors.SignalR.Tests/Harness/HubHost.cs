using System.Collections.Concurrent;
using ClusterActors.TestSupport;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR.Tests.Harness;

/// <summary>Builds the host of a single node as the manual does, and records its warnings.</summary>
public sealed class HubHost : ILoggerProvider, ILogger
{
    private readonly TemporaryFiles _files = new();

    public int Port { get; } = FreePort.Next();

    public string Url => $"http://127.0.0.1:{Port}";

    public HubEvents Events { get; } = new();

    public ConcurrentQueue<string> Warnings { get; } = new();

    // The container validates its services, as it does in development.
    public IHost Build(Action<HubMap> map, Action<IServiceCollection>? services, params string[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.ConfigureContainer(new DefaultServiceProviderFactory(new ServiceProviderOptions { ValidateOnBuild = true, ValidateScopes = true }));
        builder.Logging.AddProvider(this);
        builder.Configuration.AddCommandLine(
        [
            .. new[] { "clustersSwitch=0", "host=127.0.0.1", $"port={Port}", "akkaMember=off", "akkaPort=0", $"dataDirectory={_files.Root}", "connection:handshakeTimeout=1m" }
                .Concat(settings).Select(setting => $"ClusterActors:{setting}"),
        ]);
        HubFleet.AddServices(builder.Services, Events);
        services?.Invoke(builder.Services);
        builder.Services.AddClusterActorsHubs(builder.Configuration, map);
        return builder.Build();
    }

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
            Warnings.Enqueue(formatter(state, exception));
    }

    public void Dispose() => _files.Dispose();
}
