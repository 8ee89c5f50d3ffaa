using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Worker.Commands;

/// <summary>
/// Executes managers' commands one at a time, as the <see cref="WorkerCommandQueue"/> decides. It forwards each to the
/// responsible actor, persists the change, replies, and notifies the reporter.
/// </summary>
internal sealed class CommandActor : PartActor
{
    private sealed record ExecutionTimedOut(long Run) : INoSerializationVerificationNeeded;

    private const string NoData = "this server has no store; set worker.handler to data or to a handler that uses data";

    private readonly LogThrottle _throttle = LogThrottle.Of(Context.System);
    private readonly IActorRef _worker;
    private readonly IActorRef _readerWriters;
    private readonly IActorRef? _backup;
    private readonly IActorRef? _partitions;
    private readonly IActorRef? _departure;
    private readonly IActorRef? _mover;
    private readonly IActorRef _exchange;
    private readonly IActorRef _clients;
    private readonly WorkerChangesFile? _file;
    private readonly TimeProvider _time;
    private readonly LeadershipGate _gate;
    private readonly long _start;
    private WorkerChanges _changes;
    private WorkerCommandQueue _queue;
    private IActorRef _subscriber = ActorRefs.Nobody;

    public CommandActor(
        CommandSettings settings,
        IActorRef worker,
        IActorRef readerWriters,
        IActorRef? backup,
        IActorRef exchange,
        IActorRef clients,
        WorkerChangesFile? file,
        WorkerChanges changes,
        TimeProvider time,
        LeadershipGate gate,
        IActorRef? partitions,
        IActorRef? departure,
        IActorRef? mover)
    {
        _mover = mover;
        _partitions = partitions;
        _departure = departure;
        _backup = backup;
        _exchange = exchange;
        _clients = clients;
        _gate = gate;
        _queue = new WorkerCommandQueue(settings);
        _worker = worker;
        _readerWriters = readerWriters;
        _file = file;
        _changes = changes;
        _time = time;
        _start = time.GetTimestamp();
    }

    private TimeSpan Now => _time.GetElapsedTime(_start);

    /// <param name="settings">The queue's limits.</param>
    /// <param name="worker">Executes thread, port and drain commands.</param>
    /// <param name="readerWriters">Executes event loop commands.</param>
    /// <param name="backup">Executes store and replication commands; <see langword="null"/> without a store.</param>
    /// <param name="exchange">Executes commands that send to another worker.</param>
    /// <param name="clients">Executes commands for individual clients.</param>
    /// <param name="file">Persists changes; <see langword="null"/> if they are not persisted.</param>
    /// <param name="changes">The file's content at startup.</param>
    /// <param name="time">The clock.</param>
    /// <param name="gate">Decides whether a queued command may still run.</param>
    /// <param name="partitions">Executes the commands for partitions of the fleet store.</param>
    /// <param name="departure">Executes <c>decommission</c>.</param>
    /// <param name="mover">Moves clients to other workers.</param>
    public static Props Props(
        CommandSettings settings,
        IActorRef worker,
        IActorRef readerWriters,
        IActorRef? backup,
        IActorRef exchange,
        IActorRef clients,
        WorkerChangesFile? file,
        WorkerChanges changes,
        TimeProvider time,
        LeadershipGate gate,
        IActorRef? partitions = null,
        IActorRef? departure = null,
        IActorRef? mover = null) =>
        Akka.Actor.Props.Create(() =>
            new CommandActor(settings, worker, readerWriters, backup, exchange, clients, file, changes, time, gate, partitions, departure, mover));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case CommandEvents.Received received:
                Apply(_queue.Take(new CommandCall(Sender, received.Request, received.Manager), Now));
                break;
            case WorkerEvents.Executed executed:
                Timers.Cancel(executed.Run);
                var outcome = Keep(executed.Outcome);
                Apply(_queue.Executed(executed.Run, outcome, Now));
                if (outcome is CommandOutcome.Done)
                    _subscriber.Tell(WorkerEvents.Changed.Instance);
                break;
            case ExecutionTimedOut over:
                Apply(_queue.TimedOut(over.Run, Now));
                break;
            case WorkerCommands.Subscribe:
                _subscriber = Sender;
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Apply((WorkerCommandQueue Desk, ImmutableList<CommandEffect> Effects) decision)
    {
        _queue = decision.Desk;
        foreach (var effect in decision.Effects)
        {
            switch (effect)
            {
                case CommandEffect.Begin begin:
                    Start(begin);
                    break;
                case CommandEffect.Answer answer:
                    CommandAudit.Answered(Log, _throttle, _queue.Settings.Node, answer);
                    if (!answer.Repeated)
                        Report(answer.Call.Request, answer.Reply);
                    answer.Call.Link.Tell(new CommandEvents.Answered(answer.Reply, answer.Call.Request));
                    break;
                case CommandEffect.Late late:
                    CommandAudit.EndedLate(Log, _throttle, _queue.Settings.Node, late);
                    Report(late.Call.Request, late.Reply);
                    break;
            }
        }
    }

