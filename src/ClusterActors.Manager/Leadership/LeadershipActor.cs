using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Logs;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership.Database;
using ClusterActors.Manager.Leadership.Files;
using ClusterActors.Manager.Leadership.Registers;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Leadership;

/// <summary>
/// Runs this node's voter, candidate, leader and worker fence. It feeds messages, file results and time to
/// <see cref="LeadershipDecisions"/> and executes the effects. It stashes messages until the cluster port is open.
/// </summary>
internal sealed class LeadershipActor : PartActor, IWithUnboundedStash
{
    private sealed record StatusDue : INoSerializationVerificationNeeded;

    private const string TickKey = "tick";
    private const int StatusesPerLease = 5;

    private static readonly TimeSpan MaxStatusInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MinWait = TimeSpan.FromMilliseconds(1);
    private static readonly Reply NoVoters = Reply.Failed(FailureCode.BadRequest, "this fleet has no voters, because its leader holds a lease in PostgreSQL");

    private readonly LeadershipOptions _options;
    private readonly LeadershipRoutes _routes = new();
    private readonly LeadershipAnnouncements _announcements;
    private readonly LeadershipLog _notices;
    private readonly WorkerCommandTracker _orders;
    private readonly AdmittedCommands _commands;
    private readonly OperatorRequests _requests;
    private readonly Queue<LeadershipInput> _inputs = new();
    private ImmutableDictionary<string, KnownServer> _servers = ImmutableDictionary<string, KnownServer>.Empty;
    private ImmutableDictionary<IActorRef, NameMismatch> _mismatches = ImmutableDictionary<IActorRef, NameMismatch>.Empty;
    private LeadershipState _state = null!;
    private IActorRef _store = ActorRefs.Nobody;
    private IActorRef _registers = ActorRefs.Nobody;
    private IActorRef _voterChanges = ActorRefs.Nobody;
    private IActorRef _leaveRequester = ActorRefs.Nobody;
    private long? _epoch;
    private bool _busy;

    public LeadershipActor(LeadershipOptions options)
    {
        _options = options;
        _announcements = new LeadershipAnnouncements(options, _routes, Log);
        _notices = new LeadershipLog(Log, options.Node);
        _orders = new WorkerCommandTracker();
        _commands = new AdmittedCommands(options.Commands, Log, LogThrottle.Of(Context.System), options.Node);
        _requests = new OperatorRequests(Log, LogThrottle.Of(Context.System), Submit, _announcements.Prepare);
    }

    public IStash Stash { get; set; } = null!;

    private LeadershipSnapshot Snapshot => new(_state, _options.Node, _servers) { Mismatches = _mismatches.IsEmpty ? [] : _mismatches.Values };

    private TimeSpan Now => _options.Gate.Now;

    public static Props Props(LeadershipOptions options) => Akka.Actor.Props.Create(() => new LeadershipActor(options));

    // A failed child resumes with its state. The message is lost, which the protocol allows, and is sent again.
    protected override SupervisorStrategy SupervisorStrategy() => new DutyStrategy(Directive.Resume);

    protected override void PreStart()
    {
        if (_options.Database is not null)
            return;
        _store = Context.StartVital(LeadershipStoreActor.Props(_options.Ballots, _options.Fences), "store");
        _registers = Context.StartVital(RegistersActor.Props(_options).WithDispatcher(Context.Props.Dispatcher), "registers");
        _voterChanges = Context.StartVital(VoterChangeActor.Props(_options.Gate), "voters");
    }

    protected override void OnReceive(object message) => Waiting(message);

    private void Waiting(object message)
    {
        if (message is LeadershipCommands.Open open)
        {
            _announcements.Gateway = Sender;
            Become(Running);
            HandleOpen(open);
            Stash.UnstashAll();
        }
        else if (message is LeadershipCommands.Leave)
        {
            Sender.Tell(new LeadershipEvents.LeaveCompleted());
        }
        else
        {
            Stash.Stash();
        }
    }

