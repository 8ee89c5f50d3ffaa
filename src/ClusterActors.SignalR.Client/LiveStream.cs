using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Threading.Channels;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR.Client;

/// <summary>Keeps one stream of a hub open whenever there is a connection and the reader has room.</summary>
/// <remarks>
/// SignalR buffers a stream without a limit. So a task takes each item as it arrives, and puts it into a backlog. When that is
/// full, the stream is closed until the reader has caught up. The user's callbacks are in the backlog too, so they never overlap.
/// </remarks>
internal abstract partial class LiveStream(StreamSource source, LiveOptions options)
{
    public const int MaxBacklog = 1000;

    // A stream that has lasted this long resets the delay of retries, and counts as live also without an item.
    private static readonly TimeSpan StableTime = TimeSpan.FromSeconds(5);

    // A client can open its stream before the one-way call that admits its user has arrived. So the first such refusal gets a second chance.
    private static readonly TimeSpan AdmissionDelay = TimeSpan.FromMilliseconds(500);

    // An instance that has no capacity for a stream gets this pause in addition to the usual one.
    private static readonly TimeSpan OverloadDelay = TimeSpan.FromSeconds(1);

    private readonly ConnectionMonitor _monitor = ConnectionMonitor.Of(source.Connection);
    private readonly Channel<object> _backlog = Channel.CreateUnbounded<object>();
    private volatile LiveStatus _status = LiveStatus.Opening;
    private Exception? _lastReported;
    private bool _mayAwaitAdmission = true;

    protected StreamSource Source => source;

    protected LiveOptions Options => options;

    protected JsonSerializerOptions Json => options.ChosenJson ?? source.Json;

    /// <summary>Whether a stream that works can have no item.</summary>
    protected virtual bool MayBeSilent => false;