    private void Report(CommandRequest request, Reply reply)
    {
        if (CommandEventText.Of(_queue.Settings.Node, request, reply) is { } happened)
            _subscriber.Tell(new WorkerEvents.EventOccurred(happened));
    }

    private void Start(CommandEffect.Begin begin)
    {
        // A newer leader may have fenced this worker while the command was queued.
        if (!_gate.MayRun(begin.Request))
        {
            var stale = LeadershipReplies.Stale(_gate.Newest!.State, FenceVerdict.Stale, begin.Request.Epoch ?? 0);
            Apply(_queue.Executed(begin.Run, new CommandOutcome.Refused(stale.Code!, stale.Msg!), Now));
            return;
        }

        var executor = begin.Request.Command switch
        {
            ServerCommand.AddReaderWriters or ServerCommand.RemoveReaderWriters => _readerWriters,
            ServerCommand.Backup order when FleetPartitions.NumberOf(order.Origin) is not null => _partitions,
            ServerCommand.Backup => _backup,
            ServerCommand.Decommission => _departure,
            ServerCommand.MoveClients => _mover,
            ServerCommand.Exchange or ServerCommand.SendEntries => _exchange,
            ServerCommand.ListClients or ServerCommand.Disconnect => _clients,
            ServerCommand.AddThreads or ServerCommand.RemoveThreads or ServerCommand.OpenPort or ServerCommand.ClosePort
                or ServerCommand.Drain or ServerCommand.SetLogLevel => _worker,
        };
        if (executor is null)
        {
            Apply(_queue.Executed(begin.Run, new CommandOutcome.Refused(FailureCode.UnknownAction, NoData), Now));
            return;
        }

        if (begin.Request.Command is ServerCommand.Drain or ServerCommand.Decommission(false))
            MoveProgress.Of(Context.System).IsPaced = begin.Request.Command is ServerCommand.Drain { On: true, IsPaced: true };

        // A worker that accepts clients again also keeps those that it has.
        if (begin.Request.Command is ServerCommand.Drain(false) or ServerCommand.Decommission(false))
            _mover?.Tell(new WorkerCommands.Execute(0, ServerCommand.MoveClients.Stop), ActorRefs.NoSender);
        executor.Tell(new WorkerCommands.Execute(begin.Run, begin.Request.Command));
        Timers.StartSingleTimer(begin.Run, new ExecutionTimedOut(begin.Run), _queue.Settings.Limit);
    }

    /// <summary>Persists a change. If that fails, the change still applies and the reply has <c>kept=0</c>.</summary>
    private CommandOutcome Keep(CommandOutcome outcome)
    {
        if (_file is null || outcome is not CommandOutcome.Done { Change: { } change } done)
            return outcome;
        _changes = _changes.With(change);
        try
        {
            _file.Save(_changes);
            return outcome;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Log.Warning("A change was applied but not saved: {File} cannot be written: {Reason}", _file.FilePath, failure.Message);
            return done with { Values = [.. done.Values, new Parameter("kept", "0")] };
        }
    }
}

/// <summary>The limits of the command queue.</summary>
/// <param name="Node">Node id of this server.</param>
internal sealed record CommandSettings(string Node)
{
    /// <summary>The execution timeout, and also the maximum wait in the queue.</summary>
    public TimeSpan Limit { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The maximum number of queued requests.</summary>
    public int MaxWaiting { get; init; } = 64;

    /// <summary>The maximum number of commands that are remembered to detect duplicates.</summary>
    public int MaxRemembered { get; init; } = 1000;

    /// <summary>How long a command is remembered.</summary>
    public TimeSpan RememberFor { get; init; } = TimeSpan.FromMinutes(10);
}

/// <summary>Keeps the number of threads or event loops between 1 and the value of a setting.</summary>
internal sealed record ResizeRule(string Word, string Setting, int Max)
{
    public static ResizeRule Threads(WorkerLimits limits) => new("worker thread", "worker.maxThreads", limits.MaxThreads);

    public static ResizeRule ReaderWriters(WorkerLimits limits) => new("reader-writer", "worker.maxReaderWriters", limits.MaxReaderWriters);

    /// <summary>Why the change cannot be made; <see langword="null"/> when it can.</summary>
    /// <param name="present">The current number.</param>
    /// <param name="change">The number to add; negative to remove.</param>
    public CommandOutcome.Refused? ValidateChange(int present, long change)
    {
        if (present + change > Max)
            return Refuse($"{change} more are too many, {Setting} allows {Max} in all: up to {Math.Max(0, Max - present)} can be added");
        return present + change < 1
            ? Refuse($"the last one cannot be removed: {(present > 1 ? $"up to {present - 1} can be removed, not {-change}" : "at least one is required")}")
            : null;

        CommandOutcome.Refused Refuse(string why) => new(FailureCode.OutOfRange, $"this server has {present} {Word}{(present == 1 ? "" : "s")}; {why}");
    }
}
