using System.Collections.Immutable;
using System.Text.Json;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Backup.Rules;
using ClusterActors.Actors.Leadership;
using ClusterActors.Actors.Leadership.Registers;
using ClusterActors.Actors.Logs;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Actors.Backup.Planner;

/// <summary>
/// Runs the <see cref="PartitionPlanner"/> while this node is the leader. It answers each worker's report with the placement
/// table, creates the fleet store on first use, and publishes the status. It has one behavior, and forgets everything when the
/// epoch ends.
/// </summary>
internal sealed class PlannerActor : UntypedActor, IWithTimers
{
    private sealed record Tick : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static Tick Instance { get; } = new();
    }

    /// <summary>The state of one epoch.</summary>
    private sealed record Term(long Epoch, PlannerFacts Facts)
    {
        public PartitionPlan Plan { get; init; } = PartitionPlan.Empty;

        /// <summary>The registers that the plan is based on.</summary>
        public ImmutableSortedDictionary<string, Register>? Registers { get; init; }

        public StoreIdentity? Store { get; init; }

        /// <summary>The table as JSON and its hash; null before the first plan.</summary>
        public (string Json, string Hash)? Table { get; init; }

        public TimeSpan PlannedAt { get; init; }

        /// <summary>Why the registers cannot be used; null if they can.</summary>
        public string? Fault { get; init; }
    }

    private readonly ILoggingAdapter _log = Context.GetPartLogger();
    private readonly PlannerRules _rules;
    private readonly LeadershipGate _gate;
    private readonly IActorRef _authority;
    private readonly PlacementBoard _board;

    // Registers that this actor is writing. Their values are visible before they are durable.
    private readonly HashSet<string> _writing = [];
    private Term? _term;

    public PlannerActor(PlannerRules rules, LeadershipGate gate, IActorRef authority, PlacementBoard board) =>
        (_rules, _gate, _authority, _board) = (rules, gate, authority, board);

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(PlannerRules rules, LeadershipGate gate, IActorRef authority, PlacementBoard board) =>
        Akka.Actor.Props.Create(() => new PlannerActor(rules, gate, authority, board));

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Tick), Tick.Instance, _rules.ReportInterval * 2);

    protected override void OnReceive(object message)
    {
        FollowEpoch();
        switch (message)
        {
            case PlacementRequest request:
                Sender.Tell(new LeadershipQueries.Answer(_term is null ? LeadershipReplies.NotAuthority(_gate) : HandleReport(request.Report)));
                break;
            case LeadershipQueries.RegisterAnswer answer:
                _writing.Remove(answer.Reply.Seq!);
                Replan();
                break;
            case Tick:
                Replan();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void FollowEpoch()
    {
        var epoch = _gate.Epoch;
        if (_term?.Epoch == epoch)
            return;
        _board.Current = null;
        _term = epoch is { } held ? new Term(held, new PlannerFacts { Rules = _rules, StartedAt = _gate.Now }) : null;
    }

    private Reply HandleReport(string json)
    {
        PartitionsReport report;
        try
        {
            report = PlacementJson.ReadReport(json);
        }
        catch (JsonException error)
        {
            return Reply.Failed(FailureCode.BadRequest, $"the report is invalid: {error.Message}");
        }

        // The files of another store must not pass for partitions of this one.
        if (_term!.Store is { } store && report.Store is { } other && other != store)
            report = report with { IsLeaving = true, Primaries = [], Replicas = [] };
        var before = _term.Facts.Workers.GetValueOrDefault(report.Node)?.Report;
        _term = _term with { Facts = (_term.Facts with { Now = _gate.Now }).With(report) };
        if (_term.Table is null || IsNews(before, report) || _term.Registers != _gate.Registers || _gate.Now - _term.PlannedAt > _rules.ReportInterval / 2)
            Replan();
        return _term switch
        {
            { Fault: { } fault } => Reply.Failed(FailureCode.Internal, fault),
            { Table: { } table } => table.Hash == report.Table ? Reply.Done() : Reply.Done(new Parameter(PlacementJson.TableParameter, table.Json)),
            _ => Reply.Failed(FailureCode.NoCapacity, "the leader was just elected and is collecting reports"),
        };
    }

    private static bool IsNews(PartitionsReport? before, PartitionsReport report) =>
        before is null
        || (before.IsLeaving, before.Wants) != (report.IsLeaving, report.Wants)
        || !before.Primaries.Select(one => (one.Partition, one.State)).SequenceEqual(report.Primaries.Select(one => (one.Partition, one.State)));

    private void Replan()
    {
        if (_term is not { } term || _gate.Registers is not { } registers || _gate.Now - term.Facts.StartedAt < _rules.SettleTime || _writing.Contains(StoreRegister.Name))
            return;
        try
        {
            _term = Plan(term with { Facts = term.Facts.At(_gate.Now), PlannedAt = _gate.Now, Fault = null }, registers);
        }
        catch (Exception error) when (error is JsonException or FormatException)
        {
            _term = term with { Fault = $"this version cannot read a register of the fleet store: {error.Message}" };
            if (term.Fault is null)
                _log.Error("Partitions are not placed: {Reason}", _term.Fault);
            return;
        }

        LogChanges(term.Plan, _term.Plan);
        _board.Current = new PlacementStatus(_term.Store, _rules.Copies, _term.Plan.Statuses, [.. _term.Facts.Workers.Values.Select(StatusOf)]);
    }

    private Term Plan(Term term, ImmutableSortedDictionary<string, Register> registers)
    {
        if (registers.GetValueOrDefault(StoreRegister.Name)?.Value is not { } value)
        {
            Create(term.Facts);
            return WithTable(term with { Registers = registers }, PlacementTable.Unused);
        }

        var (store, isRecovered) = PlacementJson.ReadRegister(value);
        var facts = term.Facts with { IsRecovered = isRecovered };
        if (term.Registers != registers || term.Store != store)
            facts = facts with { Registers = [.. Enumerable.Range(0, store.Partitions).Select(number => OriginRegister.Parse(registers.GetValueOrDefault(RegisterOf(number))?.Value))] };
        RestoreRegisters(facts, store);
        var plan = PartitionPlanner.Plan(facts, term.Plan.Rows);
        var named = plan.Rows.SelectMany(row => row.Holders.Append(row.Primary)).ToHashSet();
        return WithTable(term with { Facts = facts, Plan = plan, Store = store, Registers = registers }, new PlacementTable
        {
            Store = store,
            Rows = plan.Rows,
            Addresses = facts.Workers.Where(worker => named.Contains(worker.Key) || worker.Value.Replicas.Count > 0)
                .ToImmutableSortedDictionary(worker => worker.Key, worker => worker.Value.Report.Address, StringComparer.Ordinal),
            IsRepairing = plan.IsRepairing,
        });
    }

    private static Term WithTable(Term term, PlacementTable table) =>
        PlacementJson.Write(table) is var json && json == term.Table?.Json ? term : term with { Table = (json, PlacementJson.HashOf(json)) };

    /// <summary>Registers the store that a worker already has, or a new one if a caller is waiting for it.</summary>
    private void Create(PlannerFacts facts)
    {
        var reports = facts.Workers.Values.Select(worker => worker.Report).Where(report => facts.IsLive(report.Node)).ToArray();
        if (Array.Find(reports, report => report.Store is not null) is { } owner)
        {
            _log.Warning("The voters know no fleet store, but {Node} has one. The fleet continues with that store", owner.Node);
            Write(StoreRegister.Name, PlacementJson.Write(new StoreRegister(owner.Store!, IsRecovered: true)));
        }
        else if (Array.Find(reports, report => report.Wants > 0) is { } caller)
        {
            _log.Info("Creating the fleet store with {Count} partitions, for its first use at {Node}", caller.Wants, caller.Node);
            Write(StoreRegister.Name, PlacementJson.Write(new StoreRegister(StoreIdentity.New(caller.Wants), IsRecovered: false)));
        }
    }

    /// <summary>Writes the registers that the voters have lost, from what the running primaries remember.</summary>
    private void RestoreRegisters(PlannerFacts facts, StoreIdentity store)
    {
        var claims = from worker in facts.Workers.Values
                     where worker.Report.Store == store && facts.IsLive(worker.Report.Node)
                     from primary in worker.Primaries.Values
                     where primary.Register is not null && facts.Registers.ElementAtOrDefault(primary.Partition) == OriginRegister.Empty
                     let register = OriginRegister.Parse(primary.Register)
                     orderby register.Issued descending
                     select (Name: RegisterOf(primary.Partition), Value: register.Write());
        foreach (var (name, value) in claims.Where(claim => !_writing.Contains(claim.Name)))
        {
            _log.Warning("The voters have lost the register {Name}. It is restored from its primary", name);
            Write(name, value);
        }
    }

    private void Write(string name, string value)
    {
        _writing.Add(name);
        _authority.Tell(new LeadershipQueries.Register(new RegisterRequest(name) { Revision = 0, Value = value, Seq = name }));
    }

    private void LogChanges(PartitionPlan before, PartitionPlan now)
    {
        foreach (var status in now.Statuses)
        {
            var (name, earlier) = (FleetPartitions.NameOf(status.Number), before.Statuses.ElementAtOrDefault(status.Number));
            if (status.Move is { } move && move != earlier?.Move && status.Primary is not null)
                _log.Info("Partition {Origin}: {Move}", name, move);
            else if (status is { State: OriginState.Waiting or OriginState.Broken, Why: { } why } && why != earlier?.Why)
                _log.Warning("Partition {Origin} is not served: {Reason}", name, why);
        }
    }

    private HolderStatus StatusOf(SeenWorker worker) =>
        new(worker.Report.Node, worker.Report.Address, _term!.Facts.IsLive(worker.Report.Node), worker.Report.IsLeaving, worker.Report.FreeBytes);

    private static string RegisterOf(int partition) => OriginRegister.NameOf(FleetPartitions.NameOf(partition));
}
