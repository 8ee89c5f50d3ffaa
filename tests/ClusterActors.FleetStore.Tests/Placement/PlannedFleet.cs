using System.Collections.Immutable;
using ClusterActors.FleetStore.Placement;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Rules;

namespace ClusterActors.FleetStore.Tests.Placement;

/// <summary>
/// Workers that do what the planner says, after random delays. It fails as soon as an order would cost a replica that a
/// running primary has, or promotes a worker that may lack writes.
/// </summary>
internal sealed class PlannedFleet
{
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);

    private readonly Random _random;
    private readonly int _copies;
    private readonly OriginRegister[] _registers;
    private readonly TimeSpan[] _heardAt;
    private readonly Dictionary<string, string> _hosts = [];
    private PlannerFacts _facts;
    private TimeSpan _now;
    private TimeSpan _stalledAt;
    private int _names;

    public PlannedFleet(int seed, int partitions, int copies, int workers, int hosts = int.MaxValue)
    {
        (_random, _copies) = (new Random(seed), copies);
        _registers = [.. Enumerable.Repeat(OriginRegister.Empty, partitions)];
        _heardAt = new TimeSpan[partitions];
        _facts = new PlannerFacts { Rules = new PlannerRules(Lease, copies), StartedAt = _now };
        for (var i = 0; i < workers; i++)
            Add($"10.0.0.{i % hosts}");
    }

    public SortedSet<string> Running { get; } = new(StringComparer.Ordinal);

    public HashSet<string> Leaving { get; } = [];

    /// <summary>Two workers that cannot reach each other.</summary>
    public string[] Cut { get; set; } = [];

    public HashSet<string> Full { get; } = [];

    /// <summary>A worker whose disk blocks its primaries and replicas. It keeps reporting the state that they had.</summary>
    public string? Stalled
    {
        get;
        set => (field, _stalledAt) = (value, _now);
    }

    /// <summary>Whether that worker has noticed.</summary>
    public bool ReportsStall { get; set; }

    public PartitionPlan Plan { get; private set; } = PartitionPlan.Empty;

    /// <summary>How many replicas were built and primaries changed.</summary>
    public int Moves { get; private set; }

    public IEnumerable<string[]> Members => _registers.Select(register => register.Active is { } active ? MembersOf(active) : []);

    public string Add(string? host = null)
    {
        var node = $"w{++_names}";
        _hosts[node] = host ?? $"10.0.1.{_names}";
        Running.Add(node);
        return node;
    }

    public string HostOf(string node) => _hosts[node];

    public void ChangeLeader() => (_facts, Plan) = (new PlannerFacts { Rules = _facts.Rules, StartedAt = _now }, PartitionPlan.Empty);

    /// <summary>Lets time pass in which the running primaries go on, and then elects a new leader.</summary>
    public void RunWithoutLeader(TimeSpan time)
    {
        _now += time;
        foreach (var (number, members) in Members.Index())
            _heardAt[number] = members.Length > 0 && Works(members[0]) ? _now : _heardAt[number];
        ChangeLeader();
    }

    public void Run(TimeSpan time)
    {
        for (var end = _now + time; _now < end;)
            Step();
    }

    /// <summary>Runs until nothing has been ordered for two leases.</summary>
    public void Settle()
    {
        var (limit, quietSince) = (_now + (Lease * 200), _now);
        while (_now < quietSince + (Lease * 2))
        {
            Step();
            quietSince = Plan.Statuses.Any(status => status.Move is not null) ? _now : quietSince;
            Assert.True(_now < limit, "the moves do not end");
        }
    }

    private static string[] MembersOf(Ownership active) => [active.Primary.Node, .. active.Set.Replicas.Select(replica => replica.Node)];

    private bool Reaches(string node, string other) => node == other || !Cut.Contains(node) || !Cut.Contains(other);

    private bool Works(string node) => Running.Contains(node) && node != Stalled;

    private long SilentMs(string node, int number) => (long)(_now - (node == Stalled ? _stalledAt : _heardAt[number])).TotalMilliseconds;

    private void Step()
    {
        _now += Lease / 10;
        _facts = _facts.At(_now).With([.. _registers]);
        foreach (var node in Running)
            _facts = _facts.With(ReportOf(node));
        if (Plan.Rows.IsEmpty && !_facts.IsSettled())
            return;
        Plan = PartitionPlanner.Plan(_facts, Plan.Rows);
        for (var number = 0; number < _registers.Length; number++)
            Act(number, Plan.Rows[number]);
        Running.RemoveWhere(node => _facts.IsLeaving(node) && !Plan.Rows.Any(row => row.Relieves.Contains(node)));
    }

    private PartitionsReport ReportOf(string node)
    {
        var actives = _registers.Select((register, number) => (register.Active, Number: number)).Where(one => one.Active is not null).ToArray();
        return new PartitionsReport(node, $"{_hosts[node]}:{7000 + int.Parse(node[1..], System.Globalization.CultureInfo.InvariantCulture)}")
        {
            IsLeaving = Leaving.Contains(node),
            IsFull = Full.Contains(node),
            IsStalled = node == Stalled && ReportsStall,
            Unreachable = [.. Cut.Where(other => !Reaches(node, other))],
            Primaries =
            [
                .. actives.Where(one => one.Active!.Primary.Node == node).Select(one => new PrimaryReport(one.Number, OriginState.Serving)
                {
                    Copies = [.. one.Active!.Set.Replicas.Select(replica => new CopyView(replica.Node, true, 0, 0, Responds(replica.Node)))],
                }),
            ],
            Replicas = [.. actives.Where(one => one.Active!.Set.Has(node)).Select(one => new ReplicaReport(one.Number, node, SilentMs(node, one.Number)))],
        };

        bool Responds(string replica) => Works(replica) && Reaches(node, replica);
    }

    private void Act(int number, PartitionRow row)
    {
        var members = _registers[number].Active is { } active ? MembersOf(active) : [];
        var isServed = members.Length > 0 && Works(members[0]);
        _heardAt[number] = isServed ? _now : _heardAt[number];
        if (_random.Next(2) == 0)
            return;
        if (row.Successor is { } successor && Works(successor) && (isServed || !row.IsPlanned))
        {
            Assert.True(members.Length == 0 || members.Contains(successor) || (isServed && _copies == 0), $"{successor} is not in sync");
            Assert.True(!isServed || _copies == 0 || members.Where(Works).All(row.Holders.Contains), "a planned move drops a replica");
            Set(number, [.. row.Holders.Where(node => node == successor || members.Length == 0 || (Works(node) && members.Contains(node)))]);
        }
        else if (isServed && row.Successor is null)
        {
            string[] next = [.. row.Holders.Concat(members).Where(Works).Distinct().Take(_copies + 1)];
            if (next.Length != members.Length || next.Except(members).Any())
                Set(number, next);
        }
    }

    private void Set(int number, string[] members)
    {
        var before = _registers[number].Active is { } active ? MembersOf(active) : null;
        Moves += before is null ? 0 : members.Except(before).Count() + (before[0] == members[0] ? 0 : 1);
        ImmutableArray<ReplicaId> replicas = [.. members.Skip(1).Select(node => new ReplicaId(node, node))];
        var issued = _registers[number].Issued + 1;
        _heardAt[number] = _now;
        _registers[number] = new OriginRegister(issued, new Ownership(issued, new ReplicaId(members[0], members[0]), new ReplicaSet(issued, Math.Min(1, replicas.Length), replicas)));
    }
}
