using Akka.Actor;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Worker;
using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Commands;
using ClusterActors.Worker.Threads;

namespace ClusterActors.Worker.Exchange;

/// <summary>
/// Executes managers' commands to send to another worker: action 32 (PROTOCOL.md section 4.11). Used by one actor.
/// </summary>
/// <param name="settings">The exchange options.</param>
/// <param name="exchange">The actor.</param>
/// <param name="start">Starts the thread that reads entries, on first use.</param>
internal sealed class ExchangeCommandRunner(ExchangeSettings settings, IActorRef exchange, Func<WorkerThread> start)
{
    private sealed class Answer(IActorRef replyTo, long run) : IExchangeWaiter
    {
        public void OnReply(ExchangeReply reply) => replyTo.Tell(new WorkerEvents.Executed(run, ToOutcome(reply)), ActorRefs.NoSender);

        private static CommandOutcome ToOutcome(ExchangeReply reply) => reply switch
        {
            { Answer: null } => new CommandOutcome.Refused(reply.Code!, reply.Reason!),
            { Answer.Kind: MessageKind.Text } => new CommandOutcome.Done("", "") { Values = [new Parameter("content", reply.Text)] },
            _ => new CommandOutcome.Refused(
                FailureCode.Internal, $"the reply is binary ({reply.Answer.Payload.Length} bytes), but a command can return only text"),
        };
    }

    private sealed class Transfer(EntryTransfer entries, ServerCommand.SendEntries order, WorkerThread thread, IActorRef replyTo, long run) : ThreadWork
    {
        public override int Pieces => 1;

        public override void Run()
        {
            replyTo.Tell(new WorkerEvents.Executed(run, entries.Send(order)), ActorRefs.NoSender);
            thread.Done();
        }
    }

    /// <summary>How long the other worker has to answer: less than a command may take (<see cref="CommandSettings.Limit"/>).</summary>
    public static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(3);

    private WorkerThread? _thread;

    /// <summary>Executes a command, and replies with <see cref="WorkerEvents.Executed"/>.</summary>
    public void Execute(WorkerCommands.Execute execute, IActorRef replyTo)
    {
        if (execute.Command is ServerCommand.Exchange(var to, var content))
        {
            exchange.Tell(new ExchangeCommands.Send(to, content, ExchangeUse.Handler, ReplyTimeout, new Answer(replyTo, execute.Run)));
        }
        else if (settings.Data is { } data)
        {
            _thread ??= start();
            _thread.Post(
                new Transfer(new EntryTransfer(data, settings.Time, exchange), (ServerCommand.SendEntries)execute.Command, _thread, replyTo, execute.Run));
        }
        else
        {
            var reason = "this worker has no store; set worker.handler to data or to a handler that uses data";
            replyTo.Tell(new WorkerEvents.Executed(execute.Run, new CommandOutcome.Refused(FailureCode.UnknownAction, reason)));
        }
    }
}
