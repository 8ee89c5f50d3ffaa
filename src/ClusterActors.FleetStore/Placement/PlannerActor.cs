using System.Collections.Immutable;
using System.Text.Json;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Core.Telemetry;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Registers;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Primaries;
using ClusterActors.Replication.Rules;

namespace ClusterActors.FleetStore.Placement;

/// <summary>
/// Runs the <see cref="PartitionPlanner"/> while this node is the leader. It answers each worker's report with the placement
/// table, creates the fleet store on first use, and publishes the status. It has one behavior, and forgets everything when the
/// epoch ends.
/// </summary>
internal sealed class PlannerActor : PartActor
{
    private sealed record Tick : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The state of one epoch.</summary>
    private sealed record Term(long Epoch, PlannerFacts Facts)
    {
        public PartitionPlan Plan { get; init; } = PartitionPlan.Empty;

        public PartitionProblems Problems { get; init; } = PartitionProblems.None;

        /// <summary>The registers that the plan is based on.</summary>
        public ImmutableSortedDictionary<string, Register>? Registers { get; init; }

        public StoreIdentity? Store { get; init; }

        /// <summary>The latest roster. The register follows it.</summary>
        public FleetRoster? Roster { get; init; }

        /// <summary>The table as JSON and its hash; null before the first plan.</summary>
        public (string Json, string Hash)? Table { get; init; }

        public TimeSpan PlannedAt { get; init; }

        /// <summary>Why the registers cannot be used; null if they can.</summary>
        public string? Fault { get; init; }
    }

    private readonly PlannerRules _rules;
    private readonly LeadershipGate _gate;
    private readonly IActorRef _authority;
    private readonly PlacementBoard _board;
    private readonly NewFleet _newFleet;

    // Registers that this actor is writing. Their values are visible before they are durable.
    private readonly HashSet<string> _writing = [];
    private Term? _term;

    // The registers that the current plan is based on.
    private ImmutableSortedDictionary<string, Register>? _planned;

    // The store that this node has created, and when.
    private (StoreIdentity Store, TimeSpan At)? _created;

    public PlannerActor(PlannerRules rules, LeadershipGate gate, IActorRef authority, PlacementBoard board, NewFleet newFleet) =>
        (_rules, _gate, _authority, _board, _newFleet) = (rules, gate, authority, board, newFleet);

