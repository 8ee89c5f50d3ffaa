using System.Collections.Immutable;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Database;
using ClusterActors.Manager.Leadership.Rules;

namespace ClusterActors.Manager.Tests.Leadership.Database;

/// <summary>
/// Runs nodes and a database in simulated time. Clocks drift, nodes freeze, die and leave, requests and replies are delayed or lost,
/// and the database fails over to a replica that lacks the latest writes. Equal seeds give equal runs.
/// </summary>
internal sealed class LeaseSimulation
{
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(20);

    private readonly LeaseElection _election;
    private readonly Random _random;
    private readonly double _maxDrift;
    private readonly bool _mixesLeases;
    private readonly PriorityQueue<Action, (TimeSpan At, long Order)> _events = new();
    private readonly List<Node> _nodes = [];
    private readonly List<LeaseRow?> _history = [null];
    private readonly Dictionary<string, (ListedNode Node, long Epoch, TimeSpan Until)> _listed = [];
    private TimeSpan _now;
    private long _order;
    private int _server;
    private TimeSpan _awayUntil;
    private bool _hasFaults;

    public LeaseSimulation(int seed, int nodes, LeaseElection? election = null, double maxDrift = 0.2, bool mixesLeases = false)
    {
        _mixesLeases = mixesLeases;
        (_election, _random, _maxDrift) = (election ?? LeaseElection.Instance, new Random(seed), maxDrift);
        for (var count = 0; count < nodes; count++)
            Start();
    }

    /// <summary>The first breach of safety; null if there was none.</summary>
    public string? Violation { get; private set; }

    /// <summary>Whether two nodes get each other's status only while one dials the other. Otherwise all are linked from their start.</summary>
    public bool FollowsLinkChoice { get; init; }

    public TimeSpan Now => _now;

    public int Requests { get; private set; }

    public IEnumerable<Node> Running => _nodes.Where(node => node.IsRunning);

    public Node? Leader => Running.FirstOrDefault(node => node.State.MayAct(node.Clock(_now)));

    public Node Start(TimeSpan? lease = null)
    {
        lease ??= _mixesLeases ? TimeSpan.FromSeconds(_random.GetItems([1, 2, 5], 1)[0]) : Lease;
        var name = $"10.0.0.{_nodes.Count + 1}:9292";
        var node = new Node(1 + ((_random.NextDouble() * 2) - 1) * _maxDrift);
        _nodes.Add(node);
        Apply(node, _election.Start(new ListedNode(new ManagerRun(name, $"run{_nodes.Count}"), name, IsManager: true), isWorker: true, lease.Value, node.Clock(_now)));
        foreach (var (manager, worker) in Running.SelectMany(other => new[] { (node, other), (other, node) }).Distinct().ToList())
            Submit(manager, new LeadershipInput.WorkerConnected(worker.Name));
        return node;
    }

    public void Submit(Node node, LeadershipInput input)
    {
        if (node.IsRunning && _now < node.FrozenUntil)
            At(node.FrozenUntil, () => Submit(node, input));
        else if (node.IsRunning)
            Apply(node, LeadershipDecisions.Step(node.State, input, node.Clock(_now)));
    }

    /// <summary>Replaces the server by one that has lost the last writes.</summary>
    public void FailOver(int lostWrites, TimeSpan outage)
    {
        var kept = Math.Max(Math.Min(2, _history.Count), _history.Count - lostWrites);
        _history.RemoveRange(kept, _history.Count - kept);
        (_server, _awayUntil) = (_server + 1, _now + outage);
    }

    /// <summary>Runs until a condition holds or the time is over, and returns how long that took.</summary>
    public TimeSpan Run(TimeSpan duration, bool hasFaults = false, Func<bool>? until = null)
    {
        _hasFaults = hasFaults;
        var start = _now;
        for (; _now < start + duration && until?.Invoke() != true; _now += Step)
        {
            while (_events.TryPeek(out _, out var next) && next.At <= _now)
                _events.Dequeue()();
            foreach (var node in Running.Where(node => _now >= node.FrozenUntil && node.Clock(_now) >= LeadershipDecisions.DueAt(node.State)).ToList())
                Submit(node, LeadershipInput.Tick.Instance);
            if (hasFaults && _random.Next(40) == 0)
                CauseFault();
        }

        return _now - start;
    }

    private TimeSpan UpTo(double leases) => Lease * leases * _random.NextDouble();

    private void At(TimeSpan time, Action action) => _events.Enqueue(action, (time, _order++));

    private void Later(Action action) => At(_now + (_hasFaults && _random.Next(12) == 0 ? UpTo(1.5) : UpTo(0.004)), action);

