using System.Buffers;
using ClusterActors.Actors.Worker;
using ClusterActors.Worker.Threads;

namespace ClusterActors.Worker.Clients.Dispatch;

/// <summary>
/// Calls a synchronous handler on the client's worker thread, in batches. While one batch is with the handler, the messages
/// that arrive are collected in a second one.
/// </summary>
internal class BlockingDispatcher(ClientHandle client) : ClientDispatcher(client)
{
    private ThreadAffinity _affinity = new(client.Context.Threads);
    private ClientBatch? _current;
    private ClientBatch? _next;
    private ClientBatch? _last;
    private Stage _stage;

    private enum Stage
    {
        Idle,
        Handling,
        WaitingForOutput,
    }

    /// <inheritdoc/>
    public override bool IsBusy => _stage != Stage.Idle;

    /// <inheritdoc/>
    public override bool WantsInput => _next is not { HasCapacity: false };

    /// <inheritdoc/>
    public override bool OwesMessages => IsBusy || base.OwesMessages;

    /// <summary>The batch that is handled next, or is being handled.</summary>
    protected ClientBatch Current => _current ??= CreateBatch();

    /// <inheritdoc/>
    public override void Connect() => Current.IsFirst = true;

    /// <inheritdoc/>
    public override bool Receive(MessageKind kind, ReadOnlySpan<byte> payload)
    {
        var batch = IsBusy ? _next ??= CreateBatch() : Current;
        batch.Add(kind, payload);
        return batch.HasCapacity;
    }

    /// <inheritdoc/>
    public override void EndRead()
    {
        if (_stage == Stage.Idle && _current is { IsUnfinished: true })
            StartNextBatch();
    }

    /// <inheritdoc/>
    public override void Disconnect(bool wasExpelled)
    {
        // The last call needs a batch of its own, because the current one may be running. The thread takes them in order.
        if ((_affinity.Thread ?? _affinity.Join()) is { } thread)
            WorkerOutbox.OfThisThread.Add(thread, _last = new ClientBatch(Client, this) { IsLast = true }, Connection);
        else
            Context.Work.End();
        if (_stage != Stage.Handling)
            SkipWaitingMessages();
    }

    /// <inheritdoc/>
    public override void LeaveRetiredThread()
    {
        if (_stage != Stage.Handling && _affinity.Thread is not null && !Client.IsGone)
            _affinity.Join();
    }

    /// <inheritdoc/>
    protected override void Resume()
    {
        if (_stage == Stage.Handling && Current.IsDone)
            CollectResults(Current);
        if (_stage == Stage.WaitingForOutput)
            StartNextBatch();
        if (_last is { IsDone: true } last)
            End(last);
    }

    protected virtual ClientBatch CreateBatch() => new(Client, this);

    /// <summary>Has the handler called for the remaining messages of a batch.</summary>
    protected virtual void Start(ClientBatch batch)
    {
        if (_affinity.Join() is not { } thread)
        {
            SkipWaitingMessages();
            Client.Present?.CloseForShutdown();
            return;
        }

        batch.MarkQueued();
        WorkerOutbox.OfThisThread.Add(thread, batch, Connection);
    }

    /// <summary>Notes that the current batch is with the handler.</summary>
    protected void MarkHandling() => _stage = Stage.Handling;

    private void StartNextBatch()
    {
        if (Client.IsGone)
        {
            SkipWaitingMessages();
            return;
        }

        if (!Current.IsUnfinished)
        {
            Current.Reset();
            if (_next is { IsUnfinished: true })
                (_current, _next) = (_next, _current);
        }

        _stage = !Current.IsUnfinished ? Stage.Idle
            : !Current.IsFirst && Client.WaitForOutput() ? Stage.WaitingForOutput
            : Stage.Handling;
        if (_stage == Stage.Handling)
            Start(Current);
        else
            LeaveRetiredThread();
    }

    private void CollectResults(ClientBatch batch)
    {
        Client.WritePushes();
        if (!Client.IsGone)
        {
            if (batch.Replies.Length > 0)
                Connection.Output.Write(batch.Replies.Pending);
            if (batch.IsDeferred)
                batch.Settle(Connection.Output);
        }

        Client.CountSent();
        batch.Continue();
        _stage = Stage.WaitingForOutput;
        if (batch.Failure is not { } failure)
            return;
        Fail(failure);
        SkipWaitingMessages();
    }

    private void SkipWaitingMessages()
    {
        CountSkipped((_current?.Remaining ?? 0) + (_next?.Remaining ?? 0));
        _current?.Reset();
        _next?.Reset();
        _stage = Stage.Idle;
    }

    private void End(ClientBatch last)
    {
        _last = null;
        if (last.Failure is { } failure)
            Context.Failures.LastCall(failure, Client.Id);
        _affinity.Thread!.Leave();
        Context.Work.End();
    }
}
