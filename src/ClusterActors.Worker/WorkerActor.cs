using System.Collections.Immutable;
using System.Globalization;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors;
using ClusterActors.Core;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Commands;
using ClusterActors.Worker.Threads;

namespace ClusterActors.Worker;

/// <summary>Owns a worker's client ports and worker threads, changes them at run time, and reports their status.</summary>
internal sealed class WorkerActor : PartActor
{
    private sealed record PortTerminated(IActorRef Acceptor) : INoSerializationVerificationNeeded;

    private sealed record ThreadTerminated(IActorRef Thread) : INoSerializationVerificationNeeded;

    private sealed record FinishTimedOut(long Run) : INoSerializationVerificationNeeded;

    /// <summary>A port command that waits for the port actor's reply.</summary>
    private sealed record PendingPortCommand(WorkerCommands.Execute Execute, IActorRef ReplyTo, string Before);

    private const int MaxLeases = 10_000;

    // How long the reply to a removal waits for the threads to exit. They get no new work in the meantime.
    private static readonly TimeSpan FinishTimeout = TimeSpan.FromSeconds(1);

    private readonly WorkerOptions _options;
    private readonly Startup _startup;
    private readonly WorkerThreadPool _threads;
    private readonly Readiness _readiness = Readiness.Of(Context.System);
    private readonly Queue<string> _leases = new();
    private readonly List<IActorRef> _waitForPorts = [];
    private readonly List<IActorRef> _waitForThreads = [];
    private readonly HashSet<IActorRef> _starting = [];
    private readonly HashSet<IActorRef> _waitForStart = [];
    private readonly Dictionary<IActorRef, PendingPortCommand> _portCommands = [];
    private ImmutableList<Removal> _removals = [];
    private PortTable _ports = PortTable.Empty;
    private int _nextThread;
    private int _nextPort;
    private bool _waitsForStore;
    private bool _hasStore;
    private LocalWrites _writes;
    private string? _diskStall;
    private bool _draining;
    private bool _leaving;

    public WorkerActor(WorkerOptions options, WorkerThreads threads, Startup startup)
    {
        _options = options;
        _startup = startup;
        _threads = new WorkerThreadPool(threads, options.ThreadsWithdrawn);
    }

    public static Props Props(WorkerOptions options, WorkerThreads threads, Startup startup) =>
        Akka.Actor.Props.Create(() => new WorkerActor(options, threads, startup));

    protected override SupervisorStrategy SupervisorStrategy() => new DutyStrategy(Directive.Stop);