    /// <summary>Returns the items of the backlog, and runs its callbacks. Call it once.</summary>
    protected async IAsyncEnumerable<object> ReadBacklogAsync([EnumeratorCancellation] CancellationToken cancel)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var running = RunAsync(stop.Token);
        try
        {
            await foreach (var item in _backlog.Reader.ReadAllAsync(cancel).ConfigureAwait(false))
            {
                cancel.ThrowIfCancellationRequested();
                if (item is Action callback)
                    callback();
                else
                    yield return item;
            }
        }
        finally
        {
            await stop.CancelAsync().ConfigureAwait(false);
            await running.ConfigureAwait(false);
        }
    }

    /// <summary>Called before each stream. The returned token replaces that stream immediately, or ends the pause after its failure.</summary>
    protected virtual CancellationToken PrepareStream() => default;

    /// <summary>Called when a stream has failed for a reason other than a lost connection.</summary>
    protected virtual void NoteFailure()
    {
    }

    protected abstract IAsyncEnumerable<object?> Open(CancellationToken close);

    /// <summary>Handles an item of the stream. Returns false if the backlog has no room for it.</summary>
    protected abstract bool TryReceive(object? item);

    /// <summary>Handles a failure after which the next stream can continue immediately. Returns the callback that tells the user, or else null.</summary>
    protected virtual Action? Recover(Exception failure) => null;

    protected void Enqueue(object item) => _backlog.Writer.TryWrite(item);

    // An application's own hub ends its message with the code.
    private static bool HasCode(Exception? failure, string code) =>
        failure is StreamException known ? known.Code == code : failure is HubException && failure.Message.EndsWith($" ({code})", StringComparison.Ordinal);

    private static bool IsOverloaded(Exception failure) => HasCode(failure, "overloaded");

    private static LiveStatus StatusAfter(Exception failure) => failure switch
    {
        StreamException known => new(known.IsRefusal ? LiveState.Refused : LiveState.Reconnecting, failure),
        HubException when !IsOverloaded(failure) && !UnintendedError().IsMatch(failure.Message) => new(LiveState.Refused, failure),
        HubException or InvalidDataException => new(LiveState.Reconnecting, failure),

        // The connection is lost, and has its own status.
        _ => LiveStatus.Opening,
    };

    // The words of SignalR, and of this class, for an end that the hub has not meant for its client.
    [GeneratedRegex(
        @"^(An (unexpected error occurred invoking '[^']*' on the server|error occurred on the server while streaming results)\.(?! HubException: )"
        + @"|The server (closed the connection with the following error: |ended the stream\.\z))")]
    private static partial Regex UnintendedError();

    private async Task RunAsync(CancellationToken stop)
    {
        try
        {
            _monitor.Set(this, _status);
            await KeepOpenAsync(stop).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            _backlog.Writer.Complete(failure);
        }
        finally
        {
            _monitor.Remove(this);
        }
    }

    private async Task KeepOpenAsync(CancellationToken stop)
    {
        var failures = 0L;
        while (true)
        {
            while (_monitor.GetOutage() is { } outage)
            {
                failures = 0;
                if (outage is { State: LiveState.Refused, Error: { } refusal })
                    Report(refusal);
                await _monitor.PauseAsync(stop).ConfigureAwait(false);
            }

            using var round = CancellationTokenSource.CreateLinkedTokenSource(stop, PrepareStream());
            var openedAt = Stopwatch.GetTimestamp();
            var failure = await StreamAsync(round.Token).ConfigureAwait(false);
            stop.ThrowIfCancellationRequested();
            if (round.IsCancellationRequested)
                continue;
            if (Stopwatch.GetElapsedTime(openedAt) >= StableTime)
                (failures, _mayAwaitAdmission) = (0, false);

            if (failure is not null)
                await Task.Delay(HandleFailure(failure, ref failures), round.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stop.ThrowIfCancellationRequested();
            if (failure is null || _backlog.Reader.Count >= MaxBacklog)
                await WaitForReaderAsync(stop).ConfigureAwait(false);
        }
    }

    /// <summary>Tells the reader of a stream's failure, and returns the pause before the next stream.</summary>
    private TimeSpan HandleFailure(Exception failure, ref long failures)
    {
        if (Recover(failure) is { } callback)
        {
            // A busy history is trimmed again while the reader waits, so only a series of refusals is delayed.
            Enqueue(callback);
            return failures++ < 3 ? TimeSpan.Zero : RetryForever.DelayAfter(0);
        }

        if (_mayAwaitAdmission && HasCode(failure, "forbidden"))
        {
            _mayAwaitAdmission = false;
            if (_status.State == LiveState.Live)
                SetStatus(LiveStatus.Opening);
            return AdmissionDelay;
        }

        SetStatus(StatusAfter(failure));
        Report(failure);
        if (_status.Error is not null)
            NoteFailure();
        return RetryForever.DelayAfter(failures++) + (IsOverloaded(failure) ? OverloadDelay : TimeSpan.Zero);
    }

    /// <summary>Reads one stream. Returns its failure, or null if it was closed because the backlog is full.</summary>
    private async Task<Exception?> StreamAsync(CancellationToken stop)
    {
        using var close = CancellationTokenSource.CreateLinkedTokenSource(stop);
        using var stable = new CancellationTokenSource(!MayBeSilent ? Timeout.InfiniteTimeSpan : _status.Error is null ? TimeSpan.Zero : StableTime);
        using var becomingLive = stable.Token.Register(() => SetStatus(LiveStatus.Live));
        var items = Open(close.Token).GetAsyncEnumerator(close.Token);
        try
        {
            while (await items.MoveNextAsync().ConfigureAwait(false))
            {
                _mayAwaitAdmission = false;
                if (!TryReceive(items.Current))
                    return null;
                SetStatus(LiveStatus.Live);
            }

            return new HubException("The server ended the stream.");
        }
        catch (Exception failure)
        {
            return failure;
        }
        finally
        {
            // This ends the stream on the server too.
            await close.CancelAsync().ConfigureAwait(false);
            await items.DisposeAsync().ConfigureAwait(false);
        }
    }

    private async Task WaitForReaderAsync(CancellationToken stop)
    {
        var caughtUp = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Enqueue(new Action(caughtUp.SetResult));
        await caughtUp.Task.WaitAsync(stop).ConfigureAwait(false);
    }

    // A cancellation means that the connection was stopped. A close with an error is seen twice: by the stream, and as the outage.
    private void Report(Exception failure)
    {
        if (failure is OperationCanceledException || failure == _lastReported)
            return;
        _lastReported = failure;
        Enqueue(new Action(() => options.OnError(failure)));
    }

    private void SetStatus(LiveStatus status)
    {
        if (ReferenceEquals(status, _status))
            return;
        _status = status;
        _monitor.Set(this, status);
    }
}
