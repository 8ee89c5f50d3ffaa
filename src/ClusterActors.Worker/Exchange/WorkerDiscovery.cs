using Akka.Actor;
using ClusterActors.Gateway;

namespace ClusterActors.Worker.Exchange;

/// <summary>
/// Asks the leader which workers there are. It also asks in the background, so that the list is available when the
/// managers fail or this node is shutting down. Used by one actor.
/// </summary>
/// <param name="node">The node id of this worker.</param>
/// <param name="gateway">Opens links and asks the leader.</param>
/// <param name="self">The actor that receives the answers.</param>
internal sealed class WorkerDiscovery(string node, IActorRef gateway, IActorRef self)
{
    // How long a list counts as current.
    private static readonly TimeSpan CurrentFor = TimeSpan.FromSeconds(2);

    // Limits how often messages for an unknown worker cause a question.
    private static readonly TimeSpan MinAge = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(0.5);
    private static readonly TimeSpan BackgroundInterval = TimeSpan.FromSeconds(30);

    private readonly Dictionary<long, string> _lookups = [];
    private readonly Queue<Action> _waiting = [];
    private long _lastTicket;
    private long _refreshTicket;
    private bool _isRefreshWanted;
    private TimeSpan _currentUntil = TimeSpan.MinValue;
    private TimeSpan _backgroundAt = CurrentFor;

    public IActorRef Gateway => gateway;

    /// <summary>The workers as the leader last listed them.</summary>
    public WorkerDirectory Directory { get; private set; } = WorkerDirectory.Empty;

    /// <summary>Whether a leader has ever given a list that it knew to be complete.</summary>
    public bool WasComplete { get; private set; }

    /// <summary>Whether a refresh is waiting for its answer.</summary>
    public bool IsRefreshing => _isRefreshWanted;

    /// <summary>Asks for the list, unless it is current or has already been asked for.</summary>
    public void Refresh(TimeSpan now)
    {
        if (_isRefreshWanted || now < _currentUntil)
            return;
        _isRefreshWanted = true;
        _refreshTicket = Ask(node);
    }

    /// <summary>Makes the next <see cref="Refresh"/> ask, unless the list has only just arrived.</summary>
    public void Expire(TimeSpan now)
    {
        if (_currentUntil > now && _currentUntil - now < CurrentFor - MinAge)
            _currentUntil = now;
    }

    /// <summary>Calls back when the pending refresh has succeeded or failed.</summary>
    public void WhenRefreshed(Action callback)
    {
        if (_isRefreshWanted)
            _waiting.Enqueue(callback);
        else
            callback();
    }

    /// <summary>Asks for the list in order to find one worker.</summary>
    public void LookUp(string worker) => _lookups[Ask(worker)] = worker;

    /// <summary>Marks a worker's address as one to look up again.</summary>
    public void MarkStale(string worker) => Directory = Directory.MarkStale(worker);

    /// <summary>Asks in the background when that is due.</summary>
    public void Tick(TimeSpan now)
    {
        if (now < _backgroundAt)
            return;
        _backgroundAt = now + (WasComplete ? BackgroundInterval : CurrentFor);
        Ask(node);
    }

    /// <summary>Stores the leader's answer.</summary>
    public void Update(GatewayEvents.WorkersAnswered answer, TimeSpan now)
    {
        Directory = Directory.With(answer, now);
        WasComplete |= answer.Settled;
        if (WasComplete)
            _backgroundAt = now + BackgroundInterval;
    }

    /// <summary>Ends a question, whether or not it was answered.</summary>
    /// <returns>The worker that it was to find, if any.</returns>
    public string? Complete(long ticket, TimeSpan now)
    {
        if (ticket != _refreshTicket)
            return _lookups.Remove(ticket, out var worker) ? worker : null;
        (_isRefreshWanted, _currentUntil) = (false, now + (Directory.ListedAt is null ? RetryInterval : CurrentFor));
        while (!_isRefreshWanted && _waiting.TryDequeue(out var callback))
            callback();
        return null;
    }

    private long Ask(string origin)
    {
        gateway.Tell(new GatewayCommands.AskWorkers(++_lastTicket, origin), self);
        return _lastTicket;
    }
}
