using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Backup.LocalStores;

/// <summary>
/// Prepares a worker for leaving its fleet. It executes <c>decommission</c>, after which the leader moves the data. When the
/// worker stops, it becomes HandingOver, and delays the shutdown until no local store depends on this worker alone, until
/// waiting is pointless, or until the time is up. In the first case it is HandedOver until the node ends.
/// </summary>
internal sealed class DepartureActor : PartActor
{
    private sealed record Ask : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record TimeIsUp : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private static readonly TimeSpan AskInterval = TimeSpan.FromMilliseconds(250);

    // Enough to bridge a change of leader, without delaying every worker of a fleet whose managers have stopped.
    private const int MaxFailuresAtFirst = 4;

    private readonly Departure _departure = Departure.Of(Context.System);
    private readonly DepartureOptions _options;
    private readonly MarkerFile _marker;
    private Action _done = () => { };
    private LastCopiesReply? _last;
    private int _failures;

    public DepartureActor(DepartureOptions options)
    {
        _options = options;
        _marker = new MarkerFile(Path.Combine(options.Directory, "decommissioned"));
    }

    public static Props Props(DepartureOptions options) => Akka.Actor.Props.Create(() => new DepartureActor(options));

    protected override void PreStart()
    {
        _departure.IsDecommissioned = _marker.IsSet;
        if (!_marker.IsSet)
            return;
        Log.Warning("This worker is decommissioned, so it accepts no clients and no data. Run 'decommission {Node} --undo' to use it again", _options.Node);
        Evacuate(true);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case WorkerCommands.Execute { Command: ServerCommand.Decommission(var on) } execute:
                Sender.Tell(new WorkerEvents.Executed(execute.Run, Decommission(on)));
                break;
            case DepartureCommands.HandOver order when _options.Backup is null:
                order.Done();
                break;
            case DepartureCommands.HandOver order:
                _done = order.Done;
                Timers.StartSingleTimer(nameof(TimeIsUp), new TimeIsUp(), order.Limit);
                Self.Tell(new Ask());
                Become(HandingOver);
                break;
            case WorkerEvents.Executed or GatewayEvents.LastCopiesAnswered:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void HandingOver(object message)
    {
        switch (message)
        {
            case Ask:
                _options.Gateway.Tell(new GatewayCommands.AskLastCopies(_options.Node));
                break;
            case GatewayEvents.LastCopiesAnswered answered when LastCopiesReply.Read(answered.Reply) is { } last:
                HandleLastCopies(last);
                break;
            case GatewayEvents.LastCopiesAnswered answered when _last is null && ++_failures > MaxFailuresAtFirst:
                FinishWithoutLeader(answered.Reply.Msg);
                break;
            case GatewayEvents.LastCopiesAnswered:
                Timers.StartSingleTimer(nameof(Ask), new Ask(), AskInterval);
                break;
            case TimeIsUp when _last is null:
                FinishWithoutLeader("it did not reply");
                break;
            case TimeIsUp:
                FinishWithLastCopies(
                    LogLevel.ErrorLevel,
                    "the hand-over did not finish in time (fleetStore.handOverTimeout). Use 'decommission' before you remove a worker with much data");
                break;
            default:
                OnReceive(message);
                break;
        }
    }

    // The worker with a replica may begin to stop later. It then waits for another replica, which only the primary here can build.
    private void HandedOver(object message)
    {
        switch (message)
        {
            case Ask:
                _options.Gateway.Tell(new GatewayCommands.AskLastCopies(_options.Node));
                break;
            case GatewayEvents.LastCopiesAnswered answered:
                if (LastCopiesReply.Read(answered.Reply) is { CanHandOver: true } last)
                    _options.Backup!.Tell(new BackupCommands.PrepareToStop(last.Leaving));
                Timers.StartSingleTimer(nameof(Ask), new Ask(), AskInterval);
                break;
            default:
                OnReceive(message);
                break;
        }
    }

    private void HandleLastCopies(LastCopiesReply last)
    {
        var hasWaited = _last is not null;
        _last = last;
        if (last.Stores.Count == 0)
        {
            if (hasWaited)
                Log.Info("All local stores on this worker are now safe on other workers");
            Finish();
            Timers.StartSingleTimer(nameof(Ask), new Ask(), AskInterval);
            Become(HandedOver);
        }
        else if (!last.CanHandOver)
        {
            // This is normal for the last workers of a fleet that is being shut down.
            FinishWithLastCopies(hasWaited ? LogLevel.ErrorLevel : LogLevel.WarningLevel, "no other worker can take a copy");
        }
        else
        {
            if (!hasWaited)
                Log.Info("This worker has the last complete copy of {Origins}, so it stops when another worker has one", string.Join(", ", last.Stores));
            _options.Backup!.Tell(new BackupCommands.PrepareToStop(last.Leaving));
            Timers.StartSingleTimer(nameof(Ask), new Ask(), AskInterval);
        }
    }

    private void FinishWithLastCopies(LogLevel level, string reason)
    {
        const string line = "This worker stops with the last complete copy of {Origins}. Keep {Directory}: {Reason}";
        if (level == LogLevel.ErrorLevel)
            Log.Error(line, string.Join(", ", _last!.Stores), _options.Directory, reason);
        else
            Log.Warning(line, string.Join(", ", _last!.Stores), _options.Directory, reason);
        Finish();
    }

    private void FinishWithoutLeader(string? reason)
    {
        Log.Warning(
            "This worker may have the last copy of a local store, so keep {Directory}. The leader cannot confirm other copies: {Reason}",
            _options.Directory,
            reason);
        Finish();
    }

    private void Finish()
    {
        Timers.CancelAll();
        Become(OnReceive);
        _done();
    }

    private CommandOutcome Decommission(bool on)
    {
        var before = _departure.IsDecommissioned == true;
        try
        {
            _marker.Set(on);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return new CommandOutcome.Refused(FailureCode.Internal, $"{_marker.Path} cannot be changed: {failure.Message}");
        }

        _departure.IsDecommissioned = on;
        if (on || before)
            Evacuate(on);

        // A worker accepts no clients while its own store is elsewhere. The order is refused if the store has not moved.
        if (before && !on)
            _options.Backup?.Tell(new WorkerCommands.Execute(0, new ServerCommand.Backup(BackupOrder.Restore, null, Force: false)));
        return new CommandOutcome.Done(before ? "1" : "0", on ? "1" : "0");
    }

    private void Evacuate(bool on)
    {
        _options.Worker.Tell(new WorkerCommands.Execute(0, new ServerCommand.Drain(on)));
        _options.Partitions?.Tell(new WorkerContracts.Evacuate(on));
    }
}

/// <summary>Configures a <see cref="DepartureActor"/>.</summary>
/// <param name="Node">Node id of this worker.</param>
/// <param name="Directory">Its data directory.</param>
/// <param name="Gateway">Sends requests to the leader.</param>
/// <param name="Worker">Executes the drain.</param>
/// <param name="Backup">Has the local stores; null if the handler uses none.</param>
/// <param name="Partitions">Has the partitions of the fleet store, if any.</param>
internal sealed record DepartureOptions(string Node, string Directory, IActorRef Gateway, IActorRef Worker, IActorRef? Backup, IActorRef? Partitions);

/// <summary>Commands for the <see cref="DepartureActor"/>.</summary>
internal static class DepartureCommands
{
    /// <summary>The worker is about to stop.</summary>
    /// <param name="Limit">The longest wait.</param>
    /// <param name="Done">Called when the shutdown may continue.</param>
    public sealed record HandOver(TimeSpan Limit, Action Done) : INoSerializationVerificationNeeded;
}

/// <summary>Whether the worker of an actor system is being decommissioned, for its reports. Thread-safe.</summary>
internal sealed class Departure
{
    private volatile object? _isDecommissioned;

    /// <summary>Null until the <see cref="DepartureActor"/> has started.</summary>
    public bool? IsDecommissioned
    {
        get => (bool?)_isDecommissioned;
        set => _isDecommissioned = value;
    }

    public static Departure Of(ActorSystem system) => NodeParts.GetOrAdd(system, static _ => new Departure());
}
