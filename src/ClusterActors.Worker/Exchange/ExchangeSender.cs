using Akka.Actor;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Worker.Exchange;

/// <summary>The handler's access to the <see cref="ExchangeActor"/>. Limits the memory of what is in flight. Thread-safe.</summary>
/// <param name="exchange">The actor.</param>
/// <param name="budget">The limit.</param>
/// <param name="counters">Counts refused sends.</param>
internal sealed class ExchangeSender(IActorRef exchange, SendBudget budget, DeliveryCounters counters)
{
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(10);

    private static readonly ExchangeReply BudgetExceeded = ExchangeReply.Failed(
        FailureCode.NoCapacity, $"{SendBudget.MaxBytes / 1024 / 1024} MiB are already in flight to other workers; wait for replies first");

    private static readonly ExchangeReply Stopped = ExchangeReply.Failed(FailureCode.Unreachable, "this server has ended the exchange; it was not sent");

    private static readonly ExchangeReply NoName = ExchangeReply.Failed(
        FailureCode.BadRequest,
        $"a worker is named by its node id or by the host:port of its cluster port: 1-{CommandRequest.MaxNameBytes} bytes without control characters");

    /// <summary>The limit.</summary>
    public SendBudget Budget => budget;

    /// <summary>Sends content to one worker and returns its reply.</summary>
    public Task<ExchangeReply> SendAsync(string to, ExchangeMessage message, TimeSpan? timeout)
    {
        ArgumentNullException.ThrowIfNull(message);
        if (!CommandRequest.IsName(to))
            return Task.FromResult(NoName);
        var limit = timeout ?? DefaultTimeout;
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(limit, TimeSpan.Zero, nameof(timeout));
        var weight = SendBudget.WeightOf(message.Payload.Length);
        if (!budget.TryTake(weight))
            return Task.FromResult(budget.Closed.IsCompleted ? Stopped : BudgetExceeded);

        // The handler's continuation must not run on the actor's thread.
        var reply = new TaskCompletionSource<ExchangeReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        var waiter = new CallbackWaiter(answer =>
        {
            budget.Return(weight);
            reply.TrySetResult(answer);
        });
        exchange.Tell(new ExchangeCommands.Send(to, message, ExchangeUse.Handler, limit, waiter), ActorRefs.NoSender);
        return reply.Task;
    }

    /// <summary>Sends content to every other worker.</summary>
    /// <param name="message">The content.</param>
    /// <param name="use">What it is for.</param>
    /// <param name="pauseClient">Pauses the client whose message is being handled, and returns the callback that resumes it.</param>
    /// <param name="sendHere">Delivers the message at this worker, and calls its second argument when that is done.</param>
    /// <returns>False if the message was refused.</returns>
    public bool Publish(ExchangeMessage message, ExchangeUse use, Func<Action>? pauseClient, Action<ExchangeMessage, Action>? sendHere = null)
    {
        ArgumentNullException.ThrowIfNull(message);
        var weight = SendBudget.WeightOf(message.Payload.Length);
        if (!budget.TryTake(weight))
        {
            counters.Add(DeliveryCount.Refused);
            return false;
        }

        var delivery = new Delivery(budget, weight, budget.IsCongested ? pauseClient?.Invoke() : null);
        if (sendHere is not null)
        {
            delivery.Hold();
            sendHere(message, delivery.Release);
        }

        exchange.Tell(new ExchangeCommands.Publish(message, use, delivery), ActorRefs.NoSender);
        return true;
    }
}
