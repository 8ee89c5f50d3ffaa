using System.Buffers;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Exchange;
using ClusterActors.Actors.Groups;
using ClusterActors.Actors.Worker;
using ClusterActors.Actors.Worker.Threads;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Actors.Gateway.Clients;

/// <summary>The worker as business code sees it.</summary>
internal sealed class BusinessHost(ConnectionLimit clients, Broadcaster hubs) : IBusinessHost, ILocalGroups
{
    private const int MostUnderWay = 64;

    private int _underWay;

    public string Node { get; init; } = "";

    public int ClientCount => clients.Taken;

    public ILoggingAdapter Log { get; init; } = NoLogger.Instance;

    public CancellationToken Stopping { get; init; }

    /// <summary>What the worker keeps; <see langword="null"/>: nothing.</summary>
    public IDataStore? Store { get; init; }

    public IDataStore Data => Store ?? throw new InvalidOperationException(
        "This worker keeps no entries, because its handler does not say that it wants to: let its property UsesData return true.");

    /// <summary>The way to other workers; set before business code starts.</summary>
    public ExchangeDoor? Exchange { get; set; }

    /// <summary>The way to the groups; set before business code starts.</summary>
    public GroupDoor? Door { get; set; }

    public IGroups Groups => Door!;

    public bool SendToAll(MessageKind kind, ReadOnlySpan<byte> payload)
    {
        var opcode = ClientHandle.ToOpcode(kind);
        var scope = HandlerScope.OfThisThread;
        if (scope is { SendsAtOnce: true, Owe: { } owe })
        {
            Publish(opcode, payload, owe());
            return true;
        }

        if (scope.Client is not null)
        {
            FrameWriter.Write(scope.ToAll, opcode, payload);
            return true;
        }

        if (Interlocked.Increment(ref _underWay) > MostUnderWay)
        {
            Interlocked.Decrement(ref _underWay);
            return false;
        }

        Publish(opcode, payload, () => Interlocked.Decrement(ref _underWay));
        return true;
    }

    public bool SendToFleet(ExchangeMessage message)
    {
        var scope = HandlerScope.OfThisThread;
        if (scope.Client is null)
            return Exchange!.Publish(message, ExchangeUse.Clients, scope.Owe, Publish);

        // The other workers first: if that is refused, no client gets the message.
        return Exchange!.Publish(message, ExchangeUse.Clients, scope.Owe) && SendToAll(message.Kind, message.Payload.Span);
    }

    public ValueTask<bool> SendToFleetAsync(ExchangeMessage message, CancellationToken cancellation = default) =>
        Exchange!.Budget.SendAsync(() => SendToFleet(message), cancellation);

    public bool SendToGroup(string group, MessageKind kind, ReadOnlySpan<byte> payload, string? keepAs = null) =>
        Door!.Send(GroupName.OfGroup(group), kind, payload, keepAs, HandlerScope.OfThisThread.Owe);

    public bool SendToUser(string user, MessageKind kind, ReadOnlySpan<byte> payload) =>
        Door!.Send(GroupName.OfUser(user), kind, payload, null, HandlerScope.OfThisThread.Owe);

    public ValueTask<bool> SendToGroupAsync(
        string group, MessageKind kind, ReadOnlyMemory<byte> payload, string? keepAs = null, CancellationToken cancellation = default) =>
        Door!.Budget.SendAsync(() => SendToGroup(group, kind, payload.Span, keepAs), cancellation);

    public ValueTask<bool> SendToUserAsync(string user, MessageKind kind, ReadOnlyMemory<byte> payload, CancellationToken cancellation = default) =>
        Door!.Budget.SendAsync(() => SendToUser(user, kind, payload.Span), cancellation);

    public void SendToGroupHere(string group, string text, string id, string from) => Door!.SendHere(GroupName.OfGroup(group), text, id, from);

    public bool TellWorkers(ExchangeMessage message) => Exchange!.Publish(message, ExchangeUse.Handler, HandlerScope.OfThisThread.Owe);

    public ValueTask<bool> TellWorkersAsync(ExchangeMessage message, CancellationToken cancellation = default) =>
        Exchange!.Budget.SendAsync(() => TellWorkers(message), cancellation);

    public Task<ExchangeReply> ExchangeAsync(string to, ExchangeMessage message, TimeSpan? timeout = null) => Exchange!.SendAsync(to, message, timeout);

