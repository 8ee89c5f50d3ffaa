using Akka.Actor;
using Akka.Event;
using Microsoft.Extensions.Logging;
using AkkaLevel = Akka.Event.LogLevel;
using HostLevel = Microsoft.Extensions.Logging.LogLevel;

namespace ClusterActors.Core.Logs;

/// <summary>Forwards a handler's <see cref="ILogger"/> output to the node's log.</summary>
/// <param name="system">The node's actor system.</param>
/// <param name="handler">The handler's type, used as the source for unknown categories.</param>
internal sealed class NodeLoggerProvider(ActorSystem system, Type handler) : ILoggerProvider
{
    private sealed class Logger(ILoggingAdapter log) : ILogger
    {
        private const string Format = "{OriginalFormat}"; // The key of the message template.

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(HostLevel logLevel) => logLevel != HostLevel.None && log.IsEnabled(LevelOf(logLevel));

        public void Log<TState>(HostLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (!IsEnabled(logLevel))
                return;
            if (state is IReadOnlyList<KeyValuePair<string, object?>> values && values.Count > 0 && values[^1] is { Key: Format, Value: string template })
                log.Log(LevelOf(logLevel), exception, template, [.. values.Take(values.Count - 1).Select(value => value.Value!)]);
            else
                log.Log(LevelOf(logLevel), exception, "{Text}", formatter(state, exception));
        }

        private static AkkaLevel LevelOf(HostLevel level) => level switch
        {
            HostLevel.Trace or HostLevel.Debug => AkkaLevel.DebugLevel,
            HostLevel.Information => AkkaLevel.InfoLevel,
            HostLevel.Warning => AkkaLevel.WarningLevel,
            _ => AkkaLevel.ErrorLevel,
        };
    }

    /// <inheritdoc/>
    public ILogger CreateLogger(string categoryName) => new Logger(PartLogger.Of(system, handler.Assembly.GetType(categoryName) ?? handler));

    /// <inheritdoc/>
    public void Dispose()
    {
    }
}