    public static Props Props(PlannerRules rules, LeadershipGate gate, IActorRef authority, PlacementBoard board, NewFleet newFleet) =>
        Akka.Actor.Props.Create(() => new PlannerActor(rules, gate, authority, board, newFleet));

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Tick), new Tick(), _rules.ReportInterval * 2);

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
        PartitionsReport? before;
        try
        {
            report = PlacementJson.ReadReport(json);
            before = _term!.Facts.Workers.GetValueOrDefault(report.Node)?.Report;
            _term = _term with { Facts = (_term.Facts with { Now = _gate.Now }).With(report.For(_term.Store)) };
        }
        catch (Exception error) when (error is JsonException or FormatException)
        {
            return Reply.Failed(FailureCode.BadRequest, $"the report is invalid: {error.Message}");
        }

        if (_term.Table is null || HasRelevantChange(before, report.For(_term.Store)) || _term.Registers != _gate.Registers
            || _gate.Now - _term.PlannedAt > _rules.ReportInterval / 2)
            Replan();
        return _term switch
        {
            { Fault: { } fault } => Reply.Failed(FailureCode.Internal, fault),
            { Store: null } when _term.Facts.AwaitsWorkers() => Reply.Failed(FailureCode.NoCapacity, NewFleet.Problem),
            { Table: { } table } => table.Hash == report.Table ? Reply.Done() : Reply.Done(new Parameter(PlacementJson.TableParameter, table.Json)),
            _ => Reply.Failed(FailureCode.NoCapacity, "the leader was just elected and is collecting reports"),
        };
    }

    private static bool HasRelevantChange(PartitionsReport? before, PartitionsReport report) =>
        before is null
        || (before.IsLeaving, before.Wants) != (report.IsLeaving, report.Wants)
        || report.Claims is { Length: > 0 }
        || !before.Primaries.Select(one => (one.Partition, one.State)).SequenceEqual(report.Primaries.Select(one => (one.Partition, one.State)));

    private void Replan()
    {
        if (_term is not { } term || _gate.Registers is not { } registers || _writing.Contains(StoreRegister.Name))
            return;
        _planned = registers;
        try
        {
            var facts = term.Facts.At(_gate.Now) with { IsFleetNew = _newFleet.IsDeclared };
            if (Plan(term with { Facts = facts, PlannedAt = _gate.Now, Fault = null }, registers) is not { } planned)
                return;
            _term = planned;
        }
        catch (Exception error) when (error is JsonException or FormatException)
        {
            _term = term with { Fault = $"this version cannot read a register of the fleet store: {error.Message}" };
            if (term.Fault is null)
                Log.Error("Partitions are not placed: {Reason}", _term.Fault);
            return;
        }

        _term = _term with { Problems = term.Problems.Next(_term.Facts, _term.Plan.Statuses) };
        LogChanges(term.Plan, _term.Plan, _term.Problems);
        _board.Current = new PlacementStatus(_term.Store, _term.Facts.Rules.Copies, _term.Plan.Statuses, [.. _term.Facts.Workers.Values.Select(StatusOf)])
        {
            AwaitsWorkers = _term.Store is null && _term.Facts.AwaitsWorkers()
                && _term.Facts.Workers.Values.Any(worker => worker.Report is { Store: null } and ({ Wants: > 0 } or { NeedsTable: true })),
        };
    }

    /// <summary>Returns null while a new leader is collecting reports.</summary>
    private Term? Plan(Term term, ImmutableSortedDictionary<string, Register> registers)
    {
        if (registers.GetValueOrDefault(StoreRegister.Name)?.Value is not { } value)
        {
            if (!term.Facts.IsSettled())
                return null;
            Create(term.Facts);
            return WithTable(term with { Registers = registers }, PlacementTable.Unused);
        }

        var register = PlacementJson.ReadRegister(value);
        var (store, facts) = (register.Store, term.Facts with { IsRecovered = register.IsRecovered });
        if (term.Store != store)
            facts = facts.For(store);
        if (term.Registers != registers || term.Store != store)
            facts = facts.With([.. Enumerable.Range(0, store.Partitions).Select(number => ReadRegister(registers, store, number))]);
        if (term.Table is null && !facts.IsSettled())
            return null;
        YieldToOlderStore(facts, store);
        RestoreRegisters(facts, store);
        var roster = UpdateRoster(term.Roster, facts, registers);
        var grows = _rules.Grows && roster.IsLarge() && facts.Workers.Values.All(worker => worker.Report.Grows || worker.Report.IsLeaving);
        facts = facts with { Rules = _rules with { Copies = grows ? FleetRoster.Large - 1 : _rules.Copies, KeepsReplica = roster.IsLarge() } };
        facts = facts with { Running = _gate.Newest?.RunningWorkers(facts.Now) ?? [] };
        var plan = PartitionPlanner.Plan(facts, term.Plan.Rows);
        return WithTable(term with { Facts = facts, Plan = plan, Store = store, Roster = roster, Registers = registers }, TableOf(facts, plan, register));
    }

    private static PlacementTable TableOf(PlannerFacts facts, PartitionPlan plan, StoreRegister register)
    {
        var named = plan.Rows.SelectMany(row => row.Holders.Append(row.Primary)).ToHashSet();
        return new PlacementTable
        {
            Store = register.Store,
            Replaces = register.Replaces,
            Rows = plan.Rows,
            Addresses = facts.Workers.Where(worker => named.Contains(worker.Key) || worker.Value.Replicas.Count > 0 || worker.Value.Primaries.Count > 0)
                .ToImmutableSortedDictionary(worker => worker.Key, worker => worker.Value.Report.Address, StringComparer.Ordinal),
            IsRepairing = plan.IsRepairing,
            Healthy = facts.Workers.Keys.Any(node => facts.IsFull(node) || facts.IsStalled(node)) ? [.. facts.Workers.Keys.Where(facts.IsEligible)] : null,
            Redundancy = plan.Rows.Any(row => row.IsRecovering) ? null : new Redundancy(facts.Rules.Copies, facts.Rules.KeepsReplica),
        };
    }

    /// <summary>Reads a partition's register, and empties it if it belongs to another store.</summary>
    private OriginRegister ReadRegister(ImmutableSortedDictionary<string, Register> registers, StoreIdentity store, int partition)
    {
        var register = OriginRegister.Parse(registers.GetValueOrDefault(RegisterOf(partition))?.Value);
        if (register.Fleet is null || register.Fleet == store.Id)
            return register;
        Write(RegisterOf(partition), (OriginRegister.Empty with { Fleet = store.Id }).Write());
        return OriginRegister.Empty;
    }

    private FleetRoster UpdateRoster(FleetRoster? before, PlannerFacts facts, ImmutableSortedDictionary<string, Register> registers)
    {
        var stored = registers.GetValueOrDefault(FleetRoster.Name)?.Value;
        before ??= stored is null ? FleetRoster.Small : PlacementJson.ReadRoster(stored);
        var roster = before.Next(facts);
        if (roster.IsLarge() != before.IsLarge())
            Log.Info("The fleet store is now planned for {Workers} workers", roster.IsLarge() ? "three or more" : "one or two");
        if ((stored is not null || roster.IsLarge()) && PlacementJson.Write(roster) is var value && value != stored)
            Write(FleetRoster.Name, value);
        return roster;
    }

    private static Term WithTable(Term term, PlacementTable table) =>
        PlacementJson.Write(table) is var json && json == term.Table?.Json ? term : term with { Table = (json, PlacementJson.HashOf(json)) };

    /// <summary>Registers the store that a worker already has, or a new one if a caller is waiting for it.</summary>
    private void Create(PlannerFacts facts)
    {
        var reports = facts.Workers.Values.Select(worker => worker.Report).Where(report => facts.IsLive(report.Node)).ToArray();
        if (Array.Find(reports, report => report.Store is not null) is { } owner)
        {
            Log.Warning("The voters know no fleet store, but {Node} has one. The fleet continues with that store", owner.Node);
            Write(StoreRegister.Name, PlacementJson.Write(new StoreRegister(owner.Store!, IsRecovered: true)));
        }
        else if (!facts.AwaitsWorkers() && Array.Find(reports, report => report.Wants > 0) is { } caller)
        {
            Log.Info("Creating the fleet store with {Count} partitions, for its first use at {Node}", caller.Wants, caller.Node);
            _created = (StoreIdentity.New(caller.Wants), facts.Now);
            Write(StoreRegister.Name, PlacementJson.Write(new StoreRegister(_created.Value.Store, IsRecovered: false)));
        }
    }

    /// <summary>
    /// A manager that has lost its disk cannot tell that the fleet is not new, and creates a store if it is asked before the
    /// workers with the data have reported. That store yields to theirs.
    /// </summary>
    private void YieldToOlderStore(PlannerFacts facts, StoreIdentity store)
    {
        if (_created is not { } created || created.Store != store || facts.Now - created.At > _rules.YieldFor)
            return;
        var reports = facts.Workers.Values.Select(worker => worker.Report).Where(report => facts.IsLive(report.Node)).ToLookup(report => report.Store);
        var older = reports.FirstOrDefault(group => group.Key is { } other && other != store && other.Partitions == store.Partitions
            && group.Count(report => report.Named is { Length: > 0 }) >= Math.Max(1, reports[store].Count()));
        if (older is null || !Write(StoreRegister.Name, PlacementJson.Write(new StoreRegister(older.Key!, IsRecovered: true) { Replaces = store.Id })))
            return;
        Log.Error(
            "The voters had lost the fleet store that {Nodes} have, and a new one was created {Seconds} s ago. "
                + "The fleet returns to the older store. The writes to the new one are set aside",
            string.Join(", ", older.Select(report => report.Node)), (long)(facts.Now - created.At).TotalSeconds);
    }

    /// <summary>Writes the registers that the voters have lost, from what the workers remember.</summary>
    private void RestoreRegisters(PlannerFacts facts, StoreIdentity store)
    {
        var recovery = new RegisterRecovery(facts);
        for (var partition = 0; partition < store.Partitions; partition++)
        {
            if (recovery.Restore(partition) is not { } value || !Write(RegisterOf(partition), (value with { Fleet = store.Id }).Write())
                || value.Active == facts.Registers[partition].Active)
                continue;
            NodeMetrics.Of(Context.System).CountRepair(StoreRepair.Register);
            Log.Warning("The voters have lost the newest register of {Origin}. It is restored from the workers", FleetPartitions.NameOf(partition));
        }
    }

    /// <summary>Changes a register unless it has changed since this plan began. Returns false if a change is pending already.</summary>
    private bool Write(string name, string value)
    {
        if (!_writing.Add(name))
            return false;
        _authority.Tell(new LeadershipQueries.Register(
            new RegisterRequest(name) { Revision = _planned!.GetValueOrDefault(name)?.Revision ?? 0, Value = value, Seq = name }));
        return true;
    }

    private void LogChanges(PartitionPlan before, PartitionPlan now, PartitionProblems problems)
    {
        foreach (var status in now.Statuses)
        {
            var (name, earlier) = (FleetPartitions.NameOf(status.Number), before.Statuses.ElementAtOrDefault(status.Number));
            if (status.Move is { } move && move != earlier?.Move && status.Primary is not null)
                Log.Info("Partition {Origin}: {Move}", name, move);
        }

        foreach (var status in problems.Due)
        {
            var line = status.State == OriginState.Degraded ? "Partition {Origin} lacks a replica: {Reason}" : "Partition {Origin} is not served: {Reason}";
            Log.Warning(line, FleetPartitions.NameOf(status.Number), status.Why);
        }
    }

    private HolderStatus StatusOf(SeenWorker worker) =>
        new(worker.Report.Node, worker.Report.Address, _term!.Facts.IsLive(worker.Report.Node), worker.Report.IsLeaving, worker.Report.FreeBytes);

    private static string RegisterOf(int partition) => OriginRegister.NameOf(FleetPartitions.NameOf(partition));
}
