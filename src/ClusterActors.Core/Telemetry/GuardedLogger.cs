using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ClusterActors.Core.Telemetry;

/// <summary>The application's logger for code that must go on if a provider or a scope throws. See <see cref="ListenerFailures"/>.</summary>
internal sealed class GuardedLogger(ILogger inner) : ILogger
{
    private sealed class Scope(IDisposable inner) : IDisposable
    {
        public void Dispose()
        {
            try
            {
                inner.Dispose();
            }
            catch (Exception failure)
            {
                Report(failure);
            }
        }
    }

    /// <summary>Returns the logger of a category, or one that does nothing if the application has none.</summary>
    public static ILogger Of<TCategory>(IServiceProvider services)
    {
        try
        {
            return services.GetService<ILogger<TCategory>>() is { } logger ? new GuardedLogger(logger) : NullLogger.Instance;
        }
        catch (Exception failure) when (failure is not ObjectDisposedException)
        {
            Report(failure);
            return NullLogger.Instance;
        }
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull
    {
        try
        {
            return inner.BeginScope(state) is { } scope ? new Scope(scope) : null;
        }
        catch (Exception failure)
        {
            Report(failure);
            return null;
        }
    }

    public bool IsEnabled(LogLevel logLevel)
    {
        try
        {
            return inner.IsEnabled(logLevel);
        }
        catch (Exception failure)
        {
            // The other providers may want the line.
            Report(failure);
            return true;
        }
    }

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        try
        {
            inner.Log(logLevel, eventId, state, exception, formatter);
        }
        catch (Exception failure)
        {
            Report(failure);
        }
    }

    private static void Report(Exception failure) => ListenerFailures.Report(TelemetrySignal.Logs, failure);
}
