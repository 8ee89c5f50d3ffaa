using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Logs;
using ClusterActors.Gateway;
using ClusterActors.Manager.Commands;
using ClusterActors.Manager.Leadership;
using ClusterActors.Protocol.Messages;
using static ClusterActors.Manager.Registry.ManagerEvents;
using static ClusterActors.Manager.Registry.ManagerQueries;

namespace ClusterActors.Manager.Registry;

/// <summary>
/// Maintains the registry of servers, allocates workers to clients, and forwards operators' commands to workers. Pure functions
/// make the decisions; this actor applies and logs them.
/// </summary>
/// <remarks>
/// It has a single behaviour, a <see cref="ViewRelayActor"/> for each view that needs the leader, and a <see cref="RosterWriterActor"/> while
/// it saves its roster. A decision that throws leaves the state unchanged, so the supervisor can resume the actor and lose only that message.
/// A restart empties the registry and forgets all leases. Allocation is then refused until the servers report again, within one report interval.
/// </remarks>
internal sealed class ManagerActor : PartActor
{
    private sealed class Tick : INotInfluenceReceiveTimeout, INoSerializationVerificationNeeded
    {
        public static readonly Tick Instance = new();

        private Tick()
        {
        }
    }

    private sealed class CommandDue : INotInfluenceReceiveTimeout, INoSerializationVerificationNeeded
    {
        public static readonly CommandDue Instance = new();

        private CommandDue()
        {
        }
    }

    private const string TickKey = "tick";
    private const string CommandKey = "command";
    private const string RosterWriter = "roster";
    private static readonly TimeSpan MinWait = TimeSpan.FromMilliseconds(1);

    private readonly LogThrottle _throttle = LogThrottle.Of(Context.System);
    private readonly ManagerStatistics _figures = ManagerStatistics.Of(Context.System);
    private readonly TimeProvider _time;
    private readonly Random _random;
    private readonly long _startedAt;
    private readonly LeadershipGate _gate;
    private readonly CommandRouter _router;
    private readonly IActorRef _gateway;
    private ManagerState _state;
    private Roster _roster;
    private ImmutableArray<NamedServer> _savedRoster;
    private SlowRebalance _rebalance = new(TimeSpan.Zero);

    public ManagerActor(ManagerSettings settings, TimeProvider time, Random random, LeadershipGate gate, IActorRef authority, IActorRef gateway)
    {
        _gate = gate;
        _gateway = gateway;
        _router = new CommandRouter(authority);
        _time = time;
        _random = random;
        _startedAt = time.GetTimestamp();
        _state = new ManagerState { Settings = settings };
        _roster = new Roster(settings.Remembered);
        _savedRoster = settings.Remembered;
        _figures.Publish(_state);
    }

    /// <inheritdoc/>
    private TimeSpan Now => _time.GetElapsedTime(_startedAt);

    /// <summary>Creates the props of a manager.</summary>
    /// <remarks>
    /// Only events use the time of day, so clock changes affect no decision. Share <paramref name="random"/> only if it is
    /// thread-safe.
    /// </remarks>
    public static Props Props(ManagerSettings settings, TimeProvider time, Random random, LeadershipGate gate, IActorRef authority, IActorRef gateway) =>
        Akka.Actor.Props.Create(() => new ManagerActor(settings, time, random, gate, authority, gateway));

