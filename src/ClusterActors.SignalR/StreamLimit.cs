using ClusterActors.Rooms;

namespace ClusterActors.SignalR;

/// <summary>Counts the open streams of one connection, because each of them can keep a room in memory. Thread-safe.</summary>
/// <param name="max">The <see cref="RoomOptions.MaxStreamsPerConnection"/>.</param>
internal sealed class StreamLimit(int max)
{
    private readonly HashSet<RefusableStream> _open = [];

    /// <exception cref="RoomException">The connection has too many streams.</exception>
    public void Open(RefusableStream stream)
    {
        lock (_open)
        {
            if (_open.Count >= max)
            {
                throw new RoomException(RoomError.Refused, $"This connection has {max} open streams (RoomOptions.MaxStreamsPerConnection). End one first.")
                {
                    Code = "too-many",
                };
            }

            _open.Add(stream);
        }
    }

    /// <summary>Has no effect if the stream is not open.</summary>
    public void Close(RefusableStream stream)
    {
        lock (_open)
            _open.Remove(stream);
    }
}
