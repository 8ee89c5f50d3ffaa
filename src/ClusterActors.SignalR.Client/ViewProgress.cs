namespace ClusterActors.SignalR.Client;

/// <summary>Knows which views one watch has received and handled, so that a call can wait for the view with its save. Thread-safe.</summary>
/// <remarks>
/// Streams and views are numbered from 1. A view has a call's save if it has the reply's epoch and at least its count, or if its stream was opened
/// after the reply. So a call asks for a new stream when the epochs differ. <c>view-state.ts</c> compares in the same way.
/// </remarks>
internal sealed class ViewProgress : IDisposable
{
    private sealed record Item(long Stream, ViewVersion? Version);

    // How long a call waits for its view after its reply, and then for a loop that may itself be waiting for that call.
    private static readonly TimeSpan ViewTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LoopTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private CancellationTokenSource _reopen = new();
    private TaskCompletionSource? _changed;
    private Item? _newest;
    private long _stream;
    private long _failedStream = -1;
    private long _received;
    private long _taken;
    private long _handled;
    private bool _hasEnded;

    /// <summary>The number of the view for which the reader's loop is running; <see langword="null"/> if it waits for one.</summary>
    public long? BusyWith
    {
        get
        {
            lock (_gate)
                return _taken > _handled ? _taken : null;
        }
    }

    /// <summary>Notes that a stream is about to be opened. The returned token asks for the next one.</summary>
    public CancellationToken NoteStream()
    {
        lock (_gate)
        {
            _stream++;
            return (_reopen = new()).Token;
        }
    }

    public void NoteFailure() => Change(() => _failedStream = _stream);

    /// <summary>Notes an item, which has only a version if the view has not changed.</summary>
    public void NoteItem(ViewVersion? version, bool hasChanged) => Change(() =>
    {
        _newest = new(_stream, version);
        _received += hasChanged ? 1 : 0;
    });

    /// <summary>Notes that the reader's loop gets the newest view.</summary>
    public void NoteTaken() => Change(() => _taken = _received);

    /// <summary>Notes that the reader's loop asks for the next view.</summary>
    public void NoteHandled() => Change(() => _handled = _taken);

    public void Dispose()
    {
        Change(() => _hasEnded = true);
        _reopen.Dispose();
    }

    /// <summary>Waits until the loop has handled a view with the save of a call. It never fails, because that call has succeeded.</summary>
    /// <param name="saved">The version of the call's reply.</param>
    /// <param name="busyAtCall">What <see cref="BusyWith"/> was when the call was made. That round of the loop may be the caller, so it is not awaited.</param>
    /// <param name="cancel">Ends the wait.</param>
    public async Task WaitAsync(ViewVersion saved, long? busyAtCall, CancellationToken cancel)
    {
        long streamAtReply;
        lock (_gate)
            streamAtReply = _stream;
        long? view = null;
        await UntilAsync(HasArrivedOrFailed, ViewTimeout, cancel).ConfigureAwait(false);
        if (view is not null)
            await UntilAsync(() => _handled >= view || (_taken > _handled && _taken == busyAtCall), LoopTimeout, cancel).ConfigureAwait(false);

        bool HasArrivedOrFailed()
        {
            // The views of a decorated room have no versions, so there is nothing to wait for.
            if (_newest is var (stream, version) && (version is null || stream > streamAtReply || version.Covers(saved)))
            {
                view = _received;
                return true;
            }

            // The call may have ended the cause of an earlier failure, so only that of a later stream counts.
            var hasOtherEpoch = _newest?.Stream == _stream && _newest.Version?.Epoch != saved.Epoch;
            if (_stream == streamAtReply && (hasOtherEpoch || _failedStream == _stream))
                _ = _reopen.CancelAsync();
            return _failedStream > streamAtReply;
        }
    }

    private async Task UntilAsync(Func<bool> condition, TimeSpan timeout, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(timeout);
        while (!limit.IsCancellationRequested)
        {
            Task changed;
            lock (_gate)
            {
                if (_hasEnded || condition())
                    return;
                changed = (_changed ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }

            await changed.WaitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void Change(Action change)
    {
        lock (_gate)
        {
            change();
            _changed?.SetResult();
            _changed = null;
        }
    }
}
