using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Akka.Remote;
using ClusterActors.Core;
using Cluster = Akka.Cluster.Cluster;

namespace ClusterActors.Membership.Leases;

/// <summary>
/// Renews this member's lease, replies to the other members' requests, and on the leader downs lost members. It applies the
/// decisions of <see cref="LeaseState"/> and <see cref="Downing"/>.
/// </summary>
/// <remarks>
/// It is silent while the cluster has no host of rooms or actors. Akka's split-brain resolver then downs members alone, as it
/// also does when there is no leader (<see cref="FallbackResolverActor"/>). It has no children and one behavior.
/// </remarks>
internal sealed class LeaseActor : PartActor
{
    private sealed record Tick : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The actor's name, which is the same on all members.</summary>
    public const string Name = "lease";

    private const int TicksPerLease = 25;

    private static readonly TimeSpan MaxInterval = TimeSpan.FromMilliseconds(200);

    // A member asks the leader after a tenth of the lease, and all members if a fifth passes without a grant or the leader has changed.
    private const int RenewalsPerLease = 10;
    private const int OverdueRenewalsPerLease = 5;

    // A new fleet has no leader until most of its voters have started.
    private static readonly TimeSpan WarnAfter = TimeSpan.FromMinutes(1);

    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly Dictionary<string, Member> _members = [];
    private readonly MemberLease _lease;
    private readonly Func<LeaderView> _leader;
    private readonly string _self;
    private ImmutableHashSet<string> _otherHosts = [];
    private LeaseState _state;
    private Downing _downing;
    private string? _grantor;
    private TimeSpan? _askedAllAt;
    private TimeSpan? _warnAt;
    private bool _isHeld;
    private bool _hasLapsed;
    private bool _isOut;

    public LeaseActor(MemberLease lease, Func<LeaderView> leader)
    {
        _lease = lease;
        _leader = leader;
        _self = MemberRoles.KeyOf(_cluster.SelfUniqueAddress);
        _state = LeaseState.None with { MaxLease = MemberRoles.MaxLeaseOf(_cluster.SelfRoles) ?? LeaseState.MaxDuration };
        _downing = new Downing(_self);
    }

    private bool IsHost => _cluster.SelfRoles.Contains(MemberRoles.Host);

    private long Uid => _cluster.SelfUniqueAddress.Uid;

    /// <param name="lease">Receives this member's lease.</param>
    /// <param name="leader">Returns the current state of the election.</param>
    public static Props Props(MemberLease lease, Func<LeaderView> leader) => Akka.Actor.Props.Create(() => new LeaseActor(lease, leader));

