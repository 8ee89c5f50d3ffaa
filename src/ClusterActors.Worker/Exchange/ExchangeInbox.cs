using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Worker;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Threads;

namespace ClusterActors.Worker.Exchange;

/// <summary>
/// Holds requests and gap notices until a thread passes them to the handler. Each sender has at most one piece of work in
/// progress, which keeps its order. Used by one actor.
/// </summary>
/// <param name="maxThreads">How many threads there may be.</param>
/// <param name="start">Starts the thread with a given number.</param>
/// <param name="post">Gives a thread the items of one sender.</param>
internal sealed class ExchangeInbox(int maxThreads, Func<int, WorkerThread> start, Action<WorkerThread, object, ImmutableArray<object>> post)
{
    // Items in one piece of work. The next sender has its turn after that.
    private const int BatchSize = 16;

    // Requests are limited by their link. This limits the notices for a handler that does not return.
    private const int MaxWaitingForNotice = 1024;

    private readonly Dictionary<object, Queue<object>> _senders = [];
    private readonly Queue<object> _ready = [];
    private readonly Stack<WorkerThread> _free = [];
    private int _threads;

    /// <summary>Adds a request. A worker of the fleet keeps its order across links; other senders keep it on one link.</summary>
    public void Add(ExchangeLinkEvents.RequestReceived received) => Add(received.Request.Stream != 0 ? received.From : received.Link, received);

    /// <summary>Adds a gap notice, in order with the requests of the worker that it names.</summary>
    public void Add(MessageGap gap)
    {
        if (_senders.GetValueOrDefault(gap.From) is not { Count: >= MaxWaitingForNotice })
            Add(gap.From, gap);
    }

    /// <summary>A thread has nothing to do.</summary>
    public void Free(WorkerThread thread)
    {
        _free.Push(thread);
        HandOver();
    }

    /// <summary>A piece of work is done, so the next items of its sender may start.</summary>
    public void Done(object sender)
    {
        if (_senders[sender].Count > 0)
            _ready.Enqueue(sender);
        else
            _senders.Remove(sender);
        HandOver();
    }

    private void Add(object sender, object item)
    {
        if (!_senders.TryGetValue(sender, out var items))
        {
            _senders[sender] = items = new Queue<object>();
            _ready.Enqueue(sender);
        }

        items.Enqueue(item);
        HandOver();
    }

    private void HandOver()
    {
        while (_ready.Count > 0 && FreeThread() is { } thread)
        {
            var sender = _ready.Dequeue();
            var items = _senders[sender];
            var taken = ImmutableArray.CreateBuilder<object>();
            while (taken.Count < BatchSize && items.TryDequeue(out var item))
                taken.Add(item);
            post(thread, sender, taken.DrainToImmutable());
        }
    }

    private WorkerThread? FreeThread()
    {
        if (_free.TryPop(out var thread))
            return thread;
        return _threads < maxThreads ? start(_threads++) : null;
    }
}

/// <summary>Passes the items of one sender to the handler, one after the other. A handler that awaits frees the thread.</summary>
/// <param name="sender">The sender, as the inbox knows it.</param>
/// <param name="items">Requests and gap notices.</param>
/// <param name="invoker">Calls the handler.</param>
/// <param name="thread">The thread.</param>
/// <param name="owner">Receives <see cref="Free"/> and <see cref="Done"/>.</param>
internal sealed class ExchangeWork(object sender, ImmutableArray<object> items, ExchangeInvoker invoker, WorkerThread thread, IActorRef owner) : ThreadWork
{
    /// <summary>The thread is free.</summary>
    /// <param name="Thread">The thread.</param>
    public sealed record Free(WorkerThread Thread) : INoSerializationVerificationNeeded;

    /// <summary>All items are handled.</summary>
    /// <param name="Sender">The sender, as the inbox knows it.</param>
    public sealed record Done(object Sender) : INoSerializationVerificationNeeded;

    /// <inheritdoc/>
    public override int Pieces => 1;

    /// <inheritdoc/>
    public override void Run()
    {
        var handling = HandleAsync();
        thread.Done();
        owner.Tell(new Free(thread), ActorRefs.NoSender);
        handling.PipeTo(owner, ActorRefs.NoSender);
    }

    private async Task<Done> HandleAsync()
    {
        foreach (var item in items)
        {
            if (item is ExchangeLinkEvents.RequestReceived received)
                received.Reply(await invoker.AnswerAsync(received).ConfigureAwait(false));
            else
                await invoker.NotifyAsync((MessageGap)item).ConfigureAwait(false);
        }

        return new Done(sender);
    }
}

/// <summary>Calls the handler for what comes from other servers. Its tasks never fail.</summary>
internal sealed class ExchangeInvoker(ExchangeSettings settings, ILoggingAdapter log)
{
    private static readonly ExecutionContext EmptyContext = CaptureEmptyContext();

    private readonly EntryPageImporter? _adoption = settings.Data is { } data ? new EntryPageImporter(data, log) : null;

    /// <summary>Converts a request to the message that the handler sees.</summary>
    public static ExchangeMessage ToMessage(ExchangeRequest request) =>
        new(request.IsText ? MessageKind.Text : MessageKind.Binary, request.Content);

    /// <summary>Gets the reply to a request.</summary>
    public async ValueTask<ExchangeReply> AnswerAsync(ExchangeLinkEvents.RequestReceived received)
    {
        ClearAmbientState();
        try
        {
            if (received.Request.Use != ExchangeUse.Entries)
                return await AskAsync(received.From, ToMessage(received.Request)).ConfigureAwait(false)
                    ?? throw new InvalidOperationException("OnExchange has returned null.");
            return _adoption?.Adopt(received.From, received.Request.Content)
                ?? ExchangeReply.Failed(FailureCode.UnknownAction, "this worker has no store; set worker.handler to data or to a handler that uses data");
        }
        catch (Exception failure)
        {
            settings.Failures.Exchange(failure, received.From);
            return ExchangeReply.Failed(FailureCode.Internal, "the other worker's handler failed; see its log");
        }
    }

    /// <summary>Tells the handler of a gap.</summary>
    public async ValueTask NotifyAsync(MessageGap gap)
    {
        ClearAmbientState();
        try
        {
            if (settings.Handler is IAsyncBusinessHandler handler)
                await handler.OnMessageGapAsync(gap).ConfigureAwait(false);
            else
                settings.Handler.OnMessageGap(gap);
        }
        catch (Exception failure)
        {
            settings.Failures.Exchange(failure, gap.From);
        }
    }

    // Call this from an async method only: the runtime then restores the thread's own state when that method returns.
    private static void ClearAmbientState()
    {
        ExecutionContext.Restore(EmptyContext);
        SynchronizationContext.SetSynchronizationContext(null);
    }

    // .NET has no public name for the empty context. A thread that is started without flow has it.
    private static ExecutionContext CaptureEmptyContext()
    {
        ExecutionContext? empty = null;
        var thread = new Thread(() => empty = ExecutionContext.Capture());
        thread.UnsafeStart();
        thread.Join();
        return empty!;
    }

    private ValueTask<ExchangeReply> AskAsync(string from, ExchangeMessage message) =>
        settings.Handler is IAsyncBusinessHandler later
            ? later.OnExchangeAsync(from, message)
            : ValueTask.FromResult(settings.Handler.OnExchange(from, message));
}