    /// <inheritdoc/>
    protected override void PreStart() =>
        Timers.StartPeriodicTimer(TickKey, Tick.Instance, _state.Settings.ReportInterval);

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ServerReported reported:
                Sender.Tell(TakeReport(reported, Sender));
                break;
            case ReportsGathered gathered:
                TakeReports(gathered.Reports);
                break;
            case Allocate request:
                Answer(request);
                break;
            case Command order:
                HandleOrder(order);
                break;
            case CommandAnswered answered:
                Advance(CommandCompletion.HandleAnswer(_state, answered, Now));
                break;
            case ServerLinked linked:
                Apply(SilentServers.Add(_state, linked.Server, Now));
                break;
            case LinkClosed closed:
                Close(closed);
                break;
            case IMemberEvent member:
                Apply(MemberEventRules.Apply(_state, member, Now));
                break;
            case ViewFleet view:
                Answer(view);
                break;
            case ListWorkers list:
                Answer(list);
                break;
            case LeadershipEvents.LeaderChanged changed:
                foreach (var notice in LeaderChangeRules.Of(_state, changed))
                    ManagerLog.Write(Log, notice, _throttle);
                if (_gate.Newest?.State.HasLiveLeader(_gate.Now) == true)
                    Apply(SeenLeader.Observe(_state, _gate));
                break;
            case CommandDue:
                Advance(CommandCompletion.Expire(_state, Now));
                break;
            case Tick:
                Apply(SeenLeader.Observe(Housekeeping.Tick(_state, Now), _gate));
                Advance(CommandCompletion.Expire(_state, Now));
                if (_state.Settings.RebalancesSlowly)
                    Rebalance();
                UpdateRoster();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private static FleetView WithOwnProgram(FleetView view) => view with
    {
        Holder = view.Holder with
        {
            Voters =
            [
                .. view.Holder.Voters.Select(voter => voter.Node == view.Manager
                    ? voter with { Release = RunningProgram.Release, Uptime = RunningProgram.UptimeMs, Dashboard = DashboardAddress.Of(Context.System).Url }
                    : voter),
            ],
        },
    };

    private void TakeReports(ImmutableArray<ReportFrom> reports)
    {
        // Send the receipts together, so that the links' event loop wakes only once.
        var receipts = new List<IReportReceipt>(reports.Length);
        var taken = 0;
        try
        {
            while (taken < reports.Length)
            {
                var (reported, link) = reports[taken++];
                receipts.Add(TakeReport(reported, link));
            }
        }
        finally
        {
            for (var i = 0; i < receipts.Count; i++)
                reports[i].Link.Tell(receipts[i]);

            // If a report throws, lose only that report.
            if (taken < reports.Length)
                Self.Tell(new ReportsGathered(reports[taken..]));
        }
    }

    private IReportReceipt TakeReport(ServerReported reported, IActorRef link)
    {
        if (_gate.Run != _state.Settings.Run)
            _state = _state with { Settings = _state.Settings with { Run = _gate.Run } };
        if (LeaderChangeRules.Of(_state, reported, _gate) is { } stranded)
            ManagerLog.Write(Log, stranded, _throttle);
        ReportLog.Received(Log, reported.Report.Node ?? reported.Server.Ip, reported.Report);
        var (next, receipt) = ReportIntake.Take(_state, reported, Now);
        _router.Remember(reported.Server, link);
        Apply(next);
        return receipt;
    }

    private void HandleOrder(Command order)
    {
        var ticket = _router.NextTicket();
        var step = _gate.Epoch is null
            ? CommandDispatch.Refuse(_state, order, ticket, LeadershipReplies.NotAuthority(_gate), Now)
            : CommandDispatch.Enqueue(_state, order, ticket, Now, Lease.NewToken);
        _router.Await(ticket, Sender);
        Advance(step);
    }

    private void Rebalance()
    {
        (_rebalance, var commands) = _rebalance.Tick(_gate.Epoch is not null, _state.Registry, () => FleetViews.Of(_state, Now, _gate).Servers, Now);
        foreach (var command in commands)
            Advance(CommandDispatch.Enqueue(_state, new Command(command, _state.Settings.Node), _router.NextTicket(), Now, Lease.NewToken));
    }

    private void UpdateRoster()
    {
        _roster = _roster.At(_state, Now);
        if (_state.Settings.RosterFile is not { } file || !Context.Child(RosterWriter).IsNobody())
            return;
        var workers = Roster.Of(_state, LiveWorkers.Addresses(_gate)).AddRange(_roster.Missing);
        if (workers.SequenceEqual(_savedRoster))
            return;
        _savedRoster = workers;
        Context.ActorOf(RosterWriterActor.Props(file, workers), RosterWriter);
    }

