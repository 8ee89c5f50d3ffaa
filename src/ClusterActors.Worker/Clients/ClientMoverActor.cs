using System.Globalization;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;
using ClusterActors.Core.Telemetry;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Loops;
using ClusterActors.Worker.Commands;

namespace ClusterActors.Worker.Clients;

/// <summary>
/// Closes a worker's clients at a steady rate, so that they reconnect to other workers (PROTOCOL.md section 4.4, action 91). An
/// order first collects the clients of each lane, and then becomes the current move. A new order replaces the current one.
/// </summary>
internal sealed class ClientMoverActor : PartActor
{
    /// <summary>The worker is stopping: move all clients, and accept no further orders.</summary>
    /// <param name="Duration">The time over which to spread the closes.</param>
    /// <param name="Done">Called when the last client has been asked to leave.</param>
    internal sealed record Leave(TimeSpan Duration, Action Done) : INoSerializationVerificationNeeded;

    private sealed record Collected(Order Order, List<IWorkerClient> Clients) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Step : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed class Order(ServerCommand.MoveClients command, Action<int> started)
    {
        public ServerCommand.MoveClients Command => command;

        /// <summary>Receives the number of clients that will move.</summary>
        public Action<int> Started => started;

        public List<IWorkerClient> Clients { get; } = [];

        public int LanesLeft { get; set; }
    }

    private static readonly TimeSpan StepInterval = TimeSpan.FromMilliseconds(50);

    // The closes are already spread, so a client need not wait.
    private static readonly TimeSpan ReconnectWithin = TimeSpan.FromMilliseconds(100);

    private static readonly FramedActor.CloseRequest Moving =
        new(CloseCode.GoingAway, ReconnectHint.Append("this server is moving its clients", ReconnectWithin), TimeSpan.FromSeconds(10));

    private static readonly FramedActor.CloseRequest Leaving =
        new(CloseCode.GoingAway, ReconnectHint.Append("this server is leaving", ReconnectWithin), TimeSpan.FromSeconds(3));

    private readonly MoveProgress _progress = MoveProgress.Of(Context.System);
    private readonly LoopGroup _loops;
    private readonly Broadcaster _clients;
    private readonly HostedClients _hosted;
    private Order? _order;
    private ClientMove<IWorkerClient>? _move;
    private Leave? _leave;
    private TimeSpan _steppedAt;

    public ClientMoverActor(LoopGroup loops, Broadcaster clients, HostedClients hosted)
    {
        (_loops, _clients, _hosted) = (loops, clients, hosted);

        // Closed first, so that a client that comes and goes in between cannot make the count negative.
        _progress.CountMovableWith(() => (int)Math.Max(0, -clients.Total(ClientCount.MovableClosed) + clients.Total(ClientCount.MovableOpened)));
    }

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(LoopGroup loops, Broadcaster clients, HostedClients hosted) =>
        Akka.Actor.Props.Create(() => new ClientMoverActor(loops, clients, hosted));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case WorkerCommands.Execute execute when _leave is not null:
                Sender.Tell(new WorkerEvents.Executed(execute.Run, new CommandOutcome.Refused(FailureCode.Unreachable, "this server is leaving")));
                break;
            case WorkerCommands.Execute { Command: ServerCommand.MoveClients command } execute:
                var (sender, before) = (Sender, _progress.Moving);
                Collect(new Order(command, count => sender.Tell(new WorkerEvents.Executed(execute.Run, new CommandOutcome.Done(Text(before), Text(count))))));
                break;
            case Leave leave:
                _leave = leave;
                Collect(new Order(
                    new ServerCommand.MoveClients(int.MaxValue, (int)leave.Duration.TotalMilliseconds, All: true),
                    count => Log.Info("Closing {Count} clients over {Seconds:0.#} s before the shutdown", count, leave.Duration.TotalSeconds)));
                break;
            case Collected collected when collected.Order == _order:
                _order.Clients.AddRange(collected.Clients);
                if (--_order.LanesLeft == 0)
                    Begin(_order);
                break;
            case Step when _move is not null:
                Advance(_move);
                break;
            case Collected or Step:
                // A newer order has replaced that one.
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private static string Text(int count) => count.ToString(CultureInfo.InvariantCulture);

    private void Collect(Order order)
    {
        _order?.Started(0);
        (_order, _move) = (order, null);
        var (self, clients, all) = (Self, _clients, order.Command.All);

        // A load balancer chose this worker for the hosted clients, so all of them can move.
        order.Clients.AddRange(order.Command.Count == 0 ? [] : _hosted.All.Where(client => !client.IsCloseRequested));
        order.LanesLeft = order.Command.Count == 0 ? 0 : _loops.RunOnEachLane(lane =>
        {
            var found = new List<IWorkerClient>();
            clients.Of(lane).Scan(int.MaxValue, int.MaxValue, client =>
            {
                if (!client.IsLeaving && (all || client.Client.IsMovable))
                    found.Add(client.Client);
            });
            self.Tell(new Collected(order, found), ActorRefs.NoSender);
        });
        if (order.LanesLeft == 0)
            Begin(order);
    }

    private void Begin(Order order)
    {
        // The oldest connections go first, so that a client that has just been moved stays.
        var move = new ClientMove<IWorkerClient>(
            order.Clients.OrderBy(client => client.Id), order.Command.Count, TimeSpan.FromMilliseconds(order.Command.Milliseconds),
            static client => client.IsGone, static client => client.MoveLast);
        (_order, _move, _steppedAt, _progress.Moving) = (null, move, Now, move.Remaining);
        order.Started(move.Remaining);
        Timers.StartPeriodicTimer(nameof(Step), new Step(), StepInterval);
    }

    private void Advance(ClientMove<IWorkerClient> move)
    {
        var now = Now;
        foreach (var client in move.Advance(now - _steppedAt))
            client.Dismiss(_leave is null ? Moving : Leaving);
        (_steppedAt, _progress.Moving) = (now, move.Remaining);
        if (move.Remaining > 0)
            return;
        _move = null;
        Timers.Cancel(nameof(Step));
        _leave?.Done();
    }
}
