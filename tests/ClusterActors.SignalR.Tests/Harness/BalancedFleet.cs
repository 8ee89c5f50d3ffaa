using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR.Tests.Harness;

/// <summary>Two instances without sticky sessions. They also have Blazor's hub, and the optional path base <c>/base</c>.</summary>
public sealed class BalancedFleet : WebFleet
{
    private sealed class Recorder(ConcurrentQueue<string> lines) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            lines.Enqueue(formatter(state, exception));

        public void Dispose()
        {
        }
    }

    /// <summary>The log of both instances, with the debug lines about SignalR's connections.</summary>
    public ConcurrentQueue<string> Logs { get; } = new();

    protected override void Configure(WebApplicationBuilder builder)
    {
        builder.Logging.AddFilter("Microsoft.AspNetCore.Http.Connections", LogLevel.Debug).Services.AddSingleton<ILoggerProvider>(_ => new Recorder(Logs));
        builder.Services.AddServerSideBlazor();
        builder.Services.AddSignalR().AddClusterActors().WithoutStickySessions();
    }

    protected override void Map(WebApplication app)
    {
        app.UsePathBase("/base").UseRouting().UseAuthentication().UseAuthorization();
        app.MapHub<TestHub>("/test");
        app.MapHub<TypedHub>("/hubs/typed");
        app.MapHub<SecureHub>("/secure");
        app.MapHub<TestHub>("/tenants/{tenant}/test");
        app.MapBlazorHub();
    }
}