    protected override void PreStart()
    {
        _cluster.Subscribe(Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent), typeof(ClusterEvent.ReachabilityEvent));
        Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));
        _warnAt = _lease.Now + WarnAfter;
        StartOrStopTicking();
    }

    protected override void PostStop()
    {
        _cluster.Unsubscribe(Self);
        _lease.Set(LeaseState.None);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Tick when !_isOut:
                OnTick();
                break;
            case LeaseRequest request when !_isOut && KeyOfSender(request) is { } member:
                Reply(member, request);
                break;
            case LeaseReply reply when !_isOut && KeyOfSender(reply) is { } member:
                HandleReply(member, reply);
                break;
            case ClusterEvent.IMemberEvent changed:
                Change(changed.Member);
                break;
            case ClusterEvent.ReachabilityEvent changed:
                _downing = _downing.Mark(MemberRoles.KeyOf(changed.Member.UniqueAddress), changed is ClusterEvent.ReachableMember, _lease.Now);
                break;

            // A node that was removed before its welcome can never join with this system, and Akka downs only members.
            case ThisActorSystemQuarantinedEvent quarantined when !_isOut && !_members.ContainsKey(_self):
                Log.Warning("This node joins the Akka.Cluster anew, because {Remote} has removed it before it had joined", quarantined.RemoteAddress);
                End();
                _ = CoordinatedShutdown.Get(Context.System).Run(CoordinatedShutdown.ClusterDowningReason.Instance);
                break;

            // A member that was paused while it was removed gets no gossip. With a grant, the other side is the one that is out.
            case ThisActorSystemQuarantinedEvent quarantined when Timers.IsTimerActive(nameof(Tick)) && !_lease.IsGranted && _leader().Epoch is null:
                DownSelf($"{quarantined.RemoteAddress} has removed it");
                break;
            case Tick or ILeaseMessage or ThisActorSystemQuarantinedEvent:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    /// <summary>Returns null unless the sender is a member that has not been downed.</summary>
    private string? KeyOfSender(ILeaseMessage message)
    {
        var key = MemberRoles.KeyOf(Sender.Path.Address.HasGlobalScope ? Sender.Path.Address : _cluster.SelfAddress, message.Uid);
        return _members.ContainsKey(key) ? key : null;
    }

    private void Change(Member member)
    {
        var key = MemberRoles.KeyOf(member.UniqueAddress);
        var isHost = member.HasRole(MemberRoles.Host);
        if (member.Status is MemberStatus.Down or MemberStatus.Removed)
        {
            Forget(key);
            if (key == _self)
                End();
        }
        else
        {
            _members[key] = member;
            _downing = _downing.Add(key, isHost, MemberRoles.MaxLeaseOf(member.Roles));
            if (member.Status == MemberStatus.Exiting)
                (_state, _otherHosts) = (_state.WithoutMember(key), _otherHosts.Remove(key));
            else if (isHost && key != _self)
                (_state, _otherHosts) = (_state.HostJoined(key), _otherHosts.Add(key));
        }

        StartOrStopTicking();
    }

    private void Forget(string key)
    {
        // Gossip can skip the status Exiting.
        if (_members.Remove(key, out var last) && last.Status == MemberStatus.Leaving && _downing.Members.GetValueOrDefault(key) is { UnreachableSince: null })
            _state = _state.WithoutMember(key);
        (_downing, _otherHosts) = (_downing.Remove(key), _otherHosts.Remove(key));
    }

    private void StartOrStopTicking()
    {
        var interval = _leader().Lease / TicksPerLease;
        if (_isOut || !(IsHost || _otherHosts.Count > 0))
            Timers.Cancel(nameof(Tick));
        else if (!Timers.IsTimerActive(nameof(Tick)))
            Timers.StartPeriodicTimer(nameof(Tick), new Tick(), TimeSpan.Zero, interval < MaxInterval ? interval : MaxInterval);
    }

    private void OnTick()
    {
        var leader = _leader();
        if (_members.ContainsKey(_self) && (leader.IsAstray || (leader.IsLeftBehind && !_lease.IsGranted)))
        {
            DownSelf(leader.IsAstray ? "it has been led to another database than the rest of the fleet" : $"it cannot reach the leader at {leader.CutOffFrom}");
            return;
        }

        if (IsElsewhere(leader))
            _lease.Set(_state = _state.Ended());
        else if (leader.LateLeader is not null)
            Extend(_state.Follow(leader));
        NoteLapse();
        RequestLease(leader);
        if (leader is { Epoch: not null, MayBeOutnumbered: true })
            return;
        (_downing, var lost) = _downing.Tick(leader, _lease.Now);
        foreach (var key in lost)
        {
            var member = _members[key];
            Log.Warning(
                "Removing member {Node} at {Remote} from the Akka.Cluster: its lease of {Seconds:0.#} s has run out",
                AkkaClusterConfig.NodeOf(member.Roles), member.Address, leader.Lease.TotalSeconds);
            Forget(key);
            _cluster.Down(member.Address);
        }
    }

    /// <summary>Whether leadership has gone to the other side of a partition, which may run all rooms at once.</summary>
    private bool IsElsewhere(LeaderView leader) => leader.CutOffFrom is { } other && other != _grantor;

    private void RequestLease(LeaderView leader)
    {
        var (now, hasNewLeader) = (_lease.Now, leader.Address != _grantor);
        if (!hasNewLeader && now < _state.GrantedAt + (_state.Duration / RenewalsPerLease))
            return;
        var suspects = _members.Values.Count(member => !_cluster.FailureDetector.IsAvailable(member.Address));
        var request = new LeaseRequest(Uid, now, suspects);
        var isOverdue = hasNewLeader || now >= _state.GrantedAt + (_state.Duration / OverdueRenewalsPerLease);
        var asksAll = isOverdue && !(now - _askedAllAt < _state.PauseBetweenRounds(_members.Count, leader, now));
        if (asksAll)
            _askedAllAt = now;
        foreach (var (key, member) in _members)
        {
            var mayLead = key == _state.Leader || (isOverdue && AkkaClusterConfig.NodeOf(member.Roles) == leader.Node);
            if (asksAll || mayLead)
                Context.ActorSelection(new RootActorPath(member.Address) / "user" / Name).Tell(request, Self);
        }
    }

    private void Reply(string member, LeaseRequest request)
    {
        var leader = _leader();
        if (leader.Epoch is null)
        {
            _downing = _downing.Confirm(member, _lease.Now);
            var kind = _lease.IsHeld ? LeaseReplyKind.LeasedMember : LeaseReplyKind.Member;
            Sender.Tell(new LeaseReply(Uid, request.SentAt, kind, _state.Duration, leader.LeaderlessQuorum));
            return;
        }

        (_downing, _state) = (_downing.Grant(member, request.Suspects, _lease.Now), _state.Leading(_lease.Now));
        var grant = leader.Grant(Uid, request, isOwn: member == _self);
        Sender.Tell(_downing.Members[member].IsRevoked ? grant with { Kind = LeaseReplyKind.Revoked } : grant);
    }

    private void HandleReply(string member, LeaseReply reply)
    {
        if (reply.Kind == LeaseReplyKind.Revoked)
        {
            DownSelf("it and other members cannot reach each other. Check the load and the network between all nodes");
            return;
        }

        // A reply that is meant for an earlier system at this address can carry any time.
        if (reply.SentAt > _lease.Now)
            return;

        // The members on this side of a partition cannot vouch for each other while the other side has a leader.
        var leader = _leader();
        if (reply.Kind == LeaseReplyKind.Granted)
            (_grantor, _downing) = (leader.Address, leader.Epoch is null ? _downing.Follow(member, reply, _lease.Now) : _downing);
        else if (IsElsewhere(leader))
            return;
        var next = _state.Handle(member, reply, _otherHosts);
        if (IsHost && next.DifferingLease is { } granted && granted != _state.DifferingLease)
        {
            Log.Warning(
                "The leader grants leases of {Granted:0.###} s, but this node expects {Own:0.###} s. An election can therefore "
                    + "interrupt or delay the rooms. Set the same authority.lease on every node, including the workers",
                granted.TotalSeconds, next.MaxLease.TotalSeconds);
        }

        Extend(next);
    }

    private void Extend(LeaseState next)
    {
        NoteLapse();
        _lease.Set(_state = next);
        if (_isHeld || !_lease.IsHeld)
            return;
        if (IsHost && (_hasLapsed || _warnAt is null))
            Log.Info("This node has a lease and runs its rooms and actors");
        (_isHeld, _hasLapsed, _warnAt) = (true, false, null);
    }

    private void NoteLapse()
    {
        if (_lease.IsHeld || !IsHost)
            return;
        _lease.NotifyLost();
        if (_isHeld)
        {
            (_isHeld, _hasLapsed) = (false, true);
            Log.Warning("This node could not renew its lease, so it may have been removed from the Akka.Cluster. Its rooms and actors are stopped");
        }
        else if (_lease.Now >= _warnAt)
        {
            _warnAt = null;
            Log.Warning(
                "This node has no lease yet, so it runs no rooms or actors. "
                    + "The fleet needs a leader with akkaMember = on, whose akkaPort is reachable");
        }
    }

    private void DownSelf(string reason)
    {
        Log.Warning("This node leaves the Akka.Cluster, because {Reason}", reason);
        End();
        _cluster.Down(_cluster.SelfAddress);
    }

    private void End()
    {
        _isOut = true;
        _lease.Set(_state = LeaseState.None);
        Timers.CancelAll();
    }
}
