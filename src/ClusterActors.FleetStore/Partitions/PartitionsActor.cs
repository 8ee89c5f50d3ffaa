using System.Collections.Immutable;
using System.Text.Json;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Worker;
using ClusterActors.Core;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Telemetry;
using ClusterActors.Core.Worker;
using ClusterActors.FleetStore.Placement;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Primaries;
using ClusterActors.Replication.Rules;
using ClusterActors.Store.Entries;
using ClusterActors.Store.Files;

namespace ClusterActors.FleetStore.Partitions;

/// <summary>
/// Supervises this worker's partitions of the fleet store. It reports them to the leader, and does what the table in the reply
/// says. A standalone server is the primary of all partitions from their first use. It blocks on the disk, so it has its own
/// thread.
/// </summary>
internal sealed class PartitionsActor : PartActor
{
    private sealed record Report : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Reopen : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private static readonly TimeSpan ExpeditedInterval = TimeSpan.FromMilliseconds(50);

    private readonly LogThrottle _throttle = LogThrottle.Of(Context.System);
    private readonly PartitionsOptions _options;
    private readonly PartitionFiles _files;
    private readonly PartitionEngine _engine;
    private readonly RememberedRegisters _registers = new();
    private PartitionSlot[] _slots = [];
    private PlacementTable? _saved;

    // The leader's latest table, whether or not it could be applied.
    private PlacementTable? _offered;
    private RepairWatch _repair;
    private PartitionEvents.Placed _placed = new(PlacementTable.Unused, null, IsRefused: false);
    private string? _tableHash;
    private PartitionHandOver? _handOver;
    private TimeSpan _answeredAt;
    private TimeSpan _reportAt = TimeSpan.MaxValue;
    private bool _isAsking;
    private bool _isExpedited;
    private bool _hasAskedToLeave;
    private bool _isWanted;
    private bool _isEvacuating;
    private bool _isReady;
    private bool _isFull;
    private bool _isWatching;

    // The leader's table while the files here cannot be used for its store; otherwise null.
    private PlacementTable? _refused;

    // Why the engine is damaged, until its partitions have closed and it is set aside.
    private string? _damage;

    // Why a write or sync of the engine has failed, until its partitions have closed.
    private string? _failure;

    public PartitionsActor(PartitionsOptions options)
    {
        _options = options;
        _files = new PartitionFiles(Path.Combine(options.Stores.Directory, "fleet"));
        _engine = new PartitionEngine(options, _files, Context, Log);
    }

    private TimeSpan Now => _options.Stores.Clock.GetElapsedTime(0);

    private PlacementTable Table => _placed.Table;

    private bool IsLeaving => _handOver is not null || _isEvacuating || !_options.Holds || _placed.IsRefused;

    public static Props Props(PartitionsOptions options) => Akka.Actor.Props.Create(() => new PartitionsActor(options)).WithDispatcher(PrimaryActor.Dispatcher);

    // The planner replaces a failed primary, and a failed replica reopens when its primary reconnects.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(Decider.From(Directive.Stop));

    protected override void PreStart()
    {
        _answeredAt = Now;
        if (_options.Rules.IsStandalone)
            return;
        TryFiles(() => _registers.Add(_saved = _files.Load()));
        SendReport();
    }

    protected override void PostStop()
    {
        _files.Close();
        _engine.Close();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Report:
                SendReport();
                break;
            case Reopen:
                ReopenIfDue();
                break;
            case GatewayEvents.PlacementAnswered answered:
                HandleAnswer(answered.Reply);
                break;
            case PartitionCommands.Refresh when _options.Rules.IsStandalone:
                if (_slots.Length == 0 && !_placed.IsRefused)
                    TryFiles(OpenStandalone);
                break;
            case PartitionCommands.Refresh:
                _isWanted = true;
                ExpediteReport();
                break;
            case WorkerContracts.Evacuate evacuate:
                _isEvacuating = evacuate.On;
                ExpediteReport();
                break;
            case PartitionEngine.Damaged damaged:
                if (damaged.Engine == _engine.Current)
                    _damage ??= damaged.Reason;
                break;
            case PartitionEngine.Failed failed:
                if (failed.Engine == _engine.Current)
                    _failure ??= failed.Reason;
                break;
            case PartitionCommands.HandOver order:
                BeginHandOver(order.Done);
                break;
            case PeerLinkEvents.Offered { Use: StreamUse.Forward } offered:
                _options.Router.Tell(offered);
                break;
            case PeerLinkEvents.Offered offered when SlotOf(offered.Origin) is { } slot:
                slot.HandleOffer(offered);
                break;
            case PeerLinkEvents.Offered offered:
                offered.Link.Tell(new PeerLinkCommands.Refuse(FailureCode.Unreachable, WhyNoSlot(offered.Origin)));
                ExpediteReport();
                break;
            case WorkerCommands.Execute { Command: ServerCommand.Backup order } execute:
                var refusal = SlotOf(order.Origin) is { } target ? target.Execute(order) : WhyNoSlot(order.Origin);
                Sender.Tell(new WorkerEvents.Executed(
                    execute.Run, refusal is null ? new CommandOutcome.Done("", "begun") : new CommandOutcome.Refused(FailureCode.BadRequest, refusal)));
                ExpediteReport();
                break;
            case var change when SlotOf(change) is { } slot:
                if (change is PrimaryEvents.Replaced replaced)
                    Remember(Array.IndexOf(_slots, slot), replaced.By);
                slot.Handle(change);
                _registers.Add(Array.IndexOf(_slots, slot), slot.Ownership);
                ExpediteReport();
                break;
            default:
                Unhandled(message);
                break;
        }

