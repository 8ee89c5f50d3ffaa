using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Hosting;

namespace ClusterActors.Gateway;

/// <summary>
/// Applies the rule of health: a node that has been unable to do one of its jobs for some time is degraded. Each part says whether it can
/// work now, and this class measures the time, logs, and reports the <see cref="Impairment"/>. Thread-safe.
/// </summary>
/// <remarks>
/// Few of these impairments are local. A part rarely knows whether the other nodes can do its job, and a fault of all nodes must not
/// empty the load balancer. "Impaired parts" in <c>docs/reference/errors.md</c> lists the parts.
/// </remarks>
internal sealed class HealthWatch : IDisposable
{
    private sealed class Part(Func<string?> whyUnable, TimeSpan tolerance, bool isLocal)
    {
        public Func<string?> WhyUnable => whyUnable;

        public TimeSpan Tolerance => tolerance;

        public bool IsLocal => isLocal;

        public TimeSpan? UnableSince { get; set; }
    }

    /// <summary>How long a part may be unable to work. An election or a failover takes less.</summary>
    public static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(10);

    /// <summary>How often the parts are asked.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, Part> _parts = new(StringComparer.Ordinal);
    private readonly Lock _checking = new();
    private readonly Readiness _readiness;
    private readonly ILoggingAdapter _log;
    private readonly ICancelable _timer;

    private HealthWatch(ActorSystem system)
    {
        _readiness = Readiness.Of(system);
        _log = Logging.GetLogger(system, typeof(HealthWatch));
        var scheduler = system.Scheduler;
        _timer = scheduler.Advanced.ScheduleRepeatedlyCancelable(Interval, Interval, () => Check(scheduler.MonotonicClock));
    }

    public static HealthWatch Of(ActorSystem system) => NodeParts.GetOrAdd(system, static system => new HealthWatch(system));

    /// <summary>Watches a part, in place of an earlier one with that name.</summary>
    /// <param name="name">A word or two, which <c>status</c> shows.</param>
    /// <param name="whyUnable">Returns why the part cannot do its job now, or <see langword="null"/>. It runs on the scheduler, and must not block.</param>
    /// <param name="tolerance">Replaces <see cref="Tolerance"/>.</param>
    /// <param name="isLocal">Whether the fault is this node's own, and makes it unready.</param>
    public void Add(string name, Func<string?> whyUnable, TimeSpan? tolerance = null, bool isLocal = false) =>
        _parts[name] = new Part(whyUnable, tolerance ?? Tolerance, isLocal);

    /// <summary>Asks all parts.</summary>
    /// <param name="now">The scheduler's monotonic time.</param>
    public void Check(TimeSpan now)
    {
        try
        {
            lock (_checking)
            {
                // A node that stops gives up its jobs on purpose, and is not ready anyway.
                foreach (var (name, part) in _parts.Where(_ => !_readiness.IsLeaving))
                    Check(name, part, now);
            }
        }
        catch (OutOfMemoryException)
        {
            // The scheduler would not repeat the check, just when it is needed.
        }
    }

    public void Dispose() => _timer.Cancel();

    private void Check(string name, Part part, TimeSpan now)
    {
        var reason = part.WhyUnable();
        var wasImpaired = _readiness.Impairments.ContainsKey(name);
        part.UnableSince = reason is null ? null : part.UnableSince ?? now;
        if (reason is not null && (wasImpaired || now - part.UnableSince >= part.Tolerance))
        {
            _readiness.Report(name, new Impairment(reason, part.IsLocal));
            if (!wasImpaired && part.IsLocal)
                _log.Error("This node is not ready ({Part}): {Reason}", name, reason);
            else if (!wasImpaired)
                _log.Warning("The health of this node is degraded ({Part}): {Reason}", name, reason);
        }
        else if (wasImpaired)
        {
            _readiness.Report(name, null);
            _log.Info("The health of this node has recovered ({Part})", name);
        }
    }
}
