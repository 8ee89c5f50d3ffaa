using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Actors.Gateway.Clients;

/// <summary>
/// Has the asynchronous calls of one client go on in the thread pool, without waking a thread for each call that yields (<see cref="Task.Yield"/>): the calls of
/// one round of a loop go there together, and one that yields there again goes on on the same thread.
/// </summary>
/// <remarks>
/// Each client has its own, since .NET runs a continuation in place when its context is the current one: a call that completes a task would run on its loop what
/// another client's call has behind an await.
/// </remarks>
internal sealed class HandlerContext : SynchronizationContext
{
    private sealed class Continuation(HandlerContext context, SendOrPostCallback callback, object? state) : IThreadPoolWorkItem
    {
        // The pool takes the context off its thread again.
        public void Execute()
        {
            SetSynchronizationContext(context);
            callback(state);
        }
    }

    /// <inheritdoc/>
    public override void Post(SendOrPostCallback d, object? state)
    {
        var continuation = new Continuation(this, d, state);
        var scope = HandlerScope.OfThisThread;
        if (Current == this && scope.Runner is { } runner)
            runner.Keep(continuation);
        else if (Current == this && scope.Yielded is { } calls)
            calls.Add(continuation);
        else
            ThreadPool.UnsafeQueueUserWorkItem(continuation, preferLocal: false);
    }

    /// <inheritdoc/>
    public override SynchronizationContext CreateCopy() => this;
}

/// <summary>
/// The calls of one loop's clients that have yielded. One thread of the pool takes them in their order. When business code computes or blocks on that
/// thread it is relieved, and the calls that wait go to the pool one by one.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "A timer that is not running holds nothing, and it runs only while there are calls.")]
internal sealed class YieldedCalls : IRoundEnd
{
    private static readonly TimeSpan WatchInterval = TimeSpan.FromMilliseconds(10);

    private readonly ConcurrentQueue<IThreadPoolWorkItem> _calls = new();
    private readonly ConcurrentQueue<ClientHandle> _pushed = new();
    private readonly Timer _watch;
    private YieldRunner? _runner;
    private YieldRunner? _seen;
    private int _isWatched;
    private bool _isGathering;

