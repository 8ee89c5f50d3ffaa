using System.Net.Sockets;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Transport.Loops;

/// <summary>Runs on its lane and creates the actors of the lane's connections; one that fails is stopped, which closes its connection.</summary>
internal sealed class LaneSupervisor : UntypedActor
{
    /// <summary>Sent once for each socket that is queued for the lane.</summary>
    internal sealed record Arrived : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static Arrived Instance { get; } = new();
    }

    /// <summary>
    /// Broadcasts a message to the lane's actors. With <paramref name="IncludeFutureActors"/>, new actors also get it as their
    /// first message.
    /// </summary>
    internal sealed record BroadcastToActors(object Message, bool IncludeFutureActors) : INoSerializationVerificationNeeded;

    /// <summary>A callback to run on the lane's thread; must not throw.</summary>
    internal sealed record RunCallback(Action<int> Call) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Lane _lane;
    private readonly LoopGroup _group;
    private object? _messageForNewActors;

    public LaneSupervisor(Lane lane, LoopGroup group)
    {
        _lane = lane;
        _group = group;
    }

    public static Props Props(Lane lane, LoopGroup group) =>
        Akka.Actor.Props.Create(() => new LaneSupervisor(lane, group)).WithDispatcher(lane.DispatcherId);

    protected override SupervisorStrategy SupervisorStrategy() => new LoggedStrategy(Decider.From(reason =>
    {
        // An actor that failed to start gets no PostStop, so it cannot close its own connection.
        if (reason is ActorInitializationException failure)
            _lane.AbortConnectionOf(failure.Actor);
        return Directive.Stop;
    }));

    protected override void PreStart() => Context.Parent.Tell(new IoActor.LaneStarted(_lane, Self));

    protected override void PostStop() => _lane.End();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Arrived:
                if (_lane.TakeArrival() is { } arrival)
                    Serve(arrival);
                break;
            case EvictionActor.MeasureMemory weigh:
                Sender.Tell(new EvictionActor.MemoryMeasured(_lane.MeasureMemory(weigh.IsOutput)));
                break;
            case RunCallback visit:
                visit.Call(_lane.Number);
                break;
            case BroadcastToActors all:
                if (all.IncludeFutureActors)
                    _messageForNewActors = all.Message;
                foreach (var child in Context.GetChildren())
                    child.Tell(all.Message, ActorRefs.NoSender);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    // A failure here must close only this connection, not the whole lane.
    private void Serve(Arrival arrival)
    {
        Connection? connection = null;
        try
        {
            connection = _lane.Own(arrival.Socket, _group);
            connection.Actor = Context.ActorOf(arrival.Factory.Props(connection).WithDispatcher(_lane.DispatcherId));
            if (_messageForNewActors is { } message)
                connection.Actor.Tell(message, ActorRefs.NoSender);
        }
        catch (SocketException gone)
        {
            // The peer closed after accept, so the socket no longer has an address.
            _log.Debug("Connection closed before it was served: {Reason}", gone.Message);
            connection?.Abort();
        }
        catch (Exception failure)
        {
            _log.Error(failure, "Cannot create an actor for connection {Connection} from {Remote}; closing it", connection?.Id, connection?.Remote);
            connection?.Abort();
        }
    }
}
