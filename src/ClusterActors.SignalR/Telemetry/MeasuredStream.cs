using System.Diagnostics;
using ClusterActors.Core.Telemetry;

namespace ClusterActors.SignalR.Telemetry;

/// <summary>Counts a stream as open from the call of its hub method until its end or that of its connection, and then as one call. Thread-safe.</summary>
internal sealed class MeasuredStream : ObservedStream
{
    private readonly HubMethodMeter _meter;
    private readonly CancellationToken _disconnected;
    private readonly CancellationTokenRegistration _registration;
    private int _hasEnded;

    public MeasuredStream(HubMethodMeter meter, CancellationToken disconnected)
    {
        _meter = meter;
        _disconnected = disconnected;
        meter.StreamOpened();

        // A stream that ignores its cancellation would otherwise count as open for ever.
        _registration = disconnected.UnsafeRegister(static stream => ((MeasuredStream)stream!).End(CallResult.Canceled, failure: null), this);
    }

    /// <summary>Counts the stream. Only the first call has an effect.</summary>
    public void End(CallResult result, Exception? failure)
    {
        if (Interlocked.Exchange(ref _hasEnded, 1) == 1)
            return;
        _registration.Unregister();
        _meter.StreamEnded(result, failure);
    }

    public void Fail(Exception failure, bool isCanceled) => End(CallResults.Of(failure, isCanceled || _disconnected.IsCancellationRequested), failure);

    protected override void OnItem() => _meter.Messages.Add(Stopwatch.GetTimestamp(), CallResult.Success);

    protected override bool OnFailure(Exception failure, bool isCanceled)
    {
        Fail(failure, isCanceled);
        return false;
    }

    // A stream that reacts to the disconnect itself can end before its own token is canceled.
    protected override void OnEnd(bool isCanceled) =>
        End(isCanceled || _disconnected.IsCancellationRequested ? CallResult.Canceled : CallResult.Success, failure: null);
}
