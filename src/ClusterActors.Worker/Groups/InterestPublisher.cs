using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Exchange;

namespace ClusterActors.Worker.Groups;

/// <summary>
/// Tells the other workers which groups are wanted here, and lets a join wait until they know. Each worker has one such
/// request in flight, so the changes of many joins share a request. Used by one actor.
/// </summary>
internal sealed class InterestPublisher
{
    /// <summary>The pause between two updates is over.</summary>
    public sealed record PauseOver : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        /// <summary>The only instance.</summary>
        public static PauseOver Instance { get; } = new();
    }

    private readonly record struct Waiter(LocalGroup? Group, long DueTick, Action Callback);

    // Two seconds. Counted in ticks, so that the wait also ends when the node's clock is a test's, or the process was frozen.
    private const int WaitTicks = 8;

    // Updates that joins may send without waiting for the pause.
    private const int UrgentRequestsPerPause = 64;

    private static readonly TimeSpan UpdatePause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan UpdatePausePerPeer = TimeSpan.FromMilliseconds(0.5);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    // What the first question about withheld messages allows for its round trip.
    private static readonly TimeSpan ExpectedRoundTrip = TimeSpan.FromMilliseconds(250);

    private readonly Queue<Waiter> _waiters = [];
    private readonly GroupsSettings _settings;
    private readonly LinkOptions _options;
    private readonly GroupFleet _fleet;
    private readonly WorkerDiscovery _discovery;
    private readonly ITimerScheduler _timers;
    private long _ticks;
    private long? _onSinceTick;
    private bool _isFleetKnown;
    private bool _isPaused;
    private int _requestsInPause;

    public InterestPublisher(GroupsSettings settings, LinkOptions options, GroupFleet fleet, WorkerDiscovery discovery, ITimerScheduler timers)
    {
        (_settings, _options, _fleet, _discovery, _timers) = (settings, options, fleet, discovery, timers);
        _isFleetKnown = settings.IsAlone;
    }

    /// <summary>Raised when a worker reports that it withheld messages from members here.</summary>
    public event Action<string, GroupContent.Gap>? GapFound;

    /// <summary>Raised when a worker stops answering.</summary>
    public event Action? PeerSilent;

    /// <summary>When this worker last sent or received a group message.</summary>
    public TimeSpan UsedAt { get; set; }

    /// <summary>Whether no join waits, and no worker has to be found or asked again.</summary>
    public bool IsIdle => !IsOn || (_isFleetKnown && _waiters.Count == 0 && !_fleet.Peers.Any(peer => peer.IsSilent));

    private bool IsOn => _onSinceTick is not null;

    /// <summary>Starts publishing. A worker that has no users and uses no groups opens no links for them.</summary>
    public void TurnOn()
    {
        if (IsOn || _settings.IsAlone)
            return;
        _onSinceTick = _ticks;
        FindFleet();
    }

    /// <summary>Calls back when the other workers know that a group is wanted here, or after two seconds.</summary>
    /// <param name="group">The group; <see langword="null"/> to wait only until the workers are known.</param>
    /// <param name="callback">The callback.</param>
    public void WhenPublished(LocalGroup? group, Action callback)
    {
        if (IsPublished(group))
        {
            Complete(group, callback);
            return;
        }

        _waiters.Enqueue(new Waiter(group, _ticks + WaitTicks, callback));
        Publish();
    }

    /// <summary>Sends the changes, unless an update was sent a moment ago and no join is waiting.</summary>
    public void Publish()
    {
        if (!IsOn || (_isPaused && (_waiters.Count == 0 || _requestsInPause >= UrgentRequestsPerPause)))
            return;
        var before = _requestsInPause;
        foreach (var peer in _fleet.Peers)
        {
            if (peer.InterestSender.HasUpdates && Update(peer))
                _requestsInPause++;
        }

        if (_isPaused || _requestsInPause == before)
            return;
        _isPaused = true;
        _timers.StartSingleTimer(nameof(PauseOver), PauseOver.Instance, UpdatePause + (UpdatePausePerPeer * _fleet.Peers.Count));
    }

    /// <summary>Handles <see cref="PauseOver"/>.</summary>
    public void EndPause()
    {
        (_isPaused, _requestsInPause) = (false, 0);
        Publish();
    }

    /// <summary>A worker has connected to this one, so it is worth trying again immediately.</summary>
    public void Retry(GroupPeer peer)
    {
        (peer.IsSilent, peer.PausedUntil, peer.HeartbeatAt) = (false, TimeSpan.Zero, TimeSpan.Zero);
        if (IsOn)
            Update(peer);
    }

    /// <summary>
    /// Reports the gap that a message shows, so that the members are closed before they get it. The answer about withheld messages comes too
    /// late for that: the worker also sends again when its list expires or its link ends.
    /// </summary>
    /// <param name="peer">The worker that has sent the message.</param>
    /// <param name="message">The message.</param>
    /// <param name="sentBy">The latest time at which it can have been sent.</param>
    public void CheckForGap(GroupPeer? peer, GroupMessage message, TimeSpan sentBy)
    {
        // Members that stay connected can miss more, so their gap is left to the answer.
        if (peer is null || !_settings.CloseOnGap || (ShowingGap(peer.EarlierJoins) ?? ShowingGap(peer.LateJoins)) is not { } late)
            return;
        var group = GroupCodec.Hash(message.Group);
        late.JoinedAt.Remove(message.Group);
        late.Groups.Remove(group);
        GapFound?.Invoke(peer.Node, new GroupContent.Gap(WireAge.Of(_options.Now() - late.Since), IsAll: false, [group]));

        LateJoins? ShowingGap(LateJoins? joins) => joins?.ShowsGap(message, sentBy) == true ? joins : null;
    }

    /// <summary>A worker has appeared that the completed joins did not wait for. It will be asked what they have missed.</summary>
    public void Discover(GroupPeer peer, IReadOnlyCollection<LocalGroup> groups)
    {
        if (groups.Min(group => group.JoinedAt) is not { } since)
            return;
        peer.EarlierJoins = new LateJoins(since, new GroupSet(_settings.MaxBytes));
        foreach (var group in groups)
        {
            if (group.JoinedAt is { } joinedAt)
                AddJoin(peer.EarlierJoins, group, joinedAt);
        }
    }

    /// <summary>Records that the last member has left a group.</summary>
    public void Forget(LocalGroup group)
    {
        foreach (var peer in _fleet.Peers)
        {
            peer.EarlierJoins?.JoinedAt.Remove(group.Name);
            peer.LateJoins?.JoinedAt.Remove(group.Name);
        }
    }

    /// <summary>Sends heartbeats and ends the waits that have timed out.</summary>
    public void Tick()
    {
        _ticks++;
        if (!IsOn)
            return;
        if (!_isFleetKnown)
            FindFleet();
        var now = _options.Now();
        foreach (var peer in _fleet.Peers)
        {
            if (now >= peer.HeartbeatAt + peer.InterestSender.HeartbeatDelay(now - UsedAt))
                Update(peer);
        }

        CompleteWaiters();
    }

    /// <summary>Ends all waits.</summary>
    public void Stop()
    {
        _onSinceTick = null;
        while (_waiters.TryDequeue(out var waiter))
            waiter.Callback();
    }

    private void FindFleet()
    {
        if (_ticks - _onSinceTick >= WaitTicks)
        {
            if (!_fleet.IsKnown)
                _options.Log.Warning("No manager has listed the other workers: groups and users reach only workers that connect to this one");
            _isFleetKnown = true;
            return;
        }

        if (_discovery.IsRefreshing && _ticks != _onSinceTick)
            return;
        _discovery.Refresh(_options.Now());
        _discovery.WhenRefreshed(() =>
        {
            _isFleetKnown |= _discovery.Directory.ListedAt is not null;
            Publish();
            CompleteWaiters();
        });
    }

    private static bool HasNotConfirmed(GroupPeer peer, LocalGroup group) => peer.InterestSender.ConfirmedVersion < group.WantedSince;

    private bool IsPublished(LocalGroup? group)
    {
        if (group is null)
            return _isFleetKnown;
        foreach (var peer in _fleet.Peers)
        {
            if (!peer.IsSilent && HasNotConfirmed(peer, group))
                return false;
        }

        return _isFleetKnown;
    }

    private void CompleteWaiters()
    {
        while (_waiters.TryPeek(out var next) && (_ticks >= next.DueTick || IsPublished(next.Group)))
            Complete(_waiters.Dequeue().Group, next.Callback);
    }

    private void Complete(LocalGroup? group, Action callback)
    {
        foreach (var peer in _fleet.Peers)
        {
            if (group is null || !HasNotConfirmed(peer, group))
                continue;
            MarkSilent(peer);
            peer.LateJoins ??= new LateJoins(peer.ConfirmedAt, new GroupSet(_settings.MaxBytes));
            AddJoin(peer.LateJoins, group, _options.Now());
        }

        group?.JoinedAt ??= _options.Now();
        callback();
    }

    private static void AddJoin(LateJoins joins, LocalGroup group, TimeSpan joinedAt)
    {
        joins.Groups.Add(GroupCodec.Hash(group.Name));
        joins.Version = Math.Max(joins.Version, group.WantedSince);
        if (!group.IsEmpty)
            joins.JoinedAt.TryAdd(group.Name, joinedAt);
    }

    private void MarkSilent(GroupPeer peer)
    {
        if (peer.IsSilent)
            return;
        peer.IsSilent = true;
        PeerSilent?.Invoke();
    }

    private bool Update(GroupPeer peer)
    {
        var now = _options.Now();
        if (peer.InterestSender.IsInFlight || now < peer.PausedUntil)
            return false;
        peer.HeartbeatAt = now + GroupFleet.HeartbeatInterval;

        // This question precedes the first list, and a slow answer does not repeat it. With that list, the worker begins to withhold the
        // messages of other groups, and cannot tell all of those from the groups here.
        if (peer.EarlierJoins is { IsQueryPending: false } earlier)
            AskForWithheld(peer, earlier, earlier.Version, RequestTimeout);
        _fleet.Ask(peer, peer.InterestSender.Next(), RequestTimeout, reply => HandleReply(peer, reply));
        return true;
    }

    private void HandleReply(GroupPeer peer, ExchangeReply reply)
    {
        var now = _options.Now();
        peer.InterestSender.Answered(reply.IsAnswered);
        if (reply.IsAnswered || reply.Code == FailureCode.Conflict)
        {
            peer.IsSilent = false;
            peer.HasAnswered = true;
            if (reply.IsAnswered)
                Confirmed(peer, now);
            if (peer.InterestSender.IsSendingFullList || !reply.IsAnswered)
                Update(peer);
        }
        else
        {
            _options.Log.Debug("Groups: {Node} does not answer: {Reason}", peer.Node, reply.Reason);
            MarkSilent(peer);
            peer.HeartbeatAt = peer.PausedUntil = now + RetryInterval;
        }

        CompleteWaiters();
        Publish();
    }

    /// <summary>Asks a worker that answers again whether it has withheld messages from those who joined meanwhile.</summary>
    private void Confirmed(GroupPeer peer, TimeSpan now)
    {
        peer.ConfirmedAt = now;
        if (peer.LateJoins is { IsQueryPending: false } late && peer.InterestSender.ConfirmedVersion >= late.Version)
            AskForWithheld(peer, late, late.Version, ExpectedRoundTrip);
    }

    // The other worker counts the age back from when the question reaches it, so the age includes an allowance for the way there.
    // An answer that took longer may leave out the oldest messages, and is discarded.
    private void AskForWithheld(GroupPeer peer, LateJoins late, long version, TimeSpan allowance)
    {
        late.IsQueryPending = true;
        var askedAt = _options.Now();
        var question = new GroupContent.Withheld(WireAge.Of(askedAt - late.Since + allowance), late.Groups.IsAll, late.Groups.Hashes);
        _fleet.Ask(peer, question, RequestTimeout, reply =>
        {
            var roundTrip = _options.Now() - askedAt;
            if (reply.IsAnswered && roundTrip >= allowance)
            {
                AskForWithheld(peer, late, version, 2 * roundTrip);
                return;
            }

            // After a failure the question is repeated.
            late.IsQueryPending = false;
            var isSettled = reply.IsAnswered && late.Version == version;
            if (isSettled && ReferenceEquals(late, peer.EarlierJoins))
                peer.EarlierJoins = null;
            else if (isSettled)
                peer.LateJoins = null;
            if (reply.Answer is not { } answer || GroupCodec.Read(answer.Payload) is not GroupContent.Gap gap)
                return;

            // A message may have shown some of these gaps meanwhile.
            gap = gap with { Groups = [.. gap.Groups.Where(late.Groups.Contains)] };
            if (gap.IsAll || !gap.Groups.IsEmpty)
                GapFound?.Invoke(peer.Node, gap);
        });
    }
}
