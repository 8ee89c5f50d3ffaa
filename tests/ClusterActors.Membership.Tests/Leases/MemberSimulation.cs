using System.Collections.Immutable;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Tests.Leadership.Database;
using ClusterActors.Membership.Leases;

namespace ClusterActors.Membership.Tests.Leases;

/// <summary>The rules that a <see cref="MemberSimulation"/> can leave out.</summary>
public enum Omission
{
    None,
    LeaderLimitsItsOwnLease,
    HandoverIsNoExpiry,
    ConfirmationsDelayTheDowning,
    LateLeaderWaitsAgain,
    MembersLimitTheirLeases,
}

/// <summary>
/// Runs a host beside each node of a <see cref="LeaseSimulation"/>, as <see cref="LeaseActor"/> does. Besides that simulation's faults, links
/// between members are cut in one direction, and messages are delayed.
/// </summary>
internal sealed class MemberSimulation
{
    private sealed class Host(LeaseSimulation.Node node, LeaseSimulation fleet, string key) : TimeProvider
    {
        public LeaseSimulation.Node Node => node;

        public string Key => key;

        public TimeSpan Now => node.Clock(fleet.Now);

        public bool IsAwake => node.IsRunning && fleet.Now >= node.FrozenUntil;

        public TimeSpan? MaxLease { get; init; }

        public LeaseState Lease { get; set; } = LeaseState.None;

        public Downing Downing { get; set; } = new(key);

        public TimeSpan NextTick { get; set; }

        public bool WasHeld { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }

    private const int Bursts = 6;

    private static readonly TimeSpan Lease = LeaseSimulation.Lease;

    private readonly PriorityQueue<Action, TimeSpan> _messages = new();
    private readonly Dictionary<(Host From, Host To), (TimeSpan From, TimeSpan Until)> _cuts = [];
    private readonly List<Host> _hosts = [];
    private readonly Random _random;
    private readonly Omission _omission;
    private bool _hasFaults;
    private int _joined;

    public MemberSimulation(int seed, int nodes, double maxDrift, Omission omission = Omission.None, bool mixesLeases = false)
    {
        Fleet = new LeaseSimulation(seed, nodes, maxDrift: maxDrift, mixesLeases: mixesLeases);
        _random = new Random(seed);
        _omission = omission;
    }

    public LeaseSimulation Fleet { get; }

    /// <summary>The first downing of a member that still held its lease; null if there was none.</summary>
    public string? Violation { get; private set; }

    public int Downed { get; private set; }

    /// <summary>How often a running member has lost its lease.</summary>
    public int Lapses { get; private set; }

    /// <summary>Runs until a condition holds or the time is over, and returns how long that took.</summary>
    public TimeSpan Run(TimeSpan duration, Func<bool>? until = null) => Fleet.Run(duration, until: () => Step() || until?.Invoke() == true);

    /// <summary>Causes faults in bursts, because a leader downs no member while leadership keeps changing.</summary>
    public void RunWithFaults()
    {
        _hasFaults = true;
        for (var burst = 0; burst < Bursts && Violation is null; burst++)
        {
            Run(Lease * 1.5);
            Cut();
            Fleet.Run(UpTo(0.3), hasFaults: true, until: Step);
            Run(Lease);
        }
    }

    private bool Step()
    {
        foreach (var node in Fleet.Running.Where(node => !_hosts.Exists(host => host.Node == node)))
            Join(node);
        while (_messages.TryPeek(out _, out var at) && at <= Fleet.Now)
            _messages.Dequeue()();
        foreach (var host in _hosts.ToList().Where(host => host.IsAwake && host.Now >= host.NextTick && _hosts.Contains(host)))
            Tick(host);
        return Violation is not null;
    }

    // A member that was downed returns as a new one.
    private void Join(LeaseSimulation.Node node)
    {
        var joined = new Host(node, Fleet, $"member {++_joined}")
        {
            MaxLease = _omission == Omission.MembersLimitTheirLeases ? null : node.State.ConfiguredLease,
        };
        joined.Lease = LeaseState.None with { MaxLease = joined.MaxLease ?? LeaseState.MaxDuration };
        joined.NextTick = joined.Now + (Lease / 25 * _random.NextDouble());
        _hosts.Add(joined);
        foreach (var host in _hosts)
        {
            host.Downing = host.Downing.Add(joined.Key, isHost: true, joined.MaxLease);
            joined.Downing = joined.Downing.Add(host.Key, isHost: true, host.MaxLease);
            host.Lease = host == joined ? host.Lease : host.Lease.HostJoined(joined.Key);
        }
    }