    private void Running(object message)
    {
        switch (message)
        {
            case LeadershipInput.DatabaseReplied replied:
                Submit(replied with { Linked = _servers.Values });
                break;
            case LeadershipInput input:
                Submit(input);
                break;
            case LeadershipQueries.Register register when _state.Database is not null:
                Sender.Tell(new LeadershipQueries.RegisterAnswer(NoVoters with { Seq = register.Request.Seq }, Epoch: null));
                break;
            case LeadershipQueries.ChangeVoters or LeadershipQueries.Force or LeadershipQueries.Readmit when _state.Database is not null:
                Sender.Tell(new LeadershipQueries.Answer(NoVoters));
                break;
            case LeadershipEvents.MessageReceived { Message: RegisterReplicaRequest or RegisterReplicaReply } incoming:
                _registers.Tell(incoming.Message);
                break;
            case LeadershipQueries.Register:
                _registers.Forward(message);
                break;
            case LeadershipQueries.ChangeVoters:
                _voterChanges.Forward(message);
                break;
            case RegisterCommands.Post post:
                _routes.Find(post.To)?.Tell(new PeerNotices.Notify(post.Message));
                break;
            case LeadershipEvents.MessageReceived incoming:
                Submit(new LeadershipInput.Received(incoming.Message));
                break;
            case LeadershipEvents.StatusReceived incoming:
                HandleStatus(incoming);
                break;
            case LeadershipEvents.LinkOpened opened:
                _routes.Add(opened.Name, Context.Watch(opened.Link), accepted: false);
                _announcements.Introduce(opened.Link);
                break;
            case LeadershipEvents.SelfLinked linked:
                HandleStatus(new LeadershipEvents.StatusReceived(linked.Link, Accepted: true, OwnStatus.Of(_state, _options, Now)));
                break;
            case LeadershipEvents.Moved moved:
                HandleMoved(moved);
                break;
            case Terminated ended:
                Forget(ended.ActorRef);
                break;
            case LeadershipCommands.Order order:
                Submit(_orders.Add(order, Sender, _routes.NameOf(order.Link), Now));
                break;
            case CommandEvents.Received received:
                if (_commands.Admit(received, Sender, _state) is { } command)
                    Submit(new LeadershipInput.Received(command));
                break;
            case StatusDue:
                ScheduleStatus();
                _announcements.SendStatus();
                _announcements.DropFormerManagers();
                if (ChangeOfLease.Plan(Snapshot, Now) is not null)
                    _voterChanges.Tell(new VoterChangeActor.LeaseDue());
                break;
            case LeadershipCommands.Leave leave:
                Leave(leave.AlsoStopping);
                break;
            case LeadershipQueries.Move or LeadershipQueries.Force or LeadershipQueries.Readmit:
                _requests.Handle(message, Sender, Snapshot, _options.Gate);
                AnswerOperators();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void HandleOpen(LeadershipCommands.Open open)
    {
        LeadershipStep step;
        try
        {
            step = LeadershipLoader.Start(_options, open, Log, Now);
        }
        catch (IOException failure)
        {
            // This actor is vital, so the node ends with it.
            Log.Error("This node cannot start: {Reason}", failure.Message);
            Become(Waiting);
            Context.Stop(Self);
            return;
        }

        _state = step.State;
        Publish();
        foreach (var effect in step.Effects)
            Execute(effect);
        ScheduleStatus();
        _announcements.DialVoters();
        Submit(LeadershipInput.Tick.Instance);
    }

    /// <summary>Processes inputs in order. An input that another one produces on this node is queued after it.</summary>
    private void Submit(LeadershipInput input)
    {
        _inputs.Enqueue(input);
        if (_busy)
            return;
        _busy = true;
        var before = _state;
        try
        {
            while (_inputs.TryDequeue(out var next))
                Decide(next);
        }
        finally
        {
            _busy = false;
        }

        if (before.Leader?.Epoch != _state.Leader?.Epoch)
            _announcements.AnnounceLeader(_state.Leader!);
        if (_state.Database is { } database
            && (!ReferenceEquals(database.View, before.Database!.View) || database.Links.DialsAll != before.Database.Links.DialsAll))
            _announcements.FollowList();
        if (before.Voters.Id != _state.Voters.Id)
            _announcements.AnnounceVoters(before.Voters);
        if (before.Voter?.Pending is not null && _state is { Voters.IsFromChange: true, Voter.Pending: null })
            _announcements.SendStatus();
        if (before.Workers.Count != _state.Workers.Count && _options.Manager.Current is not null)
            _announcements.SendStatus();
        if (_options.Gate.Epoch is var epoch && epoch != _epoch)
        {
            _epoch = epoch;
            _registers.Tell(new RegisterCommands.EpochChanged());
        }

        AnswerOperators();
        ScheduleTick();
    }

    private void Decide(LeadershipInput input)
    {
        var (step, taken) = (LeadershipDecisions.Step(_state, input, Now), _state.LeaderState?.Claimed);
        _state = step.State;
        Publish();
        foreach (var effect in step.Effects)
            Execute(effect);
        if (input is LeadershipInput.FenceFailed)
            _commands.Drop(_state);
        if (input is LeadershipInput.Tick || taken != _state.LeaderState?.Claimed)
        {
            foreach (var order in _orders.TakeRetries(_routes.NameOf))
                _inputs.Enqueue(order);
        }
    }

    private void Execute(LeadershipEffect effect)
    {
        switch (effect)
        {
            case LeadershipEffect.Send { Message: WorkerRequest.Command command }:
                _orders.Send(command);
                break;
            case LeadershipEffect.Send { Message: WorkerReply reply } send when _commands.Refuse(reply, _state):
                _routes.Find(send.To)?.Tell(new PeerNotices.Notify(reply with { Seq = 0 }));
                break;
            case LeadershipEffect.Send send when send.To == _state.Self.Node:
                _inputs.Enqueue(new LeadershipInput.Received(send.Message));
                break;
            case LeadershipEffect.Send send:
                _routes.Find(send.To)?.Tell(new PeerNotices.Notify(send.Message));
                break;
            case LeadershipEffect.WriteBallot write:
                _store.Tell(new StoreCommands.WriteBallot(write.Ticket, write.Ballot));
                break;
            case LeadershipEffect.AskDatabase ask:
                AskDatabaseAsync(_options.Database!, ask.Request, _options.Lease).PipeTo(Self);
                break;

            // A node without a disk starts with the database's epoch instead (D6).
            case LeadershipEffect.WriteFence write when _state.Database is not null:
                _inputs.Enqueue(new LeadershipInput.FenceWritten(write.Ticket));
                break;
            case LeadershipEffect.WriteFence write:
                _store.Tell(new StoreCommands.WriteFence(write.Ticket, write.Fence));
                break;
            case LeadershipEffect.Queue queue:
                _commands.Admit(queue.Command);
                break;
            case LeadershipEffect.RefuseOrder refused:
                _orders.Refuse(refused, _options.Gate);
                break;
            case LeadershipEffect.RefuseRequest refused:
                _requests.Refused(refused);
                break;
            case LeadershipEffect.Log logged:
                _notices.Write(logged.Notice, Snapshot, Now);
                _requests.HandleNotice(logged.Notice, Snapshot, Now);
                if (logged.Notice is LeadershipNotice.Dropped)
                    _commands.Drop(_state);
                break;
        }
    }

    private static async Task<LeadershipInput> AskDatabaseAsync(ILeaseDatabase database, DatabaseRequest request, TimeSpan limit)
    {
        using var timeout = new CancellationTokenSource(limit);

        // The driver calls the application's loggers and password providers, which must not run on the thread of the timers.
        if (InlineTurn.IsOpen)
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            return new LeadershipInput.DatabaseReplied(await database.ExchangeAsync(request, timeout.Token).WaitAsync(timeout.Token).ConfigureAwait(false));
        }
        catch (Exception failure)
        {
            return new LeadershipInput.DatabaseFailed(
                timeout.IsCancellationRequested
                    ? database.LookupProblem ?? FormattableString.Invariant($"it did not reply within {limit.TotalSeconds:0.#} s")
                    : failure.Message.TrimEnd('.'));
        }
    }

    private void ScheduleTick()
    {
        if (LeadershipDecisions.Earliest(LeadershipDecisions.DueAt(_state), _requests.DueAt) is not { } at)
            return;
        var wait = at - Now;
        Timers.StartSingleTimer(TickKey, LeadershipInput.Tick.Instance, wait > MinWait ? wait : MinWait);
    }

    private void ScheduleStatus()
    {
        var interval = (_state.Database?.Leases.Shortest ?? _state.Settings.Lease) / StatusesPerLease;
        Timers.StartSingleTimer(nameof(StatusDue), new StatusDue(), interval < MaxStatusInterval ? interval : MaxStatusInterval);
    }

    private void Publish() => _options.Gate.Publish(Snapshot);

    private void HandleStatus(LeadershipEvents.StatusReceived incoming)
    {
        var status = incoming.Status;

        // A server that changes its name must not be counted twice.
        if (_routes.NameOf(incoming.Link) is { } before && before != status.Address)
        {
            Forget(incoming.Link);
            if (!incoming.Accepted)
            {
                _notices.WriteNameMismatch(before, status.Address, Now);
                _mismatches = _mismatches.SetItem(incoming.Link, new NameMismatch(before, status.Address));
            }
        }

        var isNew = _routes.Add(status.Address, incoming.Link, incoming.Accepted);
        if (isNew)
            Context.Watch(incoming.Link);
        if (status.Address != _state.Self.Node)
            _servers = _servers.SetItem(status.Address, new KnownServer(status, Now, IsLinked: true));
        Publish();
        if (isNew && incoming.Accepted)
        {
            _announcements.Introduce(incoming.Link);
            _announcements.AnnounceLeader(incoming.Link, status.Address);
            if (ServerRole.IsWorker(status.Role))
                Submit(new LeadershipInput.WorkerConnected(status.Address));
        }

        // A server that neither votes nor takes commands would otherwise never learn of a change.
        if (_state.Database is null && status.Set.Version < _state.Voters.Id.Version)
            Submit(new LeadershipInput.Received(new VoterSetMessage.Ask(new ManagerRun(status.Address, status.Run), status.Set)));
        if (!incoming.Accepted && _state.Voters.IsFromChange && _state.Voters.Voters.Contains(status.Address) && ServerRole.IsManager(status.Role))
            _announcements.Dial(status.Address);
        if (status.Voter is { Leader: { } leader, Epoch: > 0 and var epoch } voter && voter.Lease > TimeSpan.Zero)
            Submit(new LeadershipInput.LeaderReported(leader, epoch));
        AnswerOperators();
    }

    private void HandleMoved(LeadershipEvents.Moved moved)
    {
        if (_state.Leader is { IsIndirect: false } known && moved.Epoch < known.Epoch)
            return;
        if (moved.Leader == _state.Self.Node)
        {
            // It may become the only manager that votes, and must then start elections like a configured one.
            if (_state.Database is null)
                _state = _state with { Rank = _state.Rank ?? _state.Voters.Voters.Length };
            _announcements.BecomeManager();
        }
        else
        {
            _announcements.DialAnnounced(moved.Leader);
        }

        Submit(new LeadershipInput.LeaderReported(moved.Leader, moved.Epoch));
    }

    private void Forget(IActorRef link)
    {
        if (_mismatches.ContainsKey(link))
        {
            _mismatches = _mismatches.Remove(link);
            Publish();
        }

        if (_routes.Remove(link) is not { } name)
            return;
        if (!_routes.HasAccepted(name) && _state.Workers.Contains(name))
            Submit(new LeadershipInput.WorkerLeft(name));
        if (_routes.Find(name) is not null || !_servers.TryGetValue(name, out var server))
            return;
        _servers = _state.Voters.Voters.Contains(name) ? _servers.SetItem(name, server with { IsLinked = false }) : _servers.Remove(name);
        Publish();
    }

    private void AnswerOperators()
    {
        _requests.AnswerSettled(Snapshot, Now);
        if (!_leaveRequester.IsNobody() && _state is { Release: null, Database: null or { HasLeft: true } or { Failure: not null } })
        {
            _leaveRequester.Tell(new LeadershipEvents.LeaveCompleted());
            _leaveRequester = ActorRefs.Nobody;
        }
    }

    private void Leave(IReadOnlyList<string> alsoStopping)
    {
        _leaveRequester = Sender;
        var stopping = Snapshot.Servers.Where(server => alsoStopping.Contains(server.Value.Status.Node)).Select(server => server.Key);
        if (_state.MayAct(Now) && Successor.Of(Snapshot with { Servers = Snapshot.Servers.RemoveRange(stopping) }, Now) is { } successor)
            Submit(new LeadershipInput.HandOver(successor));
        Submit(LeadershipInput.Leave.Instance);
    }
}

/// <summary>The settings and dependencies of the <see cref="LeadershipActor"/>.</summary>
internal sealed record LeadershipOptions
{
    public required string Node { get; init; }

    /// <summary>The configured lease.</summary>
    public required TimeSpan Lease { get; init; }

    /// <summary>Whether this node is a worker, and so has a fence.</summary>
    public required bool IsWorker { get; init; }

    /// <summary>This node's manager, which can be started on demand.</summary>
    public required ManagerOnDemand Manager { get; init; }

    /// <summary>Executes the commands that pass the fence; null if this node is not a worker.</summary>
    public IActorRef? Commands { get; init; }

    /// <summary>Receives the newest state.</summary>
    public required LeadershipGate Gate { get; init; }

    /// <summary>Holds the lease in a fleet without voters. The files are then not used.</summary>
    public ILeaseDatabase? Database { get; init; }

    /// <summary>The address of this node's dashboard, for its status.</summary>
    public DashboardAddress? Dashboard { get; init; }

    public required BallotFile Ballots { get; init; }

    public required FenceFile Fences { get; init; }

    public required RegisterFile Registers { get; init; }

    /// <summary>Generates run ids and delays. Must be thread-safe.</summary>
    public required Random Random { get; init; }
}
