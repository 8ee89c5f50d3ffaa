using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Core.Worker;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Stores;
using ClusterActors.Store.Files;

namespace ClusterActors.Replication.Disk;

/// <summary>
/// Detects a stalled data disk and its recovery. It never touches the disk itself. It watches a probe, which finds a
/// stall on an idle worker too, and the status that each primary publishes every second unless it is blocked.
/// </summary>
internal sealed class DiskWatchdogActor : PartActor
{
    private sealed record Check : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private const int ChecksPerTimeout = 5;

    // No origin can have this name.
    private const string ProbeActivity = "";

    private readonly DiskWatchdogOptions _options;
    private readonly List<IActorRef> _subscribers = [];
    private StallDetector _detector = new(ChecksPerTimeout);
    private IActorRef _probe = ActorRefs.Nobody;
    private long _completedProbes;
    private bool _isProbing;
    private string? _probeError;

    public DiskWatchdogActor(DiskWatchdogOptions options) => _options = options;

    public static Props Props(DiskWatchdogOptions options) => Akka.Actor.Props.Create(() => new DiskWatchdogActor(options));

    // The probe replies with its errors instead of throwing them.
    protected override SupervisorStrategy SupervisorStrategy() => new DutyStrategy(Directive.Restart);

    protected override void PreStart()
    {
        _probe = Context.StartVital(_options.Probe, "probe");
        ScheduleCheck();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Check:
                RunCheck();
                break;
            case DiskProbeActor.Completed completed:
                HandleProbe(completed);
                break;
            case SubscribeToStore:
                _subscribers.Add(Sender);
                if (_options.Origins.Disk.Stall is not null)
                    Sender.Tell(_options.Origins.Disk);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    // Periodic checks would pile up while the thread pool is starved, and then blame the disk.
    private void ScheduleCheck() => Timers.StartSingleTimer(nameof(Check), new Check(), _options.Timeout / ChecksPerTimeout);

    private void RunCheck()
    {
        ScheduleCheck();
        var wasStalled = _detector.IsStalled;
        _detector = _detector.Check([(ProbeActivity, _completedProbes), .. _options.Origins.PublishCounts(_options.Node)]);
        if (_detector.IsStalled != wasStalled)
            ReportChange();
        if (!_isProbing)
            _probe.Tell(new DiskProbeActor.Run());
        _isProbing = true;
    }

    private void ReportChange()
    {
        var seconds = _options.Timeout.TotalSeconds;
        var stall = _detector.IsStalled
            ? FormattableString.Invariant($"the disk of this server is stalled: an operation has not completed within {seconds:0.#} s (store.stallTimeout)")
            : null;
        _options.Origins.Disk = _options.Origins.Disk with { Stall = stall };
        foreach (var subscriber in _subscribers)
            subscriber.Tell(_options.Origins.Disk);

        // Log last, because the log may be on the same disk.
        if (stall is null)
        {
            Log.Info("The disk of {Directory} responds again", _options.Directory);
        }
        else
        {
            Log.Error(
                "The disk of {Directory} is stalled: an operation has not completed within {Seconds} s (store.stallTimeout). "
                + "This worker cannot store data until the disk responds",
                _options.Directory, seconds);
        }
    }

    private void HandleProbe(DiskProbeActor.Completed completed)
    {
        _isProbing = false;
        _completedProbes++;
        _options.Origins.Disk = _options.Origins.Disk with { FreeBytes = completed.FreeBytes };

        // An error is a response, not a stall. The stores handle a full or failing disk themselves.
        if (completed.Error is not null && _probeError is null)
            Log.Warning("The test write to {Directory} failed: {Reason}", _options.Directory, completed.Error);
        _probeError = completed.Error;
    }
}

/// <summary>Configures a <see cref="DiskWatchdogActor"/>.</summary>
/// <param name="Node">Node id of this worker.</param>
/// <param name="Directory">The data directory of this worker.</param>
/// <param name="Timeout">How long a disk operation may take.</param>
/// <param name="Origins">Shows the progress of the primaries, and receives the state of the disk.</param>
/// <param name="Probe">Creates the actor that answers <see cref="DiskProbeActor.Run"/>.</param>
internal sealed record DiskWatchdogOptions(string Node, string Directory, TimeSpan Timeout, OriginStatusTable Origins, Props Probe)
{
    /// <summary>Returns the options for the disk of a worker's stores; null if <c>store.stallTimeout</c> is off.</summary>
    public static DiskWatchdogOptions? Of(StoreOptions stores) => stores.StallTimeout is { } timeout
        ? new DiskWatchdogOptions(stores.Node, stores.Directory, timeout, stores.Origins, DiskProbeActor.Props(stores.Directory, stores.FreeBytes))
        : null;
}

/// <summary>Makes test writes for the watchdog. It has its own thread, because a stalled disk blocks it.</summary>
[SuppressMessage("Design", "CA1001", Justification = "PostStop disposes of the probe.")]
internal sealed class DiskProbeActor : UntypedActor
{
    /// <summary>Requests one test write.</summary>
    public sealed record Run : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The disk has responded.</summary>
    /// <param name="FreeBytes">Free bytes on the disk; null if unknown.</param>
    /// <param name="Error">Why the write failed; null if it succeeded.</param>
    public sealed record Completed(long? FreeBytes, string? Error) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private readonly string _directory;
    private readonly Func<string, long> _freeBytes;
    private readonly DiskProbe _probe;

    public DiskProbeActor(string directory, Func<string, long> freeBytes)
    {
        _directory = directory;
        _freeBytes = freeBytes;
        _probe = new DiskProbe(directory);
    }

    /// <param name="directory">The data directory of this worker.</param>
    /// <param name="freeBytes">Returns the free bytes on the disk of a directory.</param>
    public static Props Props(string directory, Func<string, long> freeBytes) =>
        Akka.Actor.Props.Create(() => new DiskProbeActor(directory, freeBytes)).WithDispatcher("cluster-actors.store-dispatcher");

    protected override void PostStop() => _probe.Dispose();

    protected override void OnReceive(object message)
    {
        if (message is Run)
            Sender.Tell(Probe());
        else
            Unhandled(message);
    }

    private Completed Probe()
    {
        long? free = null;
        try
        {
            free = _freeBytes(_directory);
            _probe.Write();
            return new Completed(free, Error: null);
        }
        catch (Exception failure)
        {
            // Without a reply the watchdog would report a stall for ever.
            return new Completed(free, failure.Message);
        }
    }
}
