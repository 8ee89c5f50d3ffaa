using System.Collections.Concurrent;
using ClusterActors.Actors.Tests.Harness;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterActors.Actors.Tests.Hosting;

/// <summary>A user's .NET host with the settings of a lone node, to which a test adds the node.</summary>
internal sealed class TestApplication : IAsyncDisposable
{
    private sealed class Logger(ConcurrentQueue<string> lines) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            lines.Enqueue($"{logLevel}: {formatter(state, exception)}");

        public void Dispose()
        {
        }
    }

    private readonly TemporaryFiles _files = new();
    private readonly HostApplicationBuilder _builder = new(new HostApplicationBuilderSettings { DisableDefaults = true });
    private IHost? _host;

    /// <param name="validatesScopes">Whether the container checks scopes, as it does in the Development environment.</param>
    public TestApplication(bool validatesScopes = false)
    {
        _builder.ConfigureContainer(new DefaultServiceProviderFactory(new ServiceProviderOptions { ValidateScopes = validatesScopes, ValidateOnBuild = validatesScopes }));
        _builder.Logging.AddProvider(new Logger(Log));
        _builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["ClusterActors:port:0"] = $"{Port}",
            ["ClusterActors:clustersSwitch"] = "0",
            ["ClusterActors:node"] = "guest",
            ["ClusterActors:dataDirectory"] = _files.Root,
            ["ClusterActors:store:reserve"] = "0",
        });
    }

    public int Port { get; } = FreePort.Next();

    public ConcurrentQueue<string> Log { get; } = new();

    public IServiceCollection Services => _builder.Services;

    public IConfiguration Configuration => _builder.Configuration;

    public async Task<IServiceProvider> StartAsync()
    {
        _host = _builder.Build();
        await _host.StartAsync().WaitAsync(Eventually.Limit);
        return _host.Services;
    }

    public Task StopAsync() => _host!.StopAsync().WaitAsync(Eventually.Limit);

    public Task HasLoggedAsync(string text) => Eventually.HoldsAsync(() => Log.Any(line => line.Contains(text, StringComparison.Ordinal)), $"the log has \"{text}\"");

    public async Task<string> AskAsync(string text)
    {
        using var client = await FramePeer.OpenAsync(Port);
        await client.SendTextAsync(text);
        return await client.ReadTextAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_host is not null)
        {
            await StopAsync();
            _host.Dispose();
        }

        _files.Dispose();
    }
}
