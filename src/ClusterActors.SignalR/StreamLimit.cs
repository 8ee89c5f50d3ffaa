using ClusterActors.Rooms;
using ClusterActors.Rooms.Calls;

namespace ClusterActors.SignalR;

/// <summary>Counts the open streams of one connection, because each of them can keep a room in memory. Thread-safe.</summary>
/// <param name="max">The <see cref="RoomOptions.MaxStreamsPerConnection"/>.</param>
internal sealed class StreamLimit(int max)
{
    /// <summary>One page must not use up the distinct queries of a room.</summary>
    public const int MaxQueries = 100;

    private readonly HashSet<RefusableStream> _open = [];
    private readonly Dictionary<RefusableStream, CancellationToken> _queries = [];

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

    /// <summary>Counts an open stream as a watched query, until it ends or its client cancels it.</summary>
    /// <exception cref="RoomException">The connection watches too many queries.</exception>
    public void CountAsQuery(RefusableStream stream, CancellationToken canceled)
    {
        lock (_open)
        {
            // A client can replace a query before the old stream has ended.
            if (_queries.Count >= MaxQueries && _queries.Values.Count(other => !other.IsCancellationRequested) >= MaxQueries)
            {
                throw new RoomException(RoomError.Overloaded, $"This connection watches {MaxQueries} queries, which is the limit. End one first.")
                {
                    Code = ClientRefusal.OverloadedCode,
                };
            }

            if (_open.Contains(stream))
                _queries[stream] = canceled;
        }
    }

    /// <summary>Has no effect if the stream is not open.</summary>
    public void Close(RefusableStream stream)
    {
        lock (_open)
        {
            _open.Remove(stream);
            _queries.Remove(stream);
        }
    }
}
