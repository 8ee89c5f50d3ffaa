using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using ClusterActors.Actors.Metrics;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Frames;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Actors.Gateway.Clients;

/// <summary>A client in the hands of business code.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A source without a timer that is cancelled holds nothing.")]
internal sealed class ClientHandle(Connection connection, IActorRef actor, int outputLimit) : IClient
{
    /// <summary>Frames were pushed: <see cref="TakePushes"/>.</summary>
    internal sealed record PushesWait : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static PushesWait Instance { get; } = new();
    }

    /// <summary>More waits for the client than may: it is closed at once.</summary>
    internal sealed record Overrun : INoSerializationVerificationNeeded, IDeadLetterSuppression
    {
        public static Overrun Instance { get; } = new();
    }

    /// <summary>Business code wants the connection closed.</summary>
    internal sealed record CloseAsked(string Reason) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private Push? _pushes;
    private int _pushed;
    private int _groups;
    private int _sentMessages;
    private long _sentBytes;
    private volatile bool _gone;
    private volatile bool _isFull;
    private int _isToAnnounce;
    private CancellationTokenSource? _life;

    public long Id => connection.Id.Value;

    public IPEndPoint Remote => connection.Remote;

    public ClientAdmission Admission { get; set; } = ClientAdmission.Anonymous;

    /// <summary>Whether the client takes compressed messages.</summary>
    internal bool Compresses { get; set; }

    public object? State { get; set; }

    /// <summary>Who serves the connection, while it is open. On the thread of its loop.</summary>
    internal ClientActor? Present { get; set; }

    /// <summary>Number of the lane that the connection is on.</summary>
    internal int Lane => connection.LaneNumber;

    /// <summary>Whether nothing can be sent any more.</summary>
    internal bool IsGone => _gone;

    /// <summary>Whether something was pushed and is not in the connection's output.</summary>
    internal bool HasPushes => Volatile.Read(ref _pushes) is not null;

    /// <summary>Cancelled when the client is gone; for asynchronous handlers.</summary>
    internal CancellationToken Cancellation => _life?.Token ?? default;

    /// <summary>Where the calls of an asynchronous handler go on that began on the loop.</summary>
    internal HandlerContext? Context { get; private set; }

    public bool MayBlock
    {
        get
        {
            var scope = HandlerScope.OfThisThread;
            return scope.Client != this || scope.Batch is { IsOnLoop: false };
        }
    }

    public bool Send(MessageKind kind, ReadOnlySpan<byte> payload)
    {
        if (_gone)
            return false;
        var opcode = ToOpcode(kind);
        var scope = HandlerScope.OfThisThread;
        if (scope.Client != this)
            return PushFrame(scope, opcode, payload);
        WriteFrame(scope.Answers!, opcode, payload);
        _sentMessages++;
        _sentBytes += payload.Length;
        return true;
    }

    public IDeferral Defer() => BatchInHand().Defer();

    public void Postpone() => BatchInHand().Postpone();

    public void Close(string reason) => actor.Tell(new CloseAsked(reason), ActorRefs.NoSender);

    internal static Opcode ToOpcode(MessageKind kind) => kind == MessageKind.Text ? Opcode.Text : Opcode.Binary;

    /// <summary>Tells the actor of the connection something.</summary>
    internal void Tell(object message) => actor.Tell(message, ActorRefs.NoSender);

    /// <summary>Gives the batch back to the client's connection, which takes with it what was pushed.</summary>
    internal void GiveBack(ClientBatch batch)
    {
        Volatile.Write(ref _isToAnnounce, 0);
        if (HandlerScope.OfThisThread.Runner?.TryGiveBack(batch, connection.Loop) != true)
            connection.Post(batch);
    }

    /// <summary>Tells the connection that its batch is back.</summary>
    internal void Return(ClientBatch batch) => connection.Tell(batch);

    /// <summary>Has the connection take what was pushed, unless it has come back to it meanwhile.</summary>
    internal void AnnouncePushes()
    {
        if (Interlocked.Exchange(ref _isToAnnounce, 0) == 1)
            actor.Tell(PushesWait.Instance, ActorRefs.NoSender);
    }

    /// <summary>Counts what was sent while messages of the client were handled, since the last call. On the thread of its loop, while no batch is under way.</summary>
    internal void CountSent(ClientCounters counters)
    {
        if (_sentMessages == 0)
            return;
        counters.Sent(_sentMessages, _sentBytes);
        _sentMessages = 0;
        _sentBytes = 0;
    }

    /// <summary>Counts the groups that the client is in, or is to be in.</summary>
    /// <returns>How many there are then.</returns>
    internal int CountGroups(int more) => Interlocked.Add(ref _groups, more);

    /// <summary>Takes what was pushed, the oldest first.</summary>
    internal Push? TakePushes()
    {
        if (Volatile.Read(ref _pushes) is null)
            return null;
        Push? first = null;
        for (var push = Interlocked.Exchange(ref _pushes, null); push is not null;)
            (push.Next, first, push) = (first, push, push.Next);
        return first;
    }

    /// <summary>Moves what was pushed into the connection's output. On the thread of its loop.</summary>
    /// <param name="isOpen">Whether frames may be sent; otherwise they are dropped.</param>
    /// <param name="counters">Where they are counted.</param>
    /// <param name="highWater">Bytes of output above which the handler is to wait with the next message.</param>
    internal void WritePushes(bool isOpen, ClientCounters counters, int highWater)
    {
        for (var push = TakePushes(); push is not null; push = push.Next)
        {
            var frames = push.Take(out var messages, out var bytes);
            if (isOpen && !connection.IsClosing)
            {
                connection.Output.Write(frames);
                counters.Sent(messages, bytes);
            }

            _isFull = connection.PendingOutput > highWater;
            Interlocked.Add(ref _pushed, -frames.Length);
            push.Release();
        }
    }

    /// <summary>Whether so many answers wait for the client that its next message is to wait until it has taken them. May be called on any thread.</summary>
    /// <param name="highWater">Bytes on their way to the connection's output up to which it does not.</param>
    internal bool HoldsBack(int highWater) => _isFull || Volatile.Read(ref _pushed) > highWater;

    /// <summary>The client has taken most of what waited for it.</summary>
    internal void HasRoom() => _isFull = false;

    /// <summary>Its handler is asynchronous, and hears of the client's end while it waits.</summary>
    internal void BeginLife() => (_life, Context) = (new CancellationTokenSource(), new HandlerContext());

    /// <summary>The connection is over: nothing can be sent any more.</summary>
    internal void Gone()
    {
        _gone = true;
        EndLife();
    }

    /// <summary>Nobody is left whom an answer would reach. Whoever waits for that goes on elsewhere than on this thread.</summary>
    internal void EndLife() => _ = _life?.CancelAsync();

    private ClientBatch BatchInHand()
    {
        var scope = HandlerScope.OfThisThread;
        return scope.Client == this && scope.Batch is { } batch
            ? batch
            : throw new InvalidOperationException(
                "A client's messages are deferred and postponed only within OnMessage for that client, by a handler that may block at times: NeverBlocks must be false.");
    }

    private void WriteFrame(IBufferWriter<byte> writer, Opcode opcode, ReadOnlySpan<byte> payload)
    {
        if (Compresses)
            MessageDeflate.Write(writer, opcode, payload);
        else
            FrameWriter.Write(writer, opcode, payload);
    }

    private bool PushFrame(HandlerScope scope, Opcode opcode, ReadOnlySpan<byte> payload)
    {
        if (Volatile.Read(ref _pushed) > outputLimit)
        {
            _gone = true;
            actor.Tell(Overrun.Instance, ActorRefs.NoSender);
            return false;
        }

        var frame = Compresses ? scope.Pushes.Compress(opcode, payload) : scope.Pushes.Frame(opcode, payload);
        Interlocked.Add(ref _pushed, frame.Count);
        if (Volatile.Read(ref _pushes) is { } last && last.TryExtend(frame, payload.Length))
            return true;
        var push = new Push(frame, payload.Length, PushWriter.IsRented(frame));
        Push? before;
        do
        {
            push.Next = before = Volatile.Read(ref _pushes);
        }
        while (Interlocked.CompareExchange(ref _pushes, push, before) != before);

        // Whoever was first announces all that are taken together.
        if (before is not null)
            return true;
        Volatile.Write(ref _isToAnnounce, 1);
        if (scope.Runner is { } runner)
            runner.Gather(this);
        else
            AnnouncePushes();
        return true;
    }
}
