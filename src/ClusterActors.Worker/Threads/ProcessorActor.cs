using Akka.Actor;
using Akka.Event;
using ClusterActors.Core;

namespace ClusterActors.Worker.Threads;

/// <summary>
/// Keeps the CPUs out of idle states while messages are frequent (<c>worker.processors = awake</c>). On a virtual machine,
/// waking a CPU can take longer than handling a message, and with few clients each message causes several wake-ups.
/// </summary>
internal sealed class ProcessorActor : PartActor
{
    private sealed record Sample : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private readonly Func<long> _rounds;
    private readonly ProcessorLatency _latency;
    private LoopActivity _loopActivity;
    private IDisposable? _demand;

    public ProcessorActor(Func<long> rounds, ProcessorLatency latency) => (_rounds, _latency) = (rounds, latency);

    /// <param name="rounds">Returns the total number of event loop rounds.</param>
    /// <param name="latency">Sets the CPU latency requirement.</param>
    public static Props Props(Func<long> rounds, ProcessorLatency latency) => Akka.Actor.Props.Create(() => new ProcessorActor(rounds, latency));

    protected override void PreStart()
    {
        if (!TryDemand())
            return;
        Release();
        _loopActivity = _loopActivity.At(_rounds());
        Timers.StartPeriodicTimer(nameof(Sample), new Sample(), LoopActivity.SampleInterval);
    }

    protected override void PostStop() => Release();

    protected override void OnReceive(object message)
    {
        if (message is not Sample)
        {
            Unhandled(message);
            return;
        }

        _loopActivity = _loopActivity.At(_rounds());
        if (!_loopActivity.IsBusy)
            Release();
        else if (_demand is null && !TryDemand())
            Timers.Cancel(nameof(Sample));
    }

    private bool TryDemand()
    {
        try
        {
            _demand = _latency.Demand();
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Log.Warning("The processors cannot be kept awake (worker.processors): {Reason} This needs Linux and write access to that device", failure.Message);
            return false;
        }
    }

    private void Release()
    {
        _demand?.Dispose();
        _demand = null;
    }
}

/// <summary>Decides whether messages are frequent enough to keep the CPUs awake.</summary>
/// <param name="Rounds">Event loop rounds at the last sample. Each round receives or answers at least one message.</param>
/// <param name="QuietSamples">The number of consecutive samples with few rounds.</param>
/// <param name="IsBusy">Whether messages are frequent.</param>
internal readonly record struct LoopActivity(long Rounds, int QuietSamples, bool IsBusy)
{
    private const int BusyRounds = 50;
    private const int QuietSamplesUntilIdle = 10;

    public static TimeSpan SampleInterval { get; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Takes a sample.</summary>
    /// <param name="rounds">The total number of rounds. It decreases when a loop has stopped.</param>
    public LoopActivity At(long rounds)
    {
        if (rounds - Rounds >= BusyRounds)
            return new LoopActivity(rounds, 0, true);
        return new LoopActivity(rounds, Math.Min(QuietSamples + 1, QuietSamplesUntilIdle), IsBusy && QuietSamples + 1 < QuietSamplesUntilIdle);
    }
}

/// <summary>Requests zero CPU wake-up latency. While a request is open, Linux lets no CPU sleep.</summary>
/// <remarks>Source: Documentation/power/pm_qos_interface.rst of the Linux kernel.</remarks>
/// <param name="path">The device.</param>
internal sealed class ProcessorLatency(string path = ProcessorLatency.Device)
{
    private const string Device = "/dev/cpu_dma_latency";

    /// <summary>Opens the request. It lasts until the result is disposed or the process exits.</summary>
    /// <exception cref="IOException">There is no such device: this is not Linux, or a container without it.</exception>
    /// <exception cref="UnauthorizedAccessException">The user has no write access. By default only root has.</exception>
    public IDisposable Demand()
    {
        var device = new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
        try
        {
            // The latency in microseconds, as a 32-bit integer.
            device.Write(stackalloc byte[sizeof(int)]);
            return device;
        }
        catch
        {
            device.Dispose();
            throw;
        }
    }
}
