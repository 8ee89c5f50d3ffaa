using Microsoft.Extensions.Logging;

namespace ClusterActors.Web.Http;

/// <summary>Forwards the warnings and errors of ASP.NET Core to the program's log.</summary>
internal sealed class WarningLoggerProvider(Action<Exception?, string> warn) : ILoggerProvider, ILogger
{
    /// <inheritdoc/>
    public ILogger CreateLogger(string categoryName) => this;

    /// <inheritdoc/>
    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    /// <inheritdoc/>
    public bool IsEnabled(LogLevel logLevel) => logLevel is >= LogLevel.Warning and < LogLevel.None;

    /// <inheritdoc/>
    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
            warn(exception, formatter(state, exception));
    }

    /// <inheritdoc/>
    public void Dispose()
    {
    }
}
