using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Links;

/// <summary>
/// Paces a link's reports to the manager: at most one in flight, and no faster than the manager can use them. Faster
/// reports are merged into the newest one, with all their leases and events, so a flood does not load the manager.
/// </summary>
internal sealed class ReportRelay(TimeProvider time)
{
    private const int MaxLeases = 10_000;

    /// <summary>The minimum time between two forwarded reports.</summary>
    public static readonly TimeSpan Spacing = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// The timeout of a receipt. A manager that failed on a report sends none, and without a timeout the server would stay
    /// late forever.
    /// </summary>
    public static readonly TimeSpan ReceiptLimit = TimeSpan.FromSeconds(5);

    private ServerReport? _waiting;
    private bool _inFlight;
    private bool _waits;
    private long _forwardedAt;

    /// <summary>Whether a report of this link has ever been forwarded.</summary>
    public bool HasReported { get; private set; }

    /// <summary>Stores a received report.</summary>
    public void Add(ServerReport report)
    {
        if (_waiting is { Leases.Count: > 0 } earlier)
            report = report with { Leases = [.. earlier.Leases.Concat(report.Leases).TakeLast(MaxLeases)] };
        if (_waiting is { Events.Count: > 0 } eventful)
            report = report with { Events = [.. eventful.Events.Concat(report.Events).TakeLast(FleetEvent.MaxReported)] };
        _waiting = report;
    }

    /// <summary>Returns the report to forward now, if one is due.</summary>
    /// <param name="wait">The delay after which to call <see cref="IsDue"/>. It is returned only once per wait.</param>
    public ServerReport? Next(out TimeSpan? wait)
    {
        wait = null;
        if (_waiting is not { } report || _waits)
            return null;
        var since = HasReported ? time.GetElapsedTime(_forwardedAt) : TimeSpan.MaxValue;
        if (_inFlight && since < ReceiptLimit)
            return null;
        if (since < Spacing)
        {
            _waits = true;
            wait = Spacing - since;
            return null;
        }

        return Forward(report);
    }

    /// <summary>Returns the waiting report even if it is not due, so that the link's next message cannot overtake it.</summary>
    public ServerReport? Flush() => _waiting is { } report ? Forward(report) : null;

    /// <summary>Notes that the manager has accepted or refused the report in flight.</summary>
    public void Receipt() => _inFlight = false;

    /// <summary>Notes that the delay from <see cref="Next"/> has elapsed.</summary>
    public void IsDue() => _waits = false;

    private ServerReport Forward(ServerReport report)
    {
        _waiting = null;
        _inFlight = HasReported = true;
        _forwardedAt = time.GetTimestamp();
        return report;
    }
}
