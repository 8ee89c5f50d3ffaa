using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Hosting;

namespace ClusterActors.Core.Logs;

/// <summary>
/// Rate-limits log lines that a remote peer can trigger, such as rejections. The first of a kind is logged immediately, and the
/// rest as one line per minute with a count. Thread-safe; one per actor system.
/// </summary>
internal sealed class LogThrottle : IDisposable
{
    /// <summary>Lines of one kind that were logged or counted since the last tick.</summary>
    private sealed record Kind(ILoggingAdapter Log, LogLevel Level, string Template, object[] Values, int Suppressed);

    /// <summary>Further kinds within a minute share one counter, so that new kinds cannot fill the log or the memory.</summary>
    public const int MaxKinds = 50;

    private const string Others = "";

    /// <summary>Time between two lines about the same kind.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly ITimer _timer;
    private ImmutableDictionary<string, Kind> _kinds = ImmutableDictionary.Create<string, Kind>(StringComparer.Ordinal);
    private int _ticking;

    public LogThrottle(TimeProvider time) =>
        _timer = time.CreateTimer(static throttle => ((LogThrottle)throttle!).Tick(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    public static LogThrottle Of(ActorSystem system) => NodeParts.GetOrAdd(system, static _ => new LogThrottle(TimeProvider.System));

    /// <summary>Sets the clock of an actor system's throttle. Call it before anything is logged.</summary>
    public static void Install(ActorSystem system, TimeProvider time) => NodeParts.GetOrAdd(system, _ => new LogThrottle(time));

    /// <summary>
    /// Logs a line or counts it. <paramref name="kind"/> groups lines, for example by reason without the address.
    /// </summary>
    public void Log(ILoggingAdapter log, LogLevel level, string kind, string template, params object[] values)
    {
        if (_kinds.Count >= MaxKinds && !_kinds.ContainsKey(kind))
            kind = Others;
        var noted = ImmutableInterlocked.AddOrUpdate(
            ref _kinds,
            kind,
            _ => new Kind(log, level, template, values, Suppressed: 0),
            (_, known) => new Kind(log, level, template, values, known.Suppressed + 1));
        if (noted.Suppressed > 0)
            return;
        log.Log(level, null, template, values);
        StartTicking();
    }

    public void Dispose() => _timer.Dispose();

    private void StartTicking()
    {
        if (Interlocked.Exchange(ref _ticking, 1) == 0)
            _timer.Change(Interval, Timeout.InfiniteTimeSpan);
    }

    private void Tick()
    {
        // Keep the kinds that repeated, so that their next line is counted too instead of logged immediately.
        var kinds = _kinds;
        ImmutableInterlocked.Update(ref _kinds, now =>
        {
            kinds = now;
            return now.Clear().AddRange(
                now.Where(kind => kind.Value.Suppressed > 0).Select(kind => KeyValuePair.Create(kind.Key, kind.Value with { Suppressed = 0 })));
        });
        foreach (var kind in kinds.Values.Where(kind => kind.Suppressed > 0))
            kind.Log.Log(kind.Level, null, kind.Template + " (the last of {Count} like it within a minute)", [.. kind.Values, kind.Suppressed]);

        Volatile.Write(ref _ticking, 0);
        if (!_kinds.IsEmpty)
            StartTicking();
    }
}