    private void Close(LinkClosed closed)
    {
        _router.Forget(closed.Link);
        Apply(Departures.Close(_state, closed, Now));
        Advance(CommandCompletion.Lose(_state, closed, Now));
    }

    /// <summary>Applies a step. A running timer is kept, because it is due before any command that started later.</summary>
    private void Advance(CommandStep step)
    {
        Apply(step.State);
        _router.Deliver(step.Effects);
        if (Timers.IsTimerActive(CommandKey) || CommandCompletion.NextDue(_state) is not { } due)
            return;
        var wait = due - Now;
        Timers.StartSingleTimer(CommandKey, CommandDue.Instance, wait > MinWait ? wait : MinWait);
    }

    private void Answer(ViewFleet request)
    {
        var own = WithOwnProgram(FleetViews.Of(_state, Now, _gate)) with
        {
            Events = _state.Events.Newest(request.Events),
            HasDataView = true,
            Missing = _roster.At(_state, Now).Missing,
        };
        if (Log.IsDebugEnabled)
            Log.Debug("Sending a view of the fleet: {Count} workers, leader {Leader}", own.Servers.Length, own.Authority ?? "none");
        if (PartialRegistry.NeedsLeader(_gate))
            Context.ActorOf(ViewRelayActor.Props(own, request.Events, _gateway, Sender));
        else
            Sender.Tell(own);
    }

    private void Answer(ListWorkers request)
    {
        if (_gate.Epoch is null)
        {
            Sender.Tell(NotAuthority.Instance);
            return;
        }

        var workers = LiveWorkers.Of(_state, request, Now, _gate);
        if (workers.IsCut)
        {
            const string Template = "The fleet has more than {Limit} workers, and each worker learns of only that many. "
                + "Messages to groups or to all workers can miss the others. If you send such messages, run fewer workers";
            _throttle.Log(Log, LogLevel.WarningLevel, "worker list cut", Template, LiveWorkers.MaxWorkers);
        }

        Sender.Tell(workers);
    }

    private void Answer(Allocate request)
    {
        if (_gate.Epoch is not { } epoch)
        {
            _figures.Count(NotAuthority.Instance);
            Sender.Tell(NotAuthority.Instance);
            return;
        }

        var isPinned = !string.IsNullOrEmpty(request.Key) || request.Origin is not null;
        var decision = Allocation.Decide(_state, request, Now, _random, isPinned ? Lease.NewPinnedToken : Lease.NewToken);
        Apply(decision.State);
        _figures.Count(decision.Answer);
        Sender.Tell(decision.Answer is AllocationGranted granted ? granted with { Epoch = epoch } : decision.Answer);
        if (Log.IsDebugEnabled)
            ManagerLog.Write(Log, request, decision);
    }

    private void Apply(ManagerState next)
    {
        _state = next.Notices.IsEmpty ? next : next.Remember(_time.GetUtcNow()).WithoutNotices();
        _figures.Publish(_state);
        foreach (var notice in next.Notices)
        {
            // Healthy nodes hang up on a manager that is shutting down, which looks like their own departure.
            if (notice is not ManagerNotice.StateChanged { HasLeft: true } || CoordinatedShutdown.Get(Context.System).ShutdownReason is null)
                ManagerLog.Write(Log, notice, _throttle);
        }
    }
}

/// <summary>Applies a closed link to the registry.</summary>
internal static class Departures
{
    /// <summary>Marks the server as gone or unreachable, or forgets one that released the link, unless another link now owns its entry.</summary>
    public static ManagerState Close(ManagerState state, LinkClosed message, TimeSpan now)
    {
        state = SilentServers.Remove(state, message.Link);
        if (state.Registry.NodeOf(message.Link) is not { } node)
            return state;
        var next = state with { Registry = state.Registry.Unbind(message.Link) };
        if (next.Registry.Find(node) is not { Presence: Presence.Linked } entry || entry.Server.Link != message.Link)
            return next;
        if (message.IsReleased)
            return next with { Registry = next.Registry.Remove(entry) };
        return next.Put(
            entry with
            {
                Presence = message.Left ? Presence.Left : Presence.Lost,
                DisconnectedSince = now,
                DisconnectReason = message.Reason,
            },
            now);
    }
}