    protected override void PreStart()
    {
        for (var number = 0; number < _options.Threads; number++)
            StartThread();
        _waitsForStore = _options.Backup is not null;
        if (_waitsForStore)
            _options.Backup.Tell(new SubscribeToStore());
        else
            StartPorts();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case LocalStoreStatus standing:
                HandlePrimaryStatus(standing);
                break;
            case DiskStatus disk:
                _diskStall = disk.Stall;
                UpdateReadiness();
                break;
            case WorkerQueries.Describe when (_waitsForStore && _waitForStart.Add(Sender)) || _starting.Count > 0:
                // A status without ports would look like a worker that serves no clients, so the reply waits. If the store
                // is slow
                // to open, a repeated query gets a reply immediately, and another one when the ports are open.
                _waitForStart.Add(Sender);
                break;
            case WorkerQueries.Describe:
                Sender.Tell(Describe());
                break;
            case WorkerEvents.LeaseClaimed claimed:
                Remember(claimed.Lease);
                break;
            case WorkerCommands.Execute execute:
                Execute(execute);
                break;
            case FinishTimedOut waited:
                Finish(_removals.FindAll(removal => removal.Run == waited.Run));
                break;
            case PortEvents.Opened opened:
                Opened(Sender, opened.Port);
                break;
            case PortEvents.Failed failed:
                Failed(Sender, failed);
                break;
            case PortEvents.Closed:
                _ports = _ports.Closed(Sender);
                AnswerPortCommand(Sender, order => DonePort(order.Before));
                break;
            case PortTerminated gone:
                if (!_leaving && _ports.IsOpen(gone.Acceptor))
                    Context.System.MarkVital(gone.Acceptor);
                _ports = _ports.Without(gone.Acceptor);
                Started(gone.Acceptor);
                AnswerPortCommand(gone.Acceptor, _ => new CommandOutcome.Refused(FailureCode.Internal, "the port's accept loop has failed"));
                Answer(_waitForPorts, _ports.IsEmpty, WorkerEvents.PortsClosed.Instance);
                break;
            case ThreadTerminated gone:
                // Its clients would wait for their replies forever.
                if (_threads.IsServing(gone.Thread))
                    Context.System.MarkVital(gone.Thread);
                Gone(gone.Thread);
                Answer(_waitForThreads, _threads.IsEmpty, WorkerEvents.ThreadsEnded.Instance);
                break;
            case WorkerCommands.ClosePorts:
                _leaving = true;
                foreach (var acceptor in _ports.Acceptors)
                    Context.Stop(acceptor);
                _waitForPorts.Add(Sender);
                Answer(_waitForPorts, _ports.IsEmpty, WorkerEvents.PortsClosed.Instance);
                break;
            case WorkerCommands.EndThreads end:
                _leaving = true;
                _threads.End(end.Patience);
                _waitForThreads.Add(Sender);
                Answer(_waitForThreads, _threads.IsEmpty, WorkerEvents.ThreadsEnded.Instance);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private static void Answer(List<IActorRef> waiting, bool done, object answer)
    {
        if (!done)
            return;
        foreach (var asker in waiting)
            asker.Tell(answer);
        waiting.Clear();
    }

    private static string Format(int number) => number.ToString(CultureInfo.InvariantCulture);

    private void Execute(WorkerCommands.Execute execute)
    {
        var outcome = _leaving
            ? new CommandOutcome.Refused(FailureCode.Internal, "this server is leaving and accepts no more changes")
            : execute.Command switch
            {
                ServerCommand.AddThreads(var count) => AddThreads(count),
                ServerCommand.RemoveThreads(var count) => RemoveThreads(execute, count),
                ServerCommand.OpenPort(var port) => OpenPort(execute, port),
                ServerCommand.ClosePort(var port, var drain) => ClosePort(execute, port, drain),
                ServerCommand.Drain(var on) => Drain(on),
                ServerCommand.SetLogLevel(var part, var level) => SetLogLevel(part, level),
                _ => new CommandOutcome.Refused(FailureCode.UnknownAction, $"the worker does not support {execute.Command.GetType().Name}"),
            };
        if (outcome is not null)
            Sender.Tell(new WorkerEvents.Executed(execute.Run, outcome));
    }

    private CommandOutcome AddThreads(int count)
    {
        var before = _threads.Count;
        if (ResizeRule.Threads(_options.Limits).ValidateChange(before, count) is { } refused)
            return refused;
        for (var i = 0; i < count; i++)
            StartThread();
        return DoneThreads(before);
    }

    /// <returns><see langword="null"/> if the reply follows when the threads have exited or the wait times out.</returns>
    private CommandOutcome.Refused? RemoveThreads(WorkerCommands.Execute execute, int count)
    {
        var before = _threads.Count;
        if (ResizeRule.Threads(_options.Limits).ValidateChange(before, -(long)count) is { } refused)
            return refused;
        var retiring = _threads.Retire(count);
        _removals = _removals.Add(new Removal(execute.Run, Sender, DoneThreads(before), retiring));
        Timers.StartSingleTimer((nameof(FinishTimedOut), execute.Run), new FinishTimedOut(execute.Run), FinishTimeout);
        return null;
    }

    private CommandOutcome.Done DoneThreads(int before) =>
        new(Format(before), Format(_threads.Count)) { Change = new WorkerChanges(Threads: _threads.Count) };

    /// <returns><see langword="null"/> if the reply follows when the port has opened or failed.</returns>
    private CommandOutcome.Refused? OpenPort(WorkerCommands.Execute execute, int port)
    {
        if (_options.RefusesNewPorts)
            return new(FailureCode.OutOfRange, "this server is an application's instance, whose clients connect to its web server; configure the port there");
        if (_ports.ValidateOpen(port, _startup.ClusterPort, _options.Limits.MaxPorts) is { } refused)
            return refused;
        var before = _ports.Text;
        _portCommands[StartPort(port)] = new PendingPortCommand(execute, Sender, before);
        return null;
    }

    /// <returns><see langword="null"/> if the reply follows when the port has closed.</returns>
    private CommandOutcome.Refused? ClosePort(WorkerCommands.Execute execute, int port, int? drainSeconds)
    {
        if (_ports.ValidateClose(port, drainSeconds, _draining) is { } refused)
            return refused;
        var acceptor = _ports.AcceptorOf(port)!;
        _portCommands[acceptor] = new PendingPortCommand(execute, Sender, _ports.Text);
        _ports = _ports.Closing(acceptor);
        acceptor.Tell(new PortCommands.Close(drainSeconds is { } seconds ? TimeSpan.FromSeconds(seconds) : null));
        return null;
    }

    private CommandOutcome.Done DonePort(string before) =>
        new(before, _ports.Text) { Change = new WorkerChanges(Ports: _ports.Requested) };

    private CommandOutcome.Done Drain(bool on)
    {
        var before = _draining;
        _draining = on;
        DrainSignal.Of(Context.System).Set(on);
        UpdateReadiness();
        return new CommandOutcome.Done(before ? "1" : "0", on ? "1" : "0") { Values = [new Parameter("clients", Format(_options.ClientCount()))] };
    }

    private static CommandOutcome SetLogLevel(string part, PartLogLevel level)
    {
        var levels = LogLevels.Of(Context.System);
        return levels.TrySet(part, level, out var before)
            ? new CommandOutcome.Done(before.ToWord(), levels.All[part].ToWord())
            : new CommandOutcome.Refused(
                FailureCode.OutOfRange, $"this server has no log part {Wording.Name(part)}; use one of {string.Join(", ", levels.All.Keys)}");
    }

    private void UpdateReadiness() => _readiness.SetWorker(
        new WorkerFacts(_draining, AwaitsWrites: _writes == LocalWrites.NotYet, RejectsWrites: _writes == LocalWrites.Rejected, _diskStall, _hasStore));

    private void StartThread()
    {
        var thread = new WorkerThread(_nextThread++);
        var actor = Context.ActorOf(WorkerThreadActor.Props(thread), $"thread-{thread.Number}");
        Context.WatchWith(actor, new ThreadTerminated(actor));
        _threads.Add(thread, actor);
    }

    private void HandlePrimaryStatus(LocalStoreStatus standing)
    {
        _writes = _writes.After(standing);
        _hasStore = standing.Serves || (_hasStore && !standing.IsSettled);
        UpdateReadiness();
        if (!_waitsForStore)
            return;

        // Also open the ports if the local store has moved: clients can reach stores taken over in a failover, or get redirected.
        _waitsForStore = !standing.Serves && !standing.IsSettled;
        _startup.WaitsFor = _waitsForStore ? standing.Refusal ?? "the replicas have not replied yet" : null;
        if (_waitsForStore)
            return;
        if (!_leaving)
            StartPorts();
    }

    private void StartPorts()
    {
        foreach (var port in _options.Ports)
            _starting.Add(StartPort(port));
        Started();
    }

    private IActorRef StartPort(int port)
    {
        var acceptor = Context.ActorOf(_options.PortProps(Self, port), $"port-{_nextPort++}");
        Context.WatchWith(acceptor, new PortTerminated(acceptor));
        _ports = _ports.Opening(acceptor, port);
        return acceptor;
    }

    private void Opened(IActorRef acceptor, int port)
    {
        _ports = _ports.Opened(acceptor, port);
        if (_portCommands.ContainsKey(acceptor))
        {
            AnswerPortCommand(acceptor, order => DonePort(order.Before));
            return;
        }

        _startup.BusinessPortOpened(_ports.IndexOf(acceptor), port);
        Started(acceptor);
    }

    private void Started(IActorRef acceptor)
    {
        if (_starting.Remove(acceptor))
            Started();
    }

    private void Started()
    {
        if (_starting.Count > 0)
            return;
        foreach (var asker in _waitForStart)
            asker.Tell(Describe());
        _waitForStart.Clear();
    }

    private void Failed(IActorRef acceptor, PortEvents.Failed failed)
    {
        _ports = _ports.Without(acceptor);
        if (_portCommands.ContainsKey(acceptor))
        {
            AnswerPortCommand(acceptor, _ => new CommandOutcome.Refused(failed.Code, failed.Reason));
            return;
        }

        Log.Error("A client port could not be opened: {Reason}", failed.Reason);
        _startup.Failed(failed.Reason);
        Started(acceptor);
    }

    private void AnswerPortCommand(IActorRef acceptor, Func<PendingPortCommand, CommandOutcome> outcome)
    {
        if (_portCommands.Remove(acceptor, out var order))
            order.ReplyTo.Tell(new WorkerEvents.Executed(order.Execute.Run, outcome(order)));
    }

    private void Gone(IActorRef thread)
    {
        _threads.Remove(thread);
        _removals = [.. _removals.Select(removal => removal with { RemainingThreads = removal.RemainingThreads.Remove(thread) })];
        Finish(_removals.FindAll(removal => removal.RemainingThreads.IsEmpty));
    }

    private void Finish(ImmutableList<Removal> removals)
    {
        foreach (var removal in removals)
        {
            Timers.Cancel((nameof(FinishTimedOut), removal.Run));
            removal.Answer();
        }

        _removals = _removals.RemoveRange(removals);
    }

    private WorkerQueries.Status Describe()
    {
        var report = _readiness.Verdict.Report;
        var status = new WorkerQueries.Status(
            _options.ClientCount(),
            _options.MaxClientCount(),
            _threads.Count,
            _threads.Waiting,
            _ports.Open,
            [.. _leases],
            report.Draining)
        {
            IsNotReady = report.NotReady,
            IsLastResort = report.LastResort,
            IsStarting = report.Starting,
            ClientTotal = _options.ClientTotal(),
            MessageTotal = _options.MessageTotal(),
        };
        _leases.Clear();
        if (status.ClientCount >= status.MaxClientCount)
            _options.IsFull();
        return status;
    }

    private void Remember(string lease)
    {
        // A lease dropped here expires at the manager.
        if (_leases.Count == MaxLeases)
            _leases.Dequeue();
        _leases.Enqueue(lease);
    }
}

/// <summary>The options and dependencies of a worker.</summary>
/// <param name="Threads">The initial number of worker threads.</param>
/// <param name="Ports">The initial client ports; 0 is any free port.</param>
/// <param name="PortProps">Creates a port actor, which sends <see cref="PortEvents"/> and receives
/// <see cref="PortCommands"/>.</param>
/// <param name="Limits">The upper limits for commands.</param>
/// <param name="MaxClientCount">Returns the maximum number of clients.</param>
/// <param name="ClientCount">Returns the number of connected clients.</param>
/// <param name="ThreadsWithdrawn">Notifies all clients that worker threads are retiring.</param>
/// <param name="Backup">The store's actor, if any. Ports open after the store, and other workers are preferred while it rejects
/// writes.</param>
internal sealed record WorkerOptions(
    int Threads,
    ImmutableArray<int> Ports,
    Func<IActorRef, int, Props> PortProps,
    WorkerLimits Limits,
    Func<int> MaxClientCount,
    Func<int> ClientCount,
    Action ThreadsWithdrawn,
    IActorRef? Backup = null)
{
    /// <summary>Whether a new client port could serve no client, as in a web application.</summary>
    public bool RefusesNewPorts { get; init; }

    /// <summary>Returns the number of connections since the start.</summary>
    public Func<long> ClientTotal { get; init; } = () => 0;

    /// <summary>Returns the number of messages received from clients.</summary>
    public Func<long> MessageTotal { get; init; } = () => 0;

    /// <summary>
    /// Called on each status report while the worker is full, because no new client then arrives to trigger a check for dead
    /// ones.
    /// </summary>
    public Action IsFull { get; init; } = () => { };
}
