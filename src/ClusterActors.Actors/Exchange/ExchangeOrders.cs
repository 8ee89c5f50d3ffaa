using Akka.Actor;
using ClusterActors.Actors.Worker;
using ClusterActors.Actors.Worker.Commands;
using ClusterActors.Actors.Worker.Threads;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Actors.Exchange;

/// <summary>Does what managers order a worker to hand to another one: action 32 (PROTOCOL.md section 4.11). Used by one actor alone.</summary>
/// <param name="plan">What the exchange is made of.</param>
/// <param name="exchange">The actor.</param>
/// <param name="start">Starts the thread that reads entries, when the first are ordered.</param>
internal sealed class ExchangeOrders(ExchangePlan plan, IActorRef exchange, Func<WorkerThread> start)
{
    private sealed class Answer(IActorRef asker, long run) : IExchangeWaiter
    {
        public void Told(ExchangeReply reply) => asker.Tell(new WorkerEvents.Executed(run, ToOutcome(reply)), ActorRefs.NoSender);

        private static CommandOutcome ToOutcome(ExchangeReply reply) => reply switch
        {
            { Answer: null } => new CommandOutcome.Refused(reply.Code!, reply.Reason!),
            { Answer.Kind: MessageKind.Text } => new CommandOutcome.Done("", "") { Values = [new Parameter("content", reply.Text)] },
            _ => new CommandOutcome.Refused(FailureCode.Internal, $"the answer is {reply.Answer.Payload.Length} bytes that are no text, which an order cannot bring back"),
        };
    }

    private sealed class Transfer(EntryTransfer entries, ServerCommand.SendEntries order, WorkerThread thread, IActorRef asker, long run) : BusinessWork
    {
        public override int Pieces => 1;

        public override void Run()
        {
            asker.Tell(new WorkerEvents.Executed(run, entries.Send(order)), ActorRefs.NoSender);
            thread.Done();
        }
    }

    /// <summary>How long the other worker has to answer: less than a command may take (<see cref="CommandSettings.Limit"/>).</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private WorkerThread? _thread;

    /// <summary>Does it.</summary>
    /// <param name="execute">The order.</param>
    /// <param name="asker">Hears <see cref="WorkerEvents.Executed"/>.</param>
    public void Execute(WorkerCommands.Execute execute, IActorRef asker)
    {
        if (execute.Command is ServerCommand.Exchange(var to, var content))
        {
            exchange.Tell(new ExchangeCommands.Send(to, content, ExchangeUse.Handler, Patience, new Answer(asker, execute.Run)));
        }
        else if (plan.Data is { } data)
        {
            _thread ??= start();
            _thread.Post(new Transfer(new EntryTransfer(data, plan.Time, exchange), (ServerCommand.SendEntries)execute.Command, _thread, asker, execute.Run));
        }
        else
        {
            var reason = "this worker keeps no entries, which one with handler data does (worker.handler)";
            asker.Tell(new WorkerEvents.Executed(execute.Run, new CommandOutcome.Refused(FailureCode.UnknownAction, reason)));
        }
    }
}