/// <summary>Updates the registry as time passes.</summary>
/// <remarks>This only serves the log and frees memory. Allocation and views evaluate each server when they read it.</remarks>
internal static class Housekeeping
{
    /// <summary>Re-evaluates every server, and drops those that have been gone for longer than the retention time.</summary>
    public static ManagerState Tick(ManagerState state, TimeSpan now)
    {
        var next = state.ExpireLeases(now);
        next = next with { Claims = next.Claims.Forget(now), Lost = next.Lost.Expire(now) };
        foreach (var server in next.Registry.Servers)
        {
            next = IsGone(server, state.Settings, now) && now - server.GoneSince(state.Settings) > state.Settings.KeepGone
                ? next.Drop(server)
                : next.Refresh(server, now);
        }
        return next;
    }

    /// <summary>If the registry is full, drops the server that has been gone the longest, if any.</summary>
    public static ManagerState EvictIfFull(ManagerState state, TimeSpan now)
    {
        if (state.Registry.Count < state.Settings.MaxServers)
            return state;
        var oldest = state.Registry.Servers
            .Where(server => IsGone(server, state.Settings, now))
            .OrderBy(server => server.GoneSince(state.Settings))
            .ThenBy(server => server.Node, StringComparer.Ordinal)
            .FirstOrDefault();
        return oldest is null ? state : state.Drop(oldest);
    }

    private static bool IsGone(ServerEntry server, ManagerSettings settings, TimeSpan now) =>
        server.Judge(settings, now) == Eligibility.Gone;
}

/// <summary>Builds a server's warnings (PROTOCOL.md section 4.3, <c>notes</c>): a short label, a colon and a sentence.</summary>
internal static class ServerNotes
{
    /// <summary>The start of the note for a worker that clients do not seem to reach.</summary>
    public const string Unreached = "unreached: ";

    public static IEnumerable<string> Of(ServerEntry server, ManagerSettings settings, TimeSpan now, LeadershipGate gate)
    {
        if (server is { Presence: Presence.Linked, Server.Kind: PeerKind.CshBBrain } && gate.Epoch is null)
        {
            yield return "no clients: this CshBBrain (Java) server reports only to this manager, which is not the leader. "
                + $"Configure the address of the leader, {gate.Leader?.Node ?? "not known yet"}, as its manager and restart it";
        }

        if (server is { Presence: Presence.Linked, Report.Moving: > 0 and var moving })
            yield return $"moving clients: has {moving} left to move to other workers";
        if (server is { Presence: Presence.Linked, Report.Impaired: { } parts })
            yield return $"impaired: cannot do all its work ({parts}); its health check and its log have the reason";
        if (server.Report.Decommissioned == true)
            yield return $"decommissioned: its data is moved to other workers; 'decommission {server.Node}' shows the progress";
        if (server.Judge(settings, now).ToState() == ServerState.Draining
            && server.Report.Origins.FirstOrDefault(origin => origin is { State: OriginState.Waiting, Why: not null, IsInCustody: false }) is { } waiting)
            yield return $"rejects writes: {waiting.Why}";
        if (DuplicateServers.Describe(server) is { } other)
            yield return $"duplicate: {other}";
        else if (server.ContestLoggedAt is { } at && now - at < ReportIntake.WarningInterval)
            yield return $"duplicate: two servers use the node id {server.Node}, so their client counts are mixed up: give each a unique id (node)";
        if (server.IsSuspect && server.Judge(settings, now) is Eligibility.Suspect or Eligibility.Full)
            yield return $"{Unreached}{EligibilityReason.OfSuspect(server)}";
        else if (server is { Unclaimed: > 0, Report.ClientTotal: 0 } && server.Judge(settings, now) is Eligibility.Eligible or Eligibility.Full)
            yield return $"no client yet: no client that was sent to it has connected: can clients reach {EligibilityReason.Address(server)}?";
    }
}
