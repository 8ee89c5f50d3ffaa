using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Hosting;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Core.Logs;

/// <summary>
/// The log level of each part of a node. A part is a top-level actor with its children, such as <c>manager</c>. Unlike
/// <c>akka.loglevel</c>, which Akka's loggers cache at startup, it can change at run time. Thread-safe; one per actor system.
/// </summary>
internal sealed class LogLevels
{
    /// <summary>The level of one part. Its loggers share this object, so they see a change immediately.</summary>
    internal sealed class Part(LogLevel level)
    {
        private volatile int _level = (int)level;

        public LogLevel Level
        {
            get => (LogLevel)_level;
            set => _level = (int)value;
        }
    }

    private readonly LoggingBus _bus;
    private ImmutableDictionary<string, Part> _parts = ImmutableDictionary.Create<string, Part>(StringComparer.Ordinal);

    private LogLevels(LoggingBus bus)
    {
        _bus = bus;
        Configured = new Part(bus.LogLevel);
    }

    public static LogLevels Of(ActorSystem system) => NodeParts.GetOrAdd(system, static system => new LogLevels(system.EventStream));

    /// <summary>The level of <c>akka.loglevel</c>, for loggers outside the parts.</summary>
    public Part Configured { get; }

    /// <summary>The parts that have a logger, with their levels.</summary>
    public IReadOnlyDictionary<string, PartLogLevel> All =>
        _parts.ToImmutableSortedDictionary(part => part.Key, part => Word(part.Value.Level), StringComparer.Ordinal);

    /// <summary>The part that an actor belongs to.</summary>
    public Part Of(ActorPath path)
    {
        // akka://system/user/part/...
        var name = path.Elements is [_, var part, ..] ? part : path.Name;
        return ImmutableInterlocked.GetOrAdd(ref _parts, name, static (_, level) => new Part(level), Configured.Level);
    }

    /// <summary>Sets a part's level and returns the previous one. Returns false if the part does not exist.</summary>
    public bool TrySet(string name, PartLogLevel level, out PartLogLevel before)
    {
        before = PartLogLevel.Configured;
        if (!_parts.TryGetValue(name, out var part))
            return false;
        before = Word(part.Level);
        part.Level = level switch
        {
            PartLogLevel.Debug => LogLevel.DebugLevel,
            PartLogLevel.Info => LogLevel.InfoLevel,
            PartLogLevel.Warning => LogLevel.WarningLevel,
            PartLogLevel.Error => LogLevel.ErrorLevel,
            _ => Configured.Level,
        };
        UpdateBus();
        return true;
    }

    /// <summary>Changes the configured level. Parts that a command has set to another level keep theirs.</summary>
    public void Configure(LogLevel level)
    {
        var before = Configured.Level;
        foreach (var part in _parts.Values.Append(Configured).Where(part => part.Level == before))
            part.Level = level;
        UpdateBus();
    }

    // The bus must pass the events of the most verbose part.
    private void UpdateBus() => _bus.SetLogLevel(_parts.Values.Append(Configured).Min(each => each.Level));

    private static PartLogLevel Word(LogLevel level) => level switch
    {
        LogLevel.DebugLevel => PartLogLevel.Debug,
        LogLevel.InfoLevel => PartLogLevel.Info,
        LogLevel.WarningLevel => PartLogLevel.Warning,
        _ => PartLogLevel.Error,
    };
}

/// <summary>An actor's logger, filtered by the level of its part (<see cref="LogLevels"/>).</summary>
internal sealed class PartLogger : LoggingAdapterBase
{
    private readonly EventStream _bus;
    private readonly LogLevels.Part _part;
    private readonly string _source;
    private readonly Type _type;

    private PartLogger(ExtendedActorSystem system, LogLevels.Part part, string source, Type type)
        : base(system.Settings.LogFormatter)
    {
        _bus = system.EventStream;
        _part = part;
        _source = source;
        _type = type;
    }

    /// <inheritdoc/>
    public override bool IsDebugEnabled => _part.Level <= LogLevel.DebugLevel;

    /// <inheritdoc/>
    public override bool IsInfoEnabled => _part.Level <= LogLevel.InfoLevel;

    /// <inheritdoc/>
    public override bool IsWarningEnabled => _part.Level <= LogLevel.WarningLevel;

    /// <inheritdoc/>
    public override bool IsErrorEnabled => _part.Level <= LogLevel.ErrorLevel;

    public static PartLogger Of(IActorContext context)
    {
        var system = (ExtendedActorSystem)context.System;
        return new PartLogger(
            system, LogLevels.Of(system).Of(context.Self.Path), LogSource.FromActorRef(context.Self, system), context.Props.Type);
    }

    /// <summary>Returns a logger for code outside the actors, such as a handler. It follows the configured level.</summary>
    public static PartLogger Of(ActorSystem system, Type type) =>
        new((ExtendedActorSystem)system, LogLevels.Of(system).Configured, LogSource.FromType(type, system), type);

    /// <inheritdoc/>
    protected override void NotifyLog(LogLevel logLevel, object message, Exception? cause = null) => _bus.Publish(logLevel switch
    {
        LogLevel.DebugLevel => new Debug(cause, _source, _type, message),
        LogLevel.InfoLevel => new Info(cause, _source, _type, message),
        LogLevel.WarningLevel => new Warning(cause, _source, _type, message),
        _ => (LogEvent)new Error(cause, _source, _type, message),
    });
}

internal static class PartLoggers
{
    /// <summary>The logger of this actor, whose level can be changed while the node runs.</summary>
    public static ILoggingAdapter GetPartLogger(this IActorContext context) => PartLogger.Of(context);
}
