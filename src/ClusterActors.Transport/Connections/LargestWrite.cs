namespace ClusterActors.Transport.Connections;

/// <summary>
/// Follows the largest write in a connection's pending output. The output limit does not count it, because a peer that is busy
/// with one large message is not a slow consumer.
/// </summary>
internal struct LargestWrite
{
    // Both positions count from the first pending byte.
    private int _lastStart;
    private int _end;
    private int _length;

    /// <summary>The bytes of the largest write that have not been sent.</summary>
    public readonly int Pending => Math.Min(_length, _end);

    /// <summary>Notes that the last write is complete, and that another one begins.</summary>
    /// <param name="pending">The length of all pending output.</param>
    public void BeginWrite(int pending)
    {
        if (pending - _lastStart > Pending)
            (_end, _length) = (pending, pending - _lastStart);
        _lastStart = pending;
    }

    /// <summary>Notes that bytes have been sent.</summary>
    public void Consume(int count) => (_lastStart, _end) = (Math.Max(0, _lastStart - count), Math.Max(0, _end - count));
}