    public YieldedCalls(IoLoop loop)
    {
        Loop = loop;
        _watch = new Timer(static calls => ((YieldedCalls)calls!).Watch(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The loop whose clients they are of.</summary>
    public IoLoop Loop { get; }

    /// <summary>How many were added so far. On the thread of the loop.</summary>
    public int Added { get; private set; }

    /// <summary>Adds a call, which goes on at the end of the round at the latest. On the thread of the loop.</summary>
    public void Add(IThreadPoolWorkItem call)
    {
        Added++;
        _calls.Enqueue(call);
        if (!_isGathering)
            Loop.AtRoundEnd(this);
        _isGathering = true;
        BeginWatch();
    }

    public bool TryTake([MaybeNullWhen(false)] out IThreadPoolWorkItem call) => _calls.TryDequeue(out call);

    /// <inheritdoc/>
    public void RoundEnded()
    {
        _isGathering = false;
        StartRunner();
    }

    /// <summary>A client has something to be sent, of which its connection is to hear soon.</summary>
    public void Gather(ClientHandle client) => _pushed.Enqueue(client);

    /// <summary>Has the connections hear of what waits for them.</summary>
    public void SendGathered()
    {
        while (_pushed.TryDequeue(out var client))
            client.AnnouncePushes();
        Loop.WakeIfSleeping();
    }

    /// <summary>Hands each call that waits to the pool.</summary>
    public void Scatter()
    {
        for (var left = _calls.Count; left > 0 && TryTake(out var call); left--)
            ThreadPool.UnsafeQueueUserWorkItem(call, preferLocal: false);
    }

    /// <summary>A thread stops taking them.</summary>
    public void Leave(YieldRunner runner)
    {
        // In this order: a round that ends behind this finds no runner and starts another one.
        if (Interlocked.CompareExchange(ref _runner, null, runner) == runner)
            StartRunner();
    }

    private void StartRunner()
    {
        if (_calls.IsEmpty || Volatile.Read(ref _runner) is not null)
            return;
        var runner = new YieldRunner(this);
        if (Interlocked.CompareExchange(ref _runner, runner, null) is not null)
            return;
        ThreadPool.UnsafeQueueUserWorkItem(runner, preferLocal: false);
        BeginWatch();
    }

    private void BeginWatch()
    {
        if (Volatile.Read(ref _isWatched) == 0 && Interlocked.Exchange(ref _isWatched, 1) == 0)
            _watch.Change(WatchInterval, Timeout.InfiniteTimeSpan);
    }

    // Also finds calls that wait for the end of a round that does not come, because business code blocks the loop until they are done.
    private void Watch()
    {
        if (Volatile.Read(ref _runner) is { } runner && runner == _seen)
            runner.Relieve();
        StartRunner();
        _seen = Volatile.Read(ref _runner);
        Interlocked.Exchange(ref _isWatched, 0);
        if (!_calls.IsEmpty || Volatile.Read(ref _runner) is not null)
            BeginWatch();
    }
}

/// <summary>
/// A thread of the pool while it takes yielded calls. What they send waits until the thread has taken all that is at hand, but no longer than a hop to the
/// loop costs: most of it returns with the client's batch in that time. Once it is relieved it holds nothing back any more.
/// </summary>
internal sealed class YieldRunner(YieldedCalls calls) : IThreadPoolWorkItem
{
    // Calls count as computing when so many took longer than a hop; a single one may have lost its processor.
    private const int MostSlow = 3;

    private static readonly long LongestWait = Stopwatch.Frequency / 10_000;

    private IThreadPoolWorkItem? _kept;
    private volatile bool _isRelieved;

    /// <inheritdoc/>
    public void Execute()
    {
        var scope = HandlerScope.OfThisThread;
        scope.Runner = this;
        var now = Stopwatch.GetTimestamp();
        for (var (sent, slow) = (now, 0); !_isRelieved && calls.TryTake(out var call);)
        {
            call.Execute();

            // Once only: a call that yields for ever must not keep the others waiting.
            RunKept();
            ReleaseKept();
            var before = now;
            now = Stopwatch.GetTimestamp();
            if (now - before > LongestWait && ++slow == MostSlow)
                Relieve();
            if (now - sent < LongestWait)
                continue;
            calls.SendGathered();
            sent = now;
        }

        scope.Runner = null;
        calls.SendGathered();
        calls.Leave(this);
    }

    /// <summary>The call that runs here has yielded: it goes on here next.</summary>
    public void Keep(IThreadPoolWorkItem continuation)
    {
        if (Interlocked.CompareExchange(ref _kept, continuation, null) is not null)
            ThreadPool.UnsafeQueueUserWorkItem(continuation, preferLocal: false);
        else if (_isRelieved)
            ReleaseKept();
    }

    /// <summary>Goes on with the call that has just yielded here, if one has.</summary>
    public void RunKept() => TakeKept()?.Execute();

    /// <summary>A client has something to be sent, of which its connection is to hear soon.</summary>
    public void Gather(ClientHandle client)
    {
        calls.Gather(client);
        if (_isRelieved)
            calls.SendGathered();
    }

    /// <summary>Gives a batch back to the connection of its client, which hears of it soon.</summary>
    /// <returns>Whether that is on the loop that the calls come from; otherwise it is to be told at once.</returns>
    public bool TryGiveBack(ClientBatch batch, IoLoop loop)
    {
        if (loop != calls.Loop)
            return false;
        loop.PostForNextRound(batch);
        if (_isRelieved)
            loop.WakeIfSleeping();
        return true;
    }

    /// <summary>Has everything go on that waits for this thread. Called on any thread.</summary>
    public void Relieve()
    {
        // The thread looks at the flag after it has held something back: one of the two finds that.
        _isRelieved = true;
        Interlocked.MemoryBarrier();
        ReleaseKept();
        calls.SendGathered();
        calls.Scatter();
        calls.Leave(this);
    }

    private IThreadPoolWorkItem? TakeKept() => Volatile.Read(ref _kept) is null ? null : Interlocked.Exchange(ref _kept, null);

    private void ReleaseKept()
    {
        if (TakeKept() is { } continuation)
            ThreadPool.UnsafeQueueUserWorkItem(continuation, preferLocal: false);
    }
}