    private void CauseFault()
    {
        var running = Running.ToList();
        var (any, other) = (running[_random.Next(running.Count)], running[_random.Next(running.Count)]);
        var node = _random.Next(2) == 0 ? Leader ?? any : any;
        switch (_random.Next(12))
        {
            case 0:
                node.FrozenUntil = _now + UpTo(2);
                break;
            case 1 or 2:
                node.CutUntil = _now + UpTo(2);
                break;
            case 3:
                node.IsRunning = false;
                Start();
                break;
            case 4:
                Submit(node, LeadershipInput.Leave.Instance);
                Start();
                break;
            case 5:
                FailOver(_random.Next(30), UpTo(0.1));
                break;
            default:
                if (Leader is { } leader && leader != other)
                    Submit(leader, new LeadershipInput.HandOver(other.Name));
                break;
        }
    }

    private void Apply(Node node, LeadershipStep step)
    {
        node.State = step.State;
        if (Running.Count(each => each.State.MayAct(each.Clock(_now))) > 1)
            Violation ??= $"two leaders at {_now}";
        node.IsRunning = step.State is not { Leaving: true, Release: null, Database.HasLeft: true };
        foreach (var effect in step.Effects)
        {
            switch (effect)
            {
                case LeadershipEffect.AskDatabase ask:
                    Ask(node, ask.Request);
                    break;
                case LeadershipEffect.WriteFence write:
                    At(_now, () => Submit(node, new LeadershipInput.FenceWritten(write.Ticket)));
                    break;
                case LeadershipEffect.Send send:
                    Later(() => Submit(_nodes.Single(other => other.Name == send.To), new LeadershipInput.Received(send.Message)));
                    break;
            }
        }
    }

    private void Ask(Node node, DatabaseRequest request)
    {
        Requests++;
        var hasOutcome = false;
        At(_now + Lease, () => End(new LeadershipInput.DatabaseFailed("timeout")));
        Later(() =>
        {
            if (_now < _awayUntil || _now < node.CutUntil)
            {
                End(new LeadershipInput.DatabaseFailed("refused"));
                return;
            }

            var view = Exchange(request);
            Later(() => End(_now < node.CutUntil
                ? new LeadershipInput.DatabaseFailed("reset")
                : new LeadershipInput.DatabaseReplied(view) { Linked = LinksOf(node) }));
        });

        void End(LeadershipInput outcome)
        {
            if (!hasOutcome)
                Submit(node, outcome);
            hasOutcome = true;
        }
    }

    private bool AreLinked(Node one, Node other) =>
        one.Side == other.Side && (!FollowsLinkChoice || one.Dialed.Contains(other.Name) || other.Dialed.Contains(one.Name));

    // The link to a frozen node stays open, and its last status ages.
    private List<KnownServer> LinksOf(Node node) =>
    [
        .. Running.Where(other => other != node && AreLinked(node, other)).Select(other => new KnownServer(
            OwnStatus.Of(other.State, other.Name, role: 3, other.Clock(_now)),
            node.Clock(_now) - (_now < other.FrozenUntil ? Lease : default),
            IsLinked: true)),
    ];

    private DatabaseView Exchange(DatabaseRequest request)
    {
        var (server, address) = ($"server{_server}", request.Self.Run.Node);
        if (request.IsLeaving)
            _listed.Remove(address);
        else
            _listed[address] = (request.Self, request.Epoch, _now + request.Lifetime);
        if (request.Change is { } change && change.Server == server && change.Token == _history[^1]?.Token)
            _history.Add(change.Next);
        var live = _listed.Values.Where(row => row.Until >= _now && row.Node.Run != request.Self.Run).ToList();
        return new DatabaseView(server, _history[^1], live.Select(row => row.Epoch).DefaultIfEmpty().Max(), [.. live.Select(row => row.Node)])
        {
            Heartbeats = live.ToImmutableDictionary(row => row.Node.Run.Run, row => row.Until.Ticks),
        };
    }

    internal sealed class Node(double rate)
    {
        public LeadershipState State { get; set; } = null!;

        public string Name => State.Self.Node;

        public HashSet<string> Dialed => State.Database!.Links.Wanted([]);

        public bool IsRunning { get; set; } = true;

        public TimeSpan FrozenUntil { get; set; }

        public TimeSpan CutUntil { get; set; }

        /// <summary>Only the nodes of one side get each other's status.</summary>
        public int Side { get; set; }

        public TimeSpan Clock(TimeSpan now) => now * rate;
    }
}
