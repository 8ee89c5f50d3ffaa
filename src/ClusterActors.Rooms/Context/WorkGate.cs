using System.Diagnostics.Metrics;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Rooms.Time;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.Rooms.Context;

/// <summary>Decides whether a worker may begin stored work: jobs, schedules and alarms. Once open, it closes only for an import. Thread-safe.</summary>
/// <remarks>
/// Held work stays in its room's record and in the alarm index, and this worker's scanners do not read the index. It therefore costs nothing,
/// and the first pass of the scanners finds it afterwards. Calls are served meanwhile, and so are the timers and one-way calls that they start.
/// An import holds more: no room runs at all, because a restored room must not meet one that is not restored yet (R19).
/// </remarks>
internal sealed class WorkGate
{
    /// <summary>Tells a room's actor that the gate has opened.</summary>
    public sealed record Opened : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Tells a room's actor to stop for an import.</summary>
    public sealed record ImportBegun : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    public const string ImportProblem = "No room runs while a backup is being imported.";

    private const string Setting = "worker.holdBackgroundWork is on";

    private static readonly TimeSpan WarnAfter = TimeSpan.FromMinutes(1);

    private readonly string? _reason;
    private readonly CancellationToken _opened;

    // Guards the two fields below.
    private readonly Lock _lock = new();
    private volatile string? _importer;
    private int _rooms;

    private WorkGate(string? reason, CancellationToken opened)
    {
        _reason = reason;
        _opened = opened;
    }

    /// <summary>The gate of rooms that have no host to wait for.</summary>
    public static WorkGate Open => new(null, new CancellationToken(canceled: true));

    /// <summary>The gate of <c>worker.holdBackgroundWork</c>, which never opens.</summary>
    public static WorkGate HeldBySetting => new(Setting, CancellationToken.None);

    public bool IsOpen => _opened.IsCancellationRequested && !IsImporting;

    public bool IsHeldBySetting => _reason == Setting;

    public bool IsImporting => _importer is not null;

    /// <summary>Why the work is held, for an operator; <see langword="null"/> if the gate is open.</summary>
    public string? WhyHeld => _importer is { } by ? $"{by} is importing a backup" : _opened.IsCancellationRequested ? null : _reason;

    /// <summary>Returns a gate that opens at <see cref="IHostApplicationLifetime.ApplicationStarted"/>, because hosted services migrate databases.</summary>
    public static WorkGate UntilStarted(CancellationToken applicationStarted) =>
        applicationStarted.CanBeCanceled ? new("its application has not finished starting", applicationStarted) : Open;

    /// <summary>Sends an actor <see cref="Opened"/> as soon as the gate is open, unless the result is disposed of first.</summary>
    public CancellationTokenRegistration NotifyWhenOpen(IActorRef actor) =>
        _opened.UnsafeRegister(static actor => ((IActorRef)actor!).Tell(new Opened(), ActorRefs.NoSender), actor);

    /// <summary>Counts a room as running until <see cref="LeaveRoom"/>. Returns false instead during an import.</summary>
    public bool TryEnterRoom()
    {
        lock (_lock)
        {
            if (IsImporting)
                return false;
            _rooms++;
            return true;
        }
    }

    public void LeaveRoom()
    {
        lock (_lock)
            _rooms--;
    }

    /// <summary>Lets no further room start until <see cref="EndImport"/>, and returns how many are still running.</summary>
    public int HoldForImport(string by)
    {
        lock (_lock)
        {
            _importer = by;
            return _rooms;
        }
    }

    /// <summary>Ends the hold of an import. Any other reason to hold work stays.</summary>
    public void EndImport()
    {
        lock (_lock)
            _importer = null;
    }

    /// <summary>Makes held work visible in a metric, and in the log unless it is just an ordinary start.</summary>
    public void Report(ILoggingAdapter log, Meter meter, RoomClock clock, CancellationToken stopping)
    {
        meter.CreateObservableGauge(
            "clusteractors.rooms.work.held", () => IsOpen ? 0 : 1, unit: null, "1 while this worker holds jobs, schedules and alarms.");
        if (IsHeldBySetting)
            log.Warning("Jobs, schedules and alarms are held, because {Reason}. Turn it off and restart to run them", _reason);
        else if (!IsOpen)
            _ = ReportSlowStartAsync(log, clock, stopping);
    }

    private async Task ReportSlowStartAsync(ILoggingAdapter log, RoomClock clock, CancellationToken stopping)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(_opened, stopping);
        await clock.DelayAsync(WarnAfter, ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (ended.IsCancellationRequested)
            return;
        log.Warning(
            "Jobs, schedules and alarms have been held for {Seconds} s, because the application has not finished starting. "
                + "Start the host, and do not wait for them in the StartAsync of a hosted service",
            WarnAfter.TotalSeconds);
        await clock.DelayAsync(Timeout.InfiniteTimeSpan, ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_opened.IsCancellationRequested)
            log.Info("The application has started, so jobs, schedules and alarms run now");
    }
}
