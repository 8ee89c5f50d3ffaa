using System.Diagnostics.CodeAnalysis;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Jobs;

/// <summary>Why a <see cref="JobExecution"/> was cancelled.</summary>
internal enum CancelReason
{
    None,

    /// <summary>The attempt has run for longer than <see cref="JobOptions.Timeout"/>. That is a failure.</summary>
    TimedOut,

    /// <summary>The room is moving, or this worker is stopping or has lost its lease. The job runs again.</summary>
    Interrupted,

    /// <summary>The job was stopped, replaced, deleted or changed by an operator, so the outcome does not matter.</summary>
    Obsolete,
}

/// <summary>One attempt of a job on this worker, from its place in the queue to its report. Thread-safe.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer, and a job that ignores its cancellation may still use its token.")]
internal sealed class JobExecution(RoomType type, RoomKey room, string name, Job job)
{
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _cancel = new();
    private int _number;

    public RoomType Type => type;

    public RoomKey Room => room;

    public string Name => name;

    /// <summary>The job as it was before the attempt.</summary>
    public Job Job => job;

    public CancellationToken Token => _cancel.Token;

    /// <summary>The first reason for which <see cref="Token"/> was cancelled.</summary>
    /// <remarks><see cref="LeaseBoundWork"/> cancels it without giving one.</remarks>
    public CancelReason Reason
    {
        get => _cancel.IsCancellationRequested ? field : CancelReason.None;
        private set;
    } = CancelReason.Interrupted;

    /// <summary>Whether the room that has started it no longer waits for it.</summary>
    public bool IsOrphaned { get; private set; }

    /// <summary>The number of the attempt; 0 until the room has begun it.</summary>
    /// <remarks>It shares a lock with the cancellation. If it is 0 after a cancellation, the job's code will not run.</remarks>
    public int Number
    {
        get
        {
            lock (_lock)
                return _number;
        }

        set
        {
            lock (_lock)
                _number = value;
        }
    }

    /// <summary>Has it interrupted when this worker loses its lease, until the result is disposed of.</summary>
    public IDisposable BindTo(LeaseBoundWork lease) => lease.Add(_cancel);

    public void Interrupt() => Cancel(CancelReason.Interrupted);

    public void Cancel(CancelReason reason)
    {
        lock (_lock)
        {
            IsOrphaned |= reason != CancelReason.TimedOut;
            if (Reason != CancelReason.None)
                return;
            Reason = reason;
            _ = _cancel.CancelAsync();
        }
    }
}
