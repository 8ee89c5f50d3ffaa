namespace ClusterActors.Rooms.Time;

/// <summary>A timeout on a <see cref="RoomClock"/> that can be linked to a token. The linked sources of .NET always use a real timer.</summary>
internal sealed class ClockTimeout : CancellationTokenSource
{
    private readonly CancellationTokenRegistration _link;

    public ClockTimeout(TimeSpan limit, TimeProvider time, CancellationToken cancellation)
        : base(limit, time) => _link = cancellation.UnsafeRegister(static timeout => ((ClockTimeout)timeout!).Cancel(), this);

    /// <summary>Replaces the limit with one that begins now. It has no effect after a cancellation.</summary>
    public void Restart(TimeSpan limit) => CancelAfter(limit);

    protected override void Dispose(bool disposing)
    {
        // This waits for a cancellation on another thread, which would throw after the disposal.
        _link.Dispose();
        base.Dispose(disposing);
    }
}
