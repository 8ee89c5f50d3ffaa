using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Telemetry;

namespace ClusterActors.Membership;

/// <summary>Forwards the membership system's log to the node's own loggers, so that all lines have the same format.</summary>
/// <remarks>
/// <see cref="MembershipActor"/> logs one line when a member dies. Akka.Remote adds several per second, with stack traces,
/// until the member is removed. So its endpoints' lines are forwarded only at DEBUG level. Its own lines, and those about a dropped
/// message, are forwarded once a minute. Sharding and singletons report each of their retries, and are treated likewise.
/// <see cref="PassingWarnings"/> are information until they last. This actor has no children.
/// </remarks>
internal sealed class LogRelayActor : UntypedActor
{
    /// <summary>The log source whose warnings are throttled.</summary>
    private const string Remoting = "remoting";

    private const string Endpoints = "/system/endpointManager/";

    private readonly ActorSystem _node;
    private readonly ILoggingAdapter _remoting;
    private readonly ILoggingAdapter _sharding;
    private readonly ILoggingAdapter _membership;
    private readonly bool _hasUsersActors;
    private PassingWarnings _passing = new();

    public LogRelayActor(ActorSystem node, bool hasUsersActors)
    {
        _node = node;
        _hasUsersActors = hasUsersActors;
        _remoting = Logging.GetLogger(node, Remoting);
        _sharding = Logging.GetLogger(node, "sharding");
        _membership = Logging.GetLogger(node, "membership");
    }

    public static Props Props(ActorSystem node, bool hasUsersActors = false) => Akka.Actor.Props.Create(() => new LogRelayActor(node, hasUsersActors));

    protected override void OnReceive(object message)
    {
        var dropped = message is LogEvent logged && logged.LogSource.Contains(Endpoints, StringComparison.Ordinal) ? AkkaWording.OfDrop(logged) : null;
        if (dropped is not null)
            NodeMetrics.Of(_node).AkkaDrops.Add(1);
        switch (message)
        {
            // The code that stopped this system logs the reason. Akka's line would read as if the node had stopped.
            case Info { LogClass: var source } when source == typeof(CoordinatedShutdown):
                break;
            case LogEvent line when !Context.System.Settings.LogFilter.ShouldTryKeepMessage(line, out _):
                break;
            case LogEvent line when _remoting.IsDebugEnabled:
                _node.EventStream.Publish(line);
                break;
            case LogEvent when dropped is var (cause, drop):
                LogThrottle.Of(_node).Log(_remoting, LogLevel.WarningLevel, cause, "{Text}", drop);
                break;
            case LogEvent line when line.LogSource.Contains(Endpoints, StringComparison.Ordinal) || AkkaWording.IsRedundant(line):
                break;
            case Warning line when IsAboutDeparture(line) && CoordinatedShutdown.Get(_node).ShutdownReason is not null:
                _membership.Info("{Text}", AkkaWording.OfRemoting(line.Message.ToString()!));
                break;
            case LogEvent line and (Warning or Error { Cause: null })
                when line.Message?.ToString() is { } warning && PassingWarnings.KindOf(warning) is { } kind:
                _passing = _passing.With(kind, Context.System.Scheduler.MonotonicClock);
                LogPassing(kind, warning);
                break;
            case Warning line when line.LogSource.StartsWith(Remoting, StringComparison.Ordinal):
                var text = AkkaWording.OfRemoting(line.Message.ToString()!);
                LogThrottle.Of(_node).Log(_remoting, LogLevel.WarningLevel, text, "{Text}", text);
                break;
            case Info line when IsShardingEvent(line):
                break;
            case LogEvent line when IsShardingEvent(line) && line.Cause is null:
                var template = (line.Message as LogMessage)?.Format ?? line.LogClass.Name;
                LogThrottle.Of(_node).Log(_sharding, LogLevel.WarningLevel, template, "{Text}", line.Message.ToString()!);
                break;
            default:
                _node.EventStream.Publish(message);
                break;
        }
    }

    private void LogPassing(string kind, string warning)
    {
        if (_passing.Lasts(kind))
        {
            LogThrottle.Of(_node).Log(_membership, LogLevel.WarningLevel, kind, "{Text}", warning);
            return;
        }

        // Several kinds share one wording, and so one line a minute.
        var text = AkkaWording.OfPassing(warning);
        LogThrottle.Of(_node).Log(_membership, LogLevel.InfoLevel, text == warning ? $"passing {kind}" : text, "{Text}", text);
    }

    // When a whole fleet stops, the other members may be gone before they have confirmed that this one leaves.
    // But users' singletons stop in the phase cluster-exiting, so with users' actors its timeout may cut work short.
    private bool IsAboutDeparture(Warning line) => line.LogSource.StartsWith(Remoting, StringComparison.Ordinal)
        || line.Message?.ToString()?.StartsWith(
            $"Coordinated shutdown phase [{(_hasUsersActors ? "cluster-exiting-done" : "cluster-exiting")}", StringComparison.Ordinal) == true;

    private static bool IsShardingEvent(LogEvent line) =>
        line.LogClass?.Namespace is "Akka.Cluster.Sharding" or "Akka.Cluster.Tools.Singleton" or "Akka.DistributedData";
}
