using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using Akka.Hosting.Logging;
using ClusterActors.Core.Logs;
using Microsoft.Extensions.Logging;
using AkkaLevel = Akka.Event.LogLevel;

namespace ClusterActors.Actors.Logs;

/// <summary>
/// Forwards the log to the host's <see cref="ILogger"/>, with the named values and the actor's path as <c>ActorPath</c>. The
/// category names the type that logs, as in <c>"Logging": { "LogLevel": { "ClusterActors.Actors.Manager": "Warning" } }</c>.
/// </summary>
internal sealed class HostLogger : UntypedActor, IRequiresMessageQueue<ILoggerMessageQueueSemantics>
{
    private const string Format = "{OriginalFormat}"; // The key of the message template.

    private readonly Dictionary<Type, ILogger> _loggers = [];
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
                Log(entry);
                break;
        }
    }

    private ILogger CreateLogger(Type type) => LogCategories.Of(type) is { } category ? _factory.CreateLogger(category) : _factory.CreateLogger(type);

    private void Log(LogEvent entry)
    {
        if (!_loggers.TryGetValue(entry.LogClass, out var logger))
            _loggers.Add(entry.LogClass, logger = CreateLogger(entry.LogClass));
        var level = LevelOf(entry.LogLevel());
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
