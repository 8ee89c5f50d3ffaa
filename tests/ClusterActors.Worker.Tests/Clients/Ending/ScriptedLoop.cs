using System.Net.Sockets;
using Akka.Actor;
using Akka.Dispatch;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Loops;
using ClusterActors.Transport.Polling;

namespace ClusterActors.Worker.Tests.Clients.Ending;

/// <summary>
/// A real event loop whose poller and clock a script controls. The script runs on the loop's thread whenever the loop would sleep,
/// so every run takes the same course.
/// </summary>
internal sealed class ScriptedLoop : IPoller
{
    private readonly SemaphoreSlim _wakeUp = new(0);
    private readonly IoLoop _loop;
    private readonly Lane _lane;
    private TaskCompletionSource? _settled;
    private IChannelHandler? _handler;
    private bool? _readable;

    public ScriptedLoop()
    {
        _loop = new IoLoop(0, this, Clock, _ => { });
        _lane = new Lane(0, _loop);
    }

    public ScriptedClock Clock { get; } = new();

    public LoopGroup Group { get; } = new(new ConnectionSettings());

    /// <summary>The channel of the next connection.</summary>
    public IChannel? Channel { get; set; }

    /// <summary>Starts the loop, runs a script on its thread, and stops it.</summary>
    public async Task RunAsync(ActorSystem system, Func<Task> script)
    {
        LaneDispatcherConfigurator.Register(system, _lane);
        _loop.Take(_lane, () => { });
        _loop.Start();
        try
        {
            var supervisor = system.ActorOf(LaneSupervisor.Props(_lane, Group));
            await supervisor.Ask<ActorIdentity>(new Identify(null), Eventually.Limit);
            Group.Publish(_lane, supervisor);
            var started = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
            Post(() => started.SetResult(script()));
            await (await started.Task).ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
        finally
        {
            await system.Terminate().WaitAsync(Eventually.Limit);
            _loop.Stop();
        }
    }

    /// <summary>Runs work on the loop. The actors that it notifies run afterwards, as they do for work of another thread.</summary>
    public void Post(Action work) => _loop.Post(new ActionRunnable(work));

    /// <summary>Completes, on the loop's thread, when the loop has nothing left to do.</summary>
    public Task SettleAsync() => (_settled = new TaskCompletionSource()).Task;

    /// <summary>Reports input, or its end, in the next round.</summary>
    public void ReportReadable(bool ending) => _readable = ending;

    public IChannel Register(Socket socket, IChannelHandler handler)
    {
        _handler = handler;
        return Channel!;
    }

    public void Wait(int milliseconds)
    {
        if (milliseconds == 0 || _readable is not null)
            return;
        if (Interlocked.Exchange(ref _settled, null) is { } settled)
            settled.SetResult();
        else
            _wakeUp.Wait(milliseconds);
    }

    public bool Dispatch()
    {
        var readable = _readable;
        _readable = null;
        if (readable is { } ending)
            _handler!.OnReadable(ending);
        return false;
    }

    public void Wake()
    {
        if (!_loop.IsCurrent)
            _wakeUp.Release();
    }

    public void Detach(IChannel channel) => throw new NotSupportedException();

    public void Attach(IChannel channel) => throw new NotSupportedException();

    public void Dispose()
    {
    }
}

/// <summary>A clock that counts milliseconds and has one timer, that of the rate limit.</summary>
internal sealed class ScriptedClock : TimeProvider, ITimer
{
    private Action? _callback;

    public long Now { get; private set; }

    /// <summary>When the timer fires; <see cref="long.MaxValue"/> if it is not set.</summary>
    public long TimerDue { get; private set; } = long.MaxValue;

    public override long TimestampFrequency => 1000;

    public override long GetTimestamp() => Now;

    public void Advance(long milliseconds)
    {
        Now += milliseconds;
        if (Now < TimerDue)
            return;
        TimerDue = long.MaxValue;
        _callback!();
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        _callback = () => callback(state);
        return this;
    }

    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        TimerDue = Now + (long)dueTime.TotalMilliseconds;
        return true;
    }

    public void Dispose() => TimerDue = long.MaxValue;

    public ValueTask DisposeAsync() => throw new NotSupportedException();
}