    // The leader loses the database for a while, and a member loses some of its links at about the same time.
    private void Cut()
    {
        Fleet.Leader?.CutUntil = Fleet.Now + UpTo(_random.Next(2) == 0 ? 0.6 : 2);
        var host = _hosts.Find(host => host.Node == Fleet.Leader) ?? _hosts[_random.Next(_hosts.Count)];
        var from = Fleet.Now + UpTo(_random.Next(2));
        foreach (var other in _hosts.Where(other => other != host && _random.Next(4) > 0))
            _cuts[_random.Next(2) == 0 ? (host, other) : (other, host)] = (from, from + UpTo(2.5));
    }

    private TimeSpan UpTo(double leases) => Lease * leases * _random.NextDouble();

    private bool Reaches(Host from, Host to) => !_cuts.TryGetValue((from, to), out var cut) || Fleet.Now < cut.From || Fleet.Now >= cut.Until;

    private LeaderView ViewOf(Host host)
    {
        var gate = new LeadershipGate(host);
        gate.Publish(new LeadershipSnapshot(host.Node.State, host.Key, ImmutableDictionary<string, KnownServer>.Empty));
        var view = LeaderView.Of(gate);
        return _omission switch
        {
            Omission.LeaderLimitsItsOwnLease => view with { OwnLeaseFrom = null },
            Omission.HandoverIsNoExpiry => view with { ExpiredEpoch = view.Epoch - 1 },
            Omission.LateLeaderWaitsAgain => view with { LateUntil = null },
            _ => view,
        };
    }

    private void Tick(Host host)
    {
        var (view, now) = (ViewOf(host), host.Now);
        host.NextTick = now + (Lease / 25);
        Extend(host, host.Lease.Follow(view));
        foreach (var other in _hosts)
        {
            host.Downing = host.Downing.Mark(other.Key, other.IsAwake && Reaches(host, other) && Reaches(other, host), now);
            if (now >= host.Lease.GrantedAt + (Lease / (other.Key == host.Lease.Leader ? 10 : 5)))
                Send(host, other, () => Reply(other, host, new LeaseRequest(0, now, 0)));
        }

        (host.Downing, var lost) = host.Downing.Tick(view, now);
        foreach (var member in _hosts.FindAll(member => lost.Contains(member.Key)))
        {
            if (member.Now < member.Lease.Until)
                Violation ??= $"{host.Key} downs {member.Key} at {Fleet.Now}, {member.Lease.Until - member.Now} before its lease ends";
            Downed++;
            _hosts.Remove(member);
            _hosts.ForEach(other => other.Downing = other.Downing.Remove(member.Key));
        }
    }

    private void Reply(Host host, Host to, LeaseRequest request)
    {
        var view = ViewOf(host);
        var kind = host.Now < host.Lease.Until ? LeaseReplyKind.LeasedMember : LeaseReplyKind.Member;
        var reply = new LeaseReply(0, request.SentAt, kind, host.Lease.Duration, 0);
        if (view.Epoch is null)
        {
            host.Downing = _omission == Omission.ConfirmationsDelayTheDowning ? host.Downing : host.Downing.Confirm(to.Key, host.Now);
        }
        else
        {
            host.Downing = host.Downing.Grant(to.Key, 0, host.Now);
            host.Lease = host.Lease.Leading(host.Now);
            if (host.Downing.Members[to.Key].IsRevoked)
                return;
            reply = view.Grant(0, request, isOwn: host == to) with { Epoch = view.Epoch.Value };
        }

        Send(host, to, () =>
        {
            if (reply.Kind == LeaseReplyKind.Granted && ViewOf(to).Epoch is null)
                to.Downing = to.Downing.Follow(host.Key, reply, to.Now);
            Extend(to, to.Lease.Handle(host.Key, reply, [.. _hosts.Where(other => other != to).Select(other => other.Key)]));
        });
    }

    private void Extend(Host host, LeaseState next)
    {
        Lapses += host.WasHeld && host.Now >= host.Lease.Until ? 1 : 0;
        (host.Lease, host.WasHeld) = (next, host.Now < next.Until);
    }

    private void Send(Host from, Host to, Action receive)
    {
        if (Reaches(from, to))
            _messages.Enqueue(Deliver, Fleet.Now + (_hasFaults && _random.Next(30) == 0 ? UpTo(1) : TimeSpan.Zero));

        void Deliver()
        {
            if (!to.Node.IsRunning || !_hosts.Contains(from) || !_hosts.Contains(to))
                return;
            if (to.IsAwake)
                receive();
            else
                _messages.Enqueue(Deliver, to.Node.FrozenUntil);
        }
    }
}
