using System.Collections.Immutable;
using System.Globalization;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.FleetStore.Placement;
using ClusterActors.FleetStore.Routing;
using ClusterActors.Gateway;
using ClusterActors.Manager;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Registers;
using ClusterActors.Manager.Registry;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Rules;

namespace ClusterActors.FleetStore.Inventory;

/// <summary>
/// Keeps track of all data while this node is the leader. It serves the <see cref="InventoryRequest"/>s, publishes the view for
/// metrics, and orders the moves that <see cref="CustodyRules"/> decide. It has one behavior. Its durable state is in the
/// registers, so a new leader continues where the last one stopped.
/// </summary>
internal sealed class InventoryActor : PartActor
{
    private sealed record Tick : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>A register change in flight. <c>Audit</c> is logged when it succeeds.</summary>
    private sealed record PendingChange(IActorRef ReplyTo, string? Audit);

    private sealed record BackupRecorded(PendingChange Change, string? Problem) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record StopNotice(string? Run, TimeSpan Since);

    private const int MaxPendingChanges = 64;

    private static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);

    private readonly ManagerStatistics _manager = ManagerStatistics.Of(Context.System);
    private readonly InventoryOptions _options;
    private readonly Dictionary<string, PendingChange> _changes = [];
    private readonly Dictionary<string, StopNotice> _stopping = [];
    private CustodyState _custody = CustodyState.Empty;
    private TimeSpan? _managerSince;
    private bool _awaitsFounding;
    private long _lastSeq;

    public InventoryActor(InventoryOptions options) => _options = options;

    private LeadershipGate Gate => _options.Gate;

    public static Props Props(InventoryOptions options) => Akka.Actor.Props.Create(() => new InventoryActor(options));

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Tick), new Tick(), TimeSpan.Zero, TickInterval);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Tick:
                Decide();
                break;
            case InventoryRequest request:
                if (Handle(request) is { } reply)
                    Sender.Tell(new LeadershipQueries.Answer(reply));
                break;
            case LeadershipQueries.RegisterAnswer answer when _changes.Remove(answer.Reply.Seq ?? "", out var change):
                Complete(change, answer.Reply);
                break;
            case BackupRecorded recorded:
                Complete(
                    recorded.Change,
                    recorded.Problem is { } problem ? Reply.Failed(FailureCode.Unreachable, $"PostgreSQL is unavailable: {problem}") : Reply.Done());
                break;
            case ManagerQueries.CommandAnswer:
                // The manager and the worker log a refusal. The order is repeated while its reason remains.
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Decide()
    {
        var fleet = _options.Database is not null && Gate.Epoch is null ? null : Gather();
        _options.Metrics.Publish(fleet is null or { LacksPlacement: true } ? null : DataViews.Of(fleet));
        if (fleet is null)
        {
            _custody = CustodyState.Empty;
            return;
        }

        if (fleet.AwaitsFounding && !_awaitsFounding)
            Log.Warning("Nothing can be stored yet: {Reason}", NewFleet.Problem);
        _awaitsFounding = fleet.AwaitsFounding;
        if (fleet.HasDismissedReturned)
            _ = Change(fleet, FleetFacts.DismissedRegister, FleetFacts.WriteDismissed(fleet.Dismissed), new PendingChange(ActorRefs.Nobody, null));
        (_custody, var effects) = CustodyRules.Decide(_custody, fleet, _options.Lease, Gate.Now);
        foreach (var effect in effects)
        {
            if (effect is CustodyEffect.Order order)
                _options.Manager.Current?.Tell(
                    new ManagerQueries.Command(new CommandRequest(order.Command) { Node = order.Node, By = _options.Node }, "the leader"));
            else if (effect is CustodyEffect.SetHome home)
                _ = Change(fleet, FleetFacts.HomeRegisterOf(home.Origin), home.Node, new PendingChange(ActorRefs.Nobody, null));
        }
    }

    /// <summary>Returns the reply, or null if it follows when a register has changed.</summary>
    private Reply? Handle(InventoryRequest request)
    {
        // There can be no leader while the database is away, so any manager reports that.
        if (Gate.Epoch is null && (request is not InventoryRequest.View || _options.Database?.Store.Problem is null))
            return LeadershipReplies.NotAuthority(Gate);
        if (request is InventoryRequest.Stopping notice && _manager.Servers.FirstOrDefault(server => server.Node == notice.Node) is { } worker)
            _stopping.TryAdd(notice.Node, new StopNotice(worker.Report.Run, Gate.Now));
        if (Gather() is not { } fleet || (fleet.LacksPlacement && request is InventoryRequest.View))
            return Reply.Failed(FailureCode.NotAuthority, "the leader is still reading the registers; try again in a moment");
        return request switch
        {
            InventoryRequest.Stopping stopping => CustodyRules.LastCopies(fleet, stopping.Node).ToReply(),
            InventoryRequest.Retire retire => Retire(fleet, retire),
            InventoryRequest.Dismiss or InventoryRequest.Bootstrap when _options.Database is not null =>
                Reply.Failed(FailureCode.BadRequest, "the nodes of a fleet on PostgreSQL hold no data, so it needs no such command"),
            InventoryRequest.Dismiss dismiss => CustodyRules.GetDismissRefusal(fleet, dismiss.Node) ?? Change(
                fleet,
                FleetFacts.DismissedRegister,
                FleetFacts.WriteDismissed(fleet.Dismissed.Append(dismiss.Node)),
                Audited($"decommission {dismiss.Node}", dismiss.By)),
            InventoryRequest.Bootstrap bootstrap => Bootstrap(bootstrap),
            InventoryRequest.RecordBackup backup when _options.Database is var (_, database) => RecordBackup(database, backup),
            InventoryRequest.RecordBackup backup => Change(
                fleet,
                FleetFacts.BackupRegister,
                _options.Time.GetUtcNow().ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture),
                PendingBackup(backup)),
            _ => DataViews.Of(fleet).ToReply(),
        };
    }

    private Reply Bootstrap(InventoryRequest.Bootstrap request)
    {
        _options.NewFleet.Declare();
        Log.Info("audit: {Command}", Audited("bootstrap", request.By).Audit);
        return Reply.Done();
    }

    private PendingChange Audited(string command, string? by) => new(Sender, $"{command} by {Wording.Name(by ?? "unknown")}: done");

    private PendingChange PendingBackup(InventoryRequest.RecordBackup backup) =>
        new(Sender, $"backup of the fleet completed by {Wording.Name(backup.By ?? "unknown")}");

    private Reply? RecordBackup(IDatabaseStore database, InventoryRequest.RecordBackup backup)
    {
        var change = PendingBackup(backup);
        database.RecordBackupAsync().PipeTo(Self, success: problem => new BackupRecorded(change, problem));
        return null;
    }

    private Reply? Retire(FleetFacts fleet, InventoryRequest.Retire request)
    {
        var store = fleet.LocalStores().FirstOrDefault(store => store.Name == request.Origin);
        return CustodyRules.GetRetireRefusal(fleet, store, request.Origin) ?? Change(
            fleet,
            OriginRegister.NameOf(request.Origin),
            Retirement.Mark(store!.Register),
            Audited($"backup retire {request.Origin}", request.By));
    }

    /// <summary>Starts to change a register and returns null, or returns a refusal.</summary>
    private Reply? Change(FleetFacts fleet, string register, string value, PendingChange change)
    {
        if (_changes.Count >= MaxPendingChanges)
            return Reply.Failed(FailureCode.NoCapacity, "too many register changes are pending; try again in a moment");
        var seq = (++_lastSeq).ToString(CultureInfo.InvariantCulture);
        _changes[seq] = change;
        _options.Leadership.Tell(
            new LeadershipQueries.Register(new RegisterRequest(register) { Revision = fleet.RevisionOf(register), Value = value, Seq = seq }));
        return null;
    }

    private void Complete(PendingChange change, Reply reply)
    {
        if (reply.IsDone && change.Audit is { } audit)
            Log.Info("audit: {Command}", audit);
        else if (!reply.IsDone && change.ReplyTo.IsNobody())
            Log.Debug("A register was not changed, which the next tick repeats: {Reason}", reply.Msg);
        change.ReplyTo.Tell(new LeadershipQueries.Answer(reply switch
        {
            { IsDone: true } => Reply.Done(),
            { Code: FailureCode.Conflict } => Reply.Failed(FailureCode.Conflict, "another change came first, so nothing was changed; try again"),
            _ => reply,
        }));
    }

    /// <summary>Returns what is known now; null while the registers are unknown, as on any node but the leader.</summary>
    private FleetFacts? Gather()
    {
        var now = Gate.Now;
        _managerSince ??= _manager.IsManager ? now : null;

        // A fleet with a database has no registers.
        if ((_options.Database is null ? Gate.Registers : ImmutableSortedDictionary.Create<string, Register>(StringComparer.Ordinal)) is not { } registers)
            return null;
        var running = Gate.Newest?.RunningWorkers(now) ?? [];
        var addressOf = LiveWorkers.Addresses(Gate);
        var workers = _manager.Servers.Where(server => ServerRole.IsWorker(server.Role)).ToImmutableDictionary(server => server.Node, server => new WorkerFacts(
            server.Node)
        {
            Address = addressOf(server),
            IsCshBBrain = server.Server.Kind == PeerKind.CshBBrain,
            IsLive = server.Eligibility < Eligibility.Late,
            IsUnheard = server.Eligibility >= Eligibility.Late && server.Presence != Presence.Left && running.Contains(server.Node),
            HasLeft = server.Presence == Presence.Left,
            Run = server.Report.Run,
            IsDecommissioned = server.Report.Decommissioned == true,
            FreeBytes = server.Report.FreeBytes,
            Origins = server.Report.Origins,
        });
        foreach (var (node, notice) in _stopping.ToList())
        {
            if (workers.GetValueOrDefault(node) is { HasLeft: false } worker && worker.Run == notice.Run)
                workers = workers.SetItem(node, worker with { StoppingFor = now - notice.Since });
            else
                _stopping.Remove(node);
        }

        return new FleetFacts(_options.Node, registers, workers)
        {
            IsSettled = now - _managerSince >= LiveWorkers.SettledAfter,
            Copies = _options.Copies,
            Placement = _options.Board.Current,
            Database = _options.Database is var (schema, store) ? new DatabaseFacts(schema, store.Problem, store.LastBackup) : null,
        };
    }
}

/// <summary>Configures an <see cref="InventoryActor"/>.</summary>
internal sealed record InventoryOptions
{
    /// <summary>Node id of this server.</summary>
    public required string Node { get; init; }

    public required LeadershipGate Gate { get; init; }

    /// <summary>Changes registers.</summary>
    public required IActorRef Leadership { get; init; }

    /// <summary>Forwards orders to workers.</summary>
    public required ManagerOnDemand Manager { get; init; }

    /// <summary>The planner's view of the fleet store.</summary>
    public required PlacementBoard Board { get; init; }

    /// <summary>Receives an operator's word that the fleet is new.</summary>
    public required NewFleet NewFleet { get; init; }

    /// <summary>The database that has the fleet store in place of the partitions, if any.</summary>
    public (string Schema, IDatabaseStore Store)? Database { get; init; }

    public required InventoryMetrics Metrics { get; init; }

    /// <summary>The setting <c>authority.lease</c>.</summary>
    public required TimeSpan Lease { get; init; }

    /// <summary>The setting <c>backup.copies</c>.</summary>
    public required int Copies { get; init; }

    /// <summary>Wall clock, for the time of a backup.</summary>
    public required TimeProvider Time { get; init; }
}