    /// <summary>Sends a message to every client, however many such messages are under way.</summary>
    /// <param name="message">It.</param>
    /// <param name="done">Called, on any thread, once it is on its way to all.</param>
    public void Publish(ExchangeMessage message, Action done) => Publish(ClientHandle.ToOpcode(message.Kind), message.Payload.Span, done);

    private void Publish(Opcode opcode, ReadOnlySpan<byte> payload, Action done)
    {
        using var frames = new OutputBuffer();
        FrameWriter.Write(frames, opcode, payload);
        hubs.Publish(frames, done);
    }
}

/// <summary>Where business code handles the messages of clients.</summary>
internal enum HandlerPlace
{
    /// <summary>On worker threads.</summary>
    Threads,

    /// <summary>On the loop that read them, up to one that it postpones because it may block: that one and the rest of its read go to a worker thread.</summary>
    LoopFirst,

    /// <summary>On the loop that read them.</summary>
    Loop,
}

/// <summary>
/// What business code writes while it handles a client's messages on this thread: answers to that client, and messages to all.
/// Both go out when the batch is done.
/// </summary>
internal sealed class HandlerScope
{
    [ThreadStatic]
    private static HandlerScope? _ofThisThread;

    /// <summary>The scope of the calling thread.</summary>
    public static HandlerScope OfThisThread => _ofThisThread ?? Begin();

    /// <summary>Whose messages are being handled; <see langword="null"/> outside a handler's call.</summary>
    public ClientHandle? Client { get; private set; }

    /// <summary>Takes the frames for that client.</summary>
    public IBufferWriter<byte>? Answers { get; private set; }

    /// <summary>The batch its messages are in; <see langword="null"/> on a loop.</summary>
    public ClientBatch? Batch { get; private set; }

    /// <summary>
    /// Owes the client that what the handler sends to many is on its way, and returns what to call when it is. <see langword="null"/> where nobody is there whom it
    /// could be owed to.
    /// </summary>
    public Func<Action>? Owe { get; private set; }

    /// <summary>Whether what the handler sends to all goes out at once: an asynchronous one may go on elsewhere before its call returns.</summary>
    public bool SendsAtOnce { get; private set; }

    /// <summary>Frames for all clients.</summary>
    public OutputBuffer ToAll { get; } = new();

    /// <summary>Writes the frames for other clients.</summary>
    public PushWriter Pushes { get; } = new();

    /// <summary>On a loop that has begun asynchronous calls: those of them that have yielded.</summary>
    public YieldedCalls? Yielded { get; set; }

    /// <summary>On a thread of the pool, while it takes such calls.</summary>
    public YieldRunner? Runner { get; set; }

    /// <summary>Begins to handle a client's messages.</summary>
    public void Enter(ClientHandle? client, IBufferWriter<byte>? answers, ClientBatch? batch = null, Func<Action>? owe = null, bool sendsAtOnce = false)
    {
        Owe = owe;
        SendsAtOnce = sendsAtOnce;
        Client = client;
        Answers = answers;
        Batch = batch;
    }

    /// <summary>Ends it.</summary>
    public void Leave()
    {
        Client = null;
        Answers = null;
        Batch = null;
        Owe = null;
        SendsAtOnce = false;
    }

    // Apart, so that the way of every message is short.
    private static HandlerScope Begin() => _ofThisThread = new HandlerScope();
}

/// <summary>
/// The batches that one round of a loop brings for the worker threads, handed over at its end in one piece for each thread: a
/// hop to another thread costs many times what a message costs.
/// </summary>
internal sealed class WorkerOutbox : IRoundEnd
{
    [ThreadStatic]
    private static WorkerOutbox? _ofThisThread;

    private readonly List<(WorkerThread Thread, ClientBatches Batches)> _open = [];

    /// <summary>The outbox of the loop that runs on the calling thread.</summary>
    public static WorkerOutbox OfThisThread => _ofThisThread ??= new WorkerOutbox();

    /// <summary>Adds a client's batch behind all earlier ones for the same thread.</summary>
    public void Add(WorkerThread thread, ClientBatch batch, Connection connection)
    {
        foreach (var (opened, batches) in _open)
        {
            if (opened != thread)
                continue;
            batches.Add(batch);
            return;
        }

        if (_open.Count == 0)
            connection.AtRoundEnd(this);
        var first = new ClientBatches(thread, connection.Loop);
        first.Add(batch);
        _open.Add((thread, first));
    }

    /// <inheritdoc/>
    public void RoundEnded()
    {
        foreach (var (thread, batches) in _open)
            thread.Post(batches);
        _open.Clear();
    }
}
