using Akka.Actor;
using ClusterActors.Core.Worker;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Loops;
using ClusterActors.Worker.Commands;

namespace ClusterActors.Worker.Clients;

/// <summary>Resizes the event loops for commands 4 and 5. Converts a relative change into an absolute count.</summary>
internal sealed class ReaderWriterActor : UntypedActor
{
    // Requests queue up only while an event loop is blocked.
    private const int MaxPendingResizes = 16;

    private readonly record struct Order(long Run, IActorRef ReplyTo);

    private readonly IActorRef _io;
    private readonly Func<int> _count;
    private readonly ResizeRule _rule;
    private readonly Queue<Order> _orders = new();
    private int _last;

    public ReaderWriterActor(IActorRef io, Func<int> count, ResizeRule rule)
    {
        _io = io;
        _count = count;
        _rule = rule;
    }

    /// <param name="io">The actor that owns the event loops. It replies to <see cref="IoActor.Resize"/> in order.</param>
    /// <param name="count">Returns the current number of event loops.</param>
    /// <param name="rule">The allowed range.</param>
    public static Props Props(IActorRef io, Func<int> count, ResizeRule rule) =>
        Akka.Actor.Props.Create(() => new ReaderWriterActor(io, count, rule));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case WorkerCommands.Execute { Command: ServerCommand.AddReaderWriters(var count) } execute:
                Resize(execute.Run, count);
                break;
            case WorkerCommands.Execute { Command: ServerCommand.RemoveReaderWriters(var count) } execute:
                Resize(execute.Run, -(long)count);
                break;
            case IoActor.Resized resized when _orders.TryDequeue(out var order):
                order.ReplyTo.Tell(new WorkerEvents.Executed(order.Run, Done(resized.Before, resized.After)));
                break;
            case IoActor.ResizeFailed failed when _orders.TryDequeue(out var order):
                order.ReplyTo.Tell(new WorkerEvents.Executed(order.Run, new CommandOutcome.Refused(FailureCode.Internal, failed.Reason)));
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private static CommandOutcome.Done Done(int before, int after) => new($"{before}", $"{after}") { Change = new WorkerChanges(ReaderWriters: after) };

    private void Resize(long run, long change)
    {
        // A change is relative to the last pending resize.
        var present = _orders.Count > 0 ? _last : _count();
        if (_rule.ValidateChange(present, change) is { } refused)
        {
            Sender.Tell(new WorkerEvents.Executed(run, refused));
            return;
        }

        if (_orders.Count == MaxPendingResizes)
        {
            const string Why = "earlier changes of reader-writers are still pending: an event loop is blocked, possibly by a handler that sets NeverBlocks";
            Sender.Tell(new WorkerEvents.Executed(run, new CommandOutcome.Refused(FailureCode.NoCapacity, Why)));
            return;
        }

        _last = (int)(present + change);
        _orders.Enqueue(new Order(run, Sender));
        _io.Tell(new IoActor.Resize(_last));
    }
}
