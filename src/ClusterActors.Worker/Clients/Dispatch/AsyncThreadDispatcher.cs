using ClusterActors.Actors.Worker;
using ClusterActors.Core.Telemetry;
using ClusterActors.Worker.Threads;

namespace ClusterActors.Worker.Clients.Dispatch;

/// <summary>Starts each call of an asynchronous handler on the client's worker thread (<c>worker.execution = threads</c>).</summary>
internal sealed class AsyncThreadDispatcher(ClientHandle client, IAsyncBusinessHandler handler) : AsyncDispatcher(client, handler), IThreadWork
{
    private ThreadAffinity _affinity = new(client.Context.Threads);
    private long _queuedAt;
    private int _calls;

    /// <inheritdoc/>
    public ClientDispatcher Dispatcher => this;

    /// <inheritdoc/>
    public bool Handle()
    {
        Context.Metrics.TimeInQueue.End(_queuedAt);
        return RunOffLoop(_calls);
    }

    /// <inheritdoc/>
    public override void LeaveRetiredThread()
    {
        if (!IsStarted && _affinity.Thread is not null)
            _affinity.Join();
    }

    /// <inheritdoc/>
    protected override void StartWaitingCalls()
    {
        if (_affinity.Join() is not { } thread)
        {
            Abandon();
            Client.Present?.CloseForShutdown();
            return;
        }

        // Messages that arrive from now on wait for the next turn, so that one client cannot occupy the thread.
        _calls = WaitingCount;
        _queuedAt = Context.Metrics.TimeInQueue.Begin();
        WorkerOutbox.OfThisThread.Add(thread, this, Connection);
    }

    /// <inheritdoc/>
    protected override void OnIdle(bool isEnded)
    {
        if (isEnded)
            _affinity.Thread?.Leave();
        else
            LeaveRetiredThread();
    }
}
