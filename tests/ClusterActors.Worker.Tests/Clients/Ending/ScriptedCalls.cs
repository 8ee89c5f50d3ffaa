using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Configuration;
using ClusterActors.Worker.Clients.Dispatch;
using ClusterActors.Worker.Threads;

namespace ClusterActors.Worker.Tests.Clients.Ending;

public enum Dispatcher
{
    Inline,
    Blocking,
    Postponing,
    AsyncLoop,
    AsyncThread,
}

/// <summary>
/// A handler that echoes the first byte of each message when the script completes its call. The loop's thread stands in for the worker
/// thread and the thread pool. A blocking call is work that the worker thread has not run yet.
/// </summary>
internal class ScriptedCalls : IDeferringHandler
{
    private sealed class Asynchronous(ScriptedLoop loop, Dispatcher dispatcher, Action<string> note)
        : ScriptedCalls(loop, dispatcher, note), IAsyncBusinessHandler
    {
        bool IBusinessHandler.NeverBlocks => true;

        public ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
        {
            Begin(message.Memory.Span[0]);
            InCall.Value = this;
            _call = (new TaskCompletionSource(), cancellation);
            return new(_call.Value.Completion.Task);
        }
    }

    private sealed class LoopContext(ScriptedLoop loop) : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state) => loop.Post(() => d(state));
    }

    // AsyncDispatcher yields to the pool after a call. A context redirects that, but would also keep the call's own continuations from
    // running inline. It is therefore set only when those have left the call's execution context.
    private static readonly AsyncLocal<ScriptedCalls?> InCall = new(change =>
    {
        if (change is { PreviousValue: { _isCompleting: true } calls, CurrentValue: null })
            SynchronizationContext.SetSynchronizationContext(new LoopContext(calls._loop));
    });

    private readonly WorkerThread _thread = new(0);
    private readonly ScriptedLoop _loop;
    private readonly Dispatcher _dispatcher;
    private readonly Action<string> _note;
    private (TaskCompletionSource Completion, CancellationToken Cancellation)? _call;
    private bool _isCompleting;
    private bool _failsNext;

    private ScriptedCalls(ScriptedLoop loop, Dispatcher dispatcher, Action<string> note)
    {
        (_loop, _dispatcher, _note) = (loop, dispatcher, note);
        Threads.Publish(_thread);
    }

    public WorkerThreads Threads { get; } = new();

    public IClient? Client { get; private set; }

    /// <summary>The first byte of each message whose call has started.</summary>
    public List<byte> Handled { get; } = [];

    public int Disconnects { get; private set; }

    public bool NeverBlocks => _dispatcher == Dispatcher.Inline;

    public bool PostponesWhatBlocks => _dispatcher == Dispatcher.Postponing;

    public void OnSettled(IClient client)
    {
    }

    public bool IsAwaiting => _call is not null;

    public bool IsCancelled => _call is { Cancellation.IsCancellationRequested: true };

    public bool IsBlocking => this is not Asynchronous && HasThreadWork;

    public bool HasThreadWork => !QueueOf(_thread).IsEmpty;

    public static ScriptedCalls Create(ScriptedLoop loop, Dispatcher dispatcher, Action<string> note) =>
        dispatcher >= Dispatcher.AsyncLoop ? new Asynchronous(loop, dispatcher, note) : new ScriptedCalls(loop, dispatcher, note);

    public Func<Worker.Clients.ClientHandle, ClientDispatcher> ChooseDispatcher() =>
        ClientDispatcher.For(this, _dispatcher == Dispatcher.AsyncThread ? HandlerExecution.Threads : HandlerExecution.Auto);

    public void OnConnected(IClient client) => Client = client;

    public void OnMessage(IClient client, in ClientMessage message)
    {
        // Every second message blocks.
        if (PostponesWhatBlocks && !client.MayBlock && Handled.Count % 2 == 0)
        {
            client.Postpone();
            return;
        }

        Begin(message.Payload[0]);
        if (_failsNext)
            throw new InvalidOperationException();
        Reply();
    }

    public void OnDisconnected(IClient client)
    {
        Disconnects++;
        _note("OnDisconnected");
    }

    /// <summary>Ends the running call. One that is cancelled throws.</summary>
    public void Complete(bool fails)
    {
        if (_call is not var (completion, cancellation))
        {
            _failsNext = fails;
            RunThreadWork();
            _failsNext = false;
            return;
        }

        if (!fails && !IsCancelled)
            Reply();
        (_call, _isCompleting) = (null, true);
        if (fails)
            completion.SetException(new InvalidOperationException());
        else if (cancellation.IsCancellationRequested)
            completion.SetCanceled(cancellation);
        else
            completion.SetResult();
        _isCompleting = false;
        SynchronizationContext.SetSynchronizationContext(null);
    }

    public void RunThreadWork()
    {
        if (QueueOf(_thread).TryDequeue(out var work))
            work.Run();
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_queue")]
    private static extern ref ConcurrentQueue<ThreadWork> QueueOf(WorkerThread thread);

    private void Begin(byte message)
    {
        Handled.Add(message);
        _note($"handles {(char)message}");
    }

    private void Reply()
    {
        if (!Client!.Send(MessageKind.Text, [Handled[^1]]))
            _note("Send returns false");
    }
}