        if ((_damage ?? _failure) is null || !TryCloseSlots())
            return;
        TryFiles(CloseEngine);
        ExpediteReport();
    }

    /// <summary>Replaces a damaged engine. One that has failed is refused until it opens again, and then recovers as after a crash.</summary>
    private void CloseEngine()
    {
        var (damage, failure) = (_damage, _failure);
        (_slots, _damage, _failure) = ([], null, null);
        _engine.Close();
        if (damage is null)
            throw new IOException(failure);
        _engine.SetAside(Table, damage);
        Apply(Table, _placed.Problem);
    }

    /// <summary>Stops all primaries and replicas. Returns false until they have stopped.</summary>
    private bool TryCloseSlots()
    {
        foreach (var slot in _slots)
            slot.Close();
        return !_slots.Any(slot => slot.IsHeld);
    }

    private PartitionSlot? SlotOf(object? subject) => subject switch
    {
        string origin => FleetPartitions.NumberOf(origin) is { } number ? _slots.ElementAtOrDefault(number) : null,
        PartitionSlot.Stopped stopped => _slots[stopped.Partition],
        IOriginMessage message => SlotOf(message.Origin),
        _ => null,
    };

    private string WhyNoSlot(string? origin) => _placed.IsRefused ? _placed.Problem! : $"{_options.Stores.Node} knows no partition {origin} yet";

    private void OpenStandalone()
    {
        if (!TryLockDirectory())
            return;
        _saved = _files.Load();
        if (_saved is { Addresses.Count: > 0 })
            throw new InvalidDataException(
                $"{_files.Directory} is a part of a fleet's store, so a standalone server cannot serve it. "
                    + "Set clustersSwitch = on, or move the directory away");
        if (_files.IsInEngineFormat && !_engine.Exists && !_placed.IsRefused)
            Log.Error("{Directory} has no directory 'engine', so the fleet store starts empty. To undo that, stop and put it back", _files.Directory);
        var store = _saved?.Store ?? StoreIdentity.New(_options.Count);
        var row = new PartitionRow { Primary = _options.Stores.Node, Holders = [_options.Stores.Node] };
        Apply(new PlacementTable { Store = store, Rows = [.. Enumerable.Repeat(row, store.Partitions)] }, null);
    }

    /// <summary>Tries again to use files that were refused, because the disk may have space now or the files may be back.</summary>
    private void ReopenIfDue()
    {
        if (!_placed.IsRefused)
            return;
        var fingerprint = Fingerprint();
        var isDue = _repair.IsDue(fingerprint);
        _repair = _repair with { Seen = fingerprint };
        if (isDue)
            TryFiles(_options.Rules.IsStandalone ? OpenStandalone : OpenInFleet);
        if (_placed.IsRefused)
            Timers.StartSingleTimer(nameof(Reopen), new Reopen(), RepairWatch.Interval);
    }

    // A table that names other copies ends the refusal of damaged files too.
    private int Fingerprint() => HashCode.Combine(_files.Fingerprint(), _engine.IsOnlyCopy(_offered ?? _saved ?? Table));

    private void OpenInFleet()
    {
        _registers.Add(_saved ??= _files.Load());
        _repair = default;
        if (_offered is { Store: not null } || _saved is null)
            ApplyIfOwn(_offered ?? Table);
        else if (_saved.Addresses.Count > 0)
            Apply(_saved, null);
    }

    /// <summary>A restart can overlap with the previous process, so this one tries again until that has exited.</summary>
    private bool TryLockDirectory()
    {
        var problem = _options.LockDirectory();
        if (problem is not null)
            Timers.StartSingleTimer(nameof(TryLockDirectory), new PartitionCommands.Refresh(), ExpeditedInterval);
        if (_placed.IsRefused || problem == _placed.Problem)
            return problem is null;
        if (problem is not null)
            Log.Info("The fleet store waits, because {Reason}", problem);
        _options.SetReadiness(problem);
        Publish(_placed with { Problem = problem });
        return problem is null;
    }

    /// <summary>Reports sooner, because something has changed or a request is waiting.</summary>
    private void ExpediteReport()
    {
        _isExpedited = true;
        if (!_isAsking && !_options.Rules.IsStandalone)
            ReportWithin(_answeredAt + ExpeditedInterval - Now);
    }

    private void ReportWithin(TimeSpan delay)
    {
        if (Now + delay >= _reportAt)
            return;
        _reportAt = Now + delay;
        if (delay > TimeSpan.Zero)
            Timers.StartSingleTimer(nameof(Report), new Report(), delay);
        else
            SendReport();
    }

    private void SendReport()
    {
        Timers.Cancel(nameof(Report));
        (_reportAt, _isExpedited, _hasAskedToLeave) = (TimeSpan.MaxValue, false, _handOver is not null);
        _isAsking = true;
        if (_options.Address() is not { } address)
        {
            HandleAnswer(Reply.Failed(FailureCode.Unreachable, "this server has no open cluster port yet"));
            return;
        }

        var (statuses, free) = (Statuses(), _slots.Length > 0 ? FreeBytes() : null);
        SetFull(free);
        var (claims, isStalled) = (_registers.ClaimsFor(Table), _options.Stores.Origins.Disk.Stall is not null);
        string[] unreachable = [.. _options.Partitions.Unreachable.Where(peer => Now - peer.Value >= _options.Planner.CutAfter).Select(peer => peer.Key)];
        _options.Stores.Gateway.Tell(new GatewayCommands.AskPlacement(PlacementJson.Write(new PartitionsReport(_options.Stores.Node, address)
        {
            Store = _saved?.Store,
            Wants = _isWanted && _saved is null ? _options.Count : 0,
            IsLeaving = IsLeaving,
            IsStopping = IsLeaving && !_isEvacuating && _options.Holds,
            Grows = _options.Grows,
            Unreachable = unreachable.Length > 0 ? unreachable : null,
            Ranks = _registers.Ranks(_placed.IsRefused ? 0 : _saved?.Rows.Length ?? 0),
            Claims = claims.Length > 0 ? claims : null,
            Named = claims.Length > 0 || _refused is not null ? _registers.Workers : null,
            IsFull = _isFull || isStalled,
            IsStalled = isStalled,
            FreeBytes = free,
            Table = _tableHash,
            Primaries =
            [
                .. _slots.Select((slot, number) => slot.ReportPrimary(statuses.GetValueOrDefault(number), Table.Rows[number].Primary is null))
                    .OfType<PrimaryReport>(),
            ],
            Replicas = [.. _slots.Select(slot => slot.ReportReplica()).OfType<ReplicaReport>()],
        })));
    }

    // The planner may move the primaries away before they notice.
    private void SetFull(long? free)
    {
        var wasFull = _isFull;
        _isFull = free < _options.Stores.ReserveBytes;
        if (_isFull && !wasFull)
            Log.Error(
                "The disk of {Directory} is full: {Free} bytes are free and {Needed} are needed (store.reserve); its partitions move to workers with space",
                _files.Directory, free, _options.Stores.ReserveBytes);
    }

    private void HandleAnswer(Reply reply)
    {
        _isAsking = false;
        var problem = reply.IsDone ? TryFollow(reply.Find(PlacementJson.TableParameter)) : ProblemOf(reply);
        if (problem is null)
            _answeredAt = Now;
        else
            ContinueWithoutLeader(problem);
        UpdateReadiness(isAnswered: problem is null);
        if (_handOver?.Continue(problem is null && _hasAskedToLeave ? Table : null, problem, _slots, Now) == true)
            _isExpedited = true;

        var planner = _options.Planner;
        var isIdle = (problem is null || reply.Code == FailureCode.UnknownAction) && Table.Store is null && !_options.Partitions.IsUsed && !_isWanted;
        ReportWithin(
            _isExpedited || (_isWanted && Table.Store is null)
                ? ExpeditedInterval
                : isIdle ? planner.IdleReportInterval : planner.ReportInterval / (problem is null ? 1 : 2));
    }

    private static string ProblemOf(Reply reply) => reply.Code == FailureCode.UnknownAction
        ? "the leader's version has no fleet store; upgrade the managers to 0.7"
        : $"the leader has not sent the placement of the partitions: {reply.Msg}";

    /// <summary>Follows the leader's table, or the previous one if it is unchanged. Returns why it cannot be read, or null.</summary>
    private string? TryFollow(string? json)
    {
        try
        {
            var table = _offered = json is null ? _offered ?? Table : PlacementJson.ReadTable(json);
            _tableHash = json is null ? _tableHash : PlacementJson.HashOf(json);

            // The leader is about to register the store that this worker reported.
            if (table.Store is null && _saved is not null)
                _tableHash = null;
            else if (!_placed.IsRefused || _refused is not null || _files.HasLostTable)
                TryFiles(() => ApplyIfOwn(table));
            return null;
        }
        catch (JsonException error)
        {
            return $"this version cannot read the leader's placement table: {error.Message}";
        }
    }

    /// <summary>A restarted primary needs only its replicas, so it serves again from the stored table if no leader turns up.</summary>
    private void ContinueWithoutLeader(string problem)
    {
        if (_placed.IsRefused)
            return;
        if (_slots.Any(slot => slot.IsHeld))
            _options.Stores.Gateway.Tell(new GatewayCommands.RedialManagers());
        if (_slots.Length == 0 && _saved is { Addresses.Count: > 0 } saved && Now - _answeredAt > _options.Planner.LiveFor)
            TryFiles(() => Apply(saved, problem));
        else
            Publish(_placed with { Problem = problem });
    }

    /// <summary>Applies a table if the files here belong to its store. They are set aside only if the table shows that no partition needs them.</summary>
    private void ApplyIfOwn(PlacementTable table)
    {
        var isForeign = table.Store is not null && _saved is { Store: var own } && own != table.Store;
        var isUnknown = _saved is null && _files.HasLostTable && !NamesStoreHere(table);
        _refused = isForeign || isUnknown ? table : null;
        if (isForeign && table.Replaces != _saved!.Store!.Id)
            throw new InvalidDataException(
                $"{_files.Directory} belongs to another fleet store than this fleet's. Its files are untouched. Move the directory away, and restart");
        if (isUnknown && (table.Store is null || table.Rows.Any(row => row.Register is null)))
            return;
        if (_refused is null
            || TrySetAside(
                isForeign ? "it is part of a store that was created while the managers had lost this fleet's store" : "its placement.json is damaged"))
            Apply(table, null);
    }

    /// <summary>Whether a table's registers name one of the stores here, which proves that they belong to its store.</summary>
    private bool NamesStoreHere(PlacementTable table) =>
        _engine.StoreIds(table).Overlaps(table.Rows.SelectMany(row => row.Register?.Members ?? []).Select(member => member.Store));

    /// <summary>Moves the directory away. Returns false while its partitions are closing.</summary>
    private bool TrySetAside(string reason)
    {
        if (!TryCloseSlots())
            return false;
        _engine.Close();
        _files.Settle();
        NodeMetrics.Of(Context.System).CountRepair(_saved is null ? StoreRepair.Damaged : StoreRepair.Diverged);
        Log.Error("{Directory} was moved to {Aside}, because {Reason}", _files.Directory, DirectoryMove.SetAside(_files.Directory), reason);
        (_slots, _saved, _refused) = ([], _files.Load(), null);
        _registers.Clear();
        return true;
    }

    private void Apply(PlacementTable table, string? problem)
    {
        var isFirst = table.Store is not null && _slots.Length == 0;
        if (isFirst)
            EntryStore.CheckLibrary();
        if (table.Store is not null && (!ReferenceEquals(table, Table) || _files.HasFailed))
            Save(table);

        // The engine must not exist beside a table that version 0.7 accepts.
        if (isFirst && !_files.IsInEngineFormat)
            _files.Save(_registers.Into(_saved!));
        if (isFirst)
            WatchDisk();

        // Calls are forwarded while the engine opens, unless it has failed before.
        var engine = isFirst && _placed.IsRefused ? _engine.Start(table) : null;
        _options.Partitions.Table = table;
        if (_placed.IsRefused)
        {
            Log.Info("This server can use the fleet store again");
            _options.SetReadiness(null);
        }

        Publish(new PartitionEvents.Placed(table, problem, IsRefused: false));
        if (isFirst)
        {
            engine ??= _engine.Start(table);
            _slots = [.. Enumerable.Range(0, table.Rows.Length).Select(number => new PartitionSlot(number, _options, engine, Context, Log))];
            foreach (var slot in _slots)
                slot.Open();
        }

        ImmutableArray<BackupPeer> peers =
        [
            .. from worker in table.Addresses.OrderBy(worker => worker.Key, StringComparer.Ordinal)
               let peer = HostAndPort.TryParse(worker.Value, out var address) ? new BackupPeer(worker.Key, address) : null
               where peer is not null
               select peer,
        ];
        var (statuses, redundancy) = (Statuses(), _options.RedundancyOf(table.Rows.Any(row => row.IsRecovering) ? _saved : table));
        for (var number = 0; number < _slots.Length; number++)
            _slots[number].Follow(table.Rows[number], peers, redundancy, statuses.GetValueOrDefault(number));
    }

    private void WatchDisk()
    {
        if (_isWatching)
            return;
        _isWatching = true;
        _options.WatchDisk();
        Context.ActorOf(DiskHealthActor.Props(_options), "disk-health");
    }

    /// <summary>The first save names the store, and must precede its partitions. Later ones only help after a restart.</summary>
    private void Save(PlacementTable table)
    {
        _registers.Add(table);

        // A table with planned moves is about to change again, and the sync would lengthen their pause.
        if (_saved is not null && table.Rows.Any(row => row.IsRecovering || (row.Successor is not null && row.IsPlanned)))
            return;
        if (_saved is null)
            _files.Save(_registers.Into(table));
        else
            _files.BeginSave(_registers.Into(table), LogUnsaved);
        _saved = table;
    }

    /// <summary>A lost register would otherwise be restored to name a primary that has deleted its store.</summary>
    private void Remember(int partition, Ownership successor)
    {
        _registers.Add(partition, successor);
        _files.BeginSave(_registers.Into(_saved!), LogUnsaved);
        _files.Settle();
    }

    private void LogUnsaved(string reason) =>
        _throttle.Log(Log, LogLevel.WarningLevel, "placement", "Cannot save the placement table for the next start: {Reason}", reason);

    private void TryFiles(Action action)
    {
        try
        {
            action();
        }
        catch (Exception failure)
            when (failure is IOException or InvalidDataException or UnauthorizedAccessException or StartupException or EntriesLibraryException)
        {
            var problem = $"{_options.Stores.Node} cannot use the fleet store: {failure.Message}";
            const string Template = "This server cannot use the fleet store: {Reason}";

            // Each attempt on a full disk fails at another file.
            if (failure is IOException && _placed.IsRefused)
                _throttle.Log(Log, LogLevel.ErrorLevel, "fleet store files", Template, failure.Message);
            else if (problem != _placed.Problem)
                Log.Error(Template, failure.Message);
            Publish(new PartitionEvents.Placed(Table, problem, IsRefused: true));
            _options.SetReadiness(_options.Partitions.IsUsed ? _placed.Problem : null);
            if (Timers.IsTimerActive(nameof(Reopen)))
                return;
            _repair = failure is InvalidDataException && Fingerprint() is var fingerprint ? new RepairWatch(fingerprint, fingerprint) : default;
            Timers.StartSingleTimer(nameof(Reopen), new Reopen(), RepairWatch.Interval);
        }
    }

    private void Publish(PartitionEvents.Placed placed)
    {
        if (!ReferenceEquals(placed.Table, Table) || placed.Problem != _placed.Problem)
            _options.Router.Tell(placed);
        _placed = placed;
    }

    /// <summary>
    /// A new worker is not ready while replicas are being rebuilt, so that a rolling replacement does not outrun them. It is
    /// never unready for that reason later, because then all workers would be.
    /// </summary>
    private void UpdateReadiness(bool isAnswered)
    {
        if (_isReady || _placed.IsRefused)
            return;
        _isReady = !_options.Partitions.IsUsed || (isAnswered ? !Table.IsRepairing : Now - _answeredAt > _options.Rules.ReplaceAfter);
        _options.SetReadiness(_isReady ? null : _placed.Problem ?? "the fleet store is rebuilding replicas");
    }

    private void BeginHandOver(Action done)
    {
        if (_options.Rules.IsStandalone || _slots.Length == 0)
        {
            done();
            return;
        }

        _handOver = new PartitionHandOver(_options, done, Now, Log);
        ExpediteReport();
    }

    private Dictionary<int, OriginView> Statuses() => _options.Partitions.Statuses.Current.ToDictionary(view => FleetPartitions.NumberOf(view.Origin)!.Value);

    private long? FreeBytes()
    {
        try
        {
            return _options.Stores.FreeBytes(_options.Stores.Directory);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // The primaries and replicas check the same disk, and report its failure.
            return null;
        }
    }
}
