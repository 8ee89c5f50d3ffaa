using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using Akka.Hosting.Logging;
using ClusterActors.Core.Telemetry;
using Microsoft.Extensions.Logging;
using AkkaLevel = Akka.Event.LogLevel;

namespace ClusterActors.Core.Logs;

/// <summary>
/// Forwards the log to the host's <see cref="ILogger"/>, with the named values and the actor's path as <c>ActorPath</c>. The
/// category names the type that logs, as in <c>"Logging": { "LogLevel": { "ClusterActors.Actors.Manager": "Warning" } }</c>.
/// </summary>
internal sealed class HostLogger : UntypedActor, IRequiresMessageQueue<ILoggerMessageQueueSemantics>
{
    private const string Format = "{OriginalFormat}"; // The key of the message template.

    private readonly Dictionary<Type, ILogger> _loggers = [];
    private readonly Dictionary<string, ILogger> _named = [];
    private readonly ILoggerFactory _factory;

    public HostLogger() => _factory = Context.System.Settings.Setup.Get<LoggerFactorySetup>().Value.LoggerFactory;

    public static Microsoft.Extensions.Logging.LogLevel LevelOf(AkkaLevel level) => level switch
    {
        AkkaLevel.DebugLevel => Microsoft.Extensions.Logging.LogLevel.Debug,
        AkkaLevel.InfoLevel => Microsoft.Extensions.Logging.LogLevel.Information,
        AkkaLevel.WarningLevel => Microsoft.Extensions.Logging.LogLevel.Warning,
        _ => Microsoft.Extensions.Logging.LogLevel.Error,
    };

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case InitializeLogger:
                Sender.Tell(new LoggerInitialized());
                break;
            case LogEvent entry when Context.System.Settings.LogFilter.ShouldTryKeepMessage(entry, out _):
                TryLog(entry);
                break;
        }
    }

    private GuardedLogger CreateLogger(Type type) =>
        new(LogCategories.Of(type) is { } category ? _factory.CreateLogger(category) : _factory.CreateLogger(type));

    private ILogger Named(string category) =>
        _named.TryGetValue(category, out var logger) ? logger : _named[category] = new GuardedLogger(_factory.CreateLogger(category));

    private ILogger LoggerOf(LogEvent entry)
    {
        if (LogCategories.OfUntyped(entry.LogClass, entry.LogSource) is { } category)
            return Named(category);
        if (!_loggers.TryGetValue(entry.LogClass, out var logger))
            _loggers.Add(entry.LogClass, logger = CreateLogger(entry.LogClass));
        return logger;
    }

    // After an exception, Akka would restart this actor and log that, which would throw again for ever.
    private void TryLog(LogEvent entry)
    {
        try
        {
            Log(entry);
        }
        catch (Exception failure)
        {
            ListenerFailures.Report(TelemetrySignal.Logs, failure);
        }
    }

    private void Log(LogEvent entry)
    {
        // The host reports its own shutdown. Akka's line speaks of an exit code that it does not set.
        var level = LevelOf(entry is Info && entry.LogClass == typeof(CoordinatedShutdown) ? AkkaLevel.DebugLevel : entry.LogLevel());
        var logger = LoggerOf(entry);
        if (!logger.IsEnabled(level))
            return;
        var text = entry.Message?.ToString() ?? "";
        List<KeyValuePair<string, object?>> values = [];
        if (entry.Message is LogMessage message)
            values.AddRange(message.GetProperties().Select(value => KeyValuePair.Create(value.Key, (object?)value.Value)));
        values.Add(new("ActorPath", entry.LogSource));
        values.Add(new(Format, entry.Message is LogMessage { Format: var template } ? template : text));
        logger.Log(level, default, values, entry.Cause, (_, _) => text);
    }
}
