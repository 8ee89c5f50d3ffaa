namespace ClusterActors.Worker.Clients;

/// <summary>Decides which clients a move closes, and when. Not thread-safe.</summary>
/// <typeparam name="TClient">A client.</typeparam>
internal sealed class ClientMove<TClient>
{
    // After a stall, the move ends later instead of closing a burst of clients.
    private static readonly TimeSpan MaxStep = TimeSpan.FromMilliseconds(200);

    private readonly Queue<TClient> _first;
    private readonly Queue<TClient> _last = new();
    private readonly Func<TClient, bool> _isGone;
    private readonly Func<TClient, bool> _movesLast;
    private readonly int _total;
    private readonly TimeSpan _duration;
    private TimeSpan _elapsed;
    private int _closed;

    /// <param name="candidates">The clients, in the order in which to close them.</param>
    /// <param name="count">The most clients to close.</param>
    /// <param name="duration">The time over which to spread the closes.</param>
    /// <param name="isGone">Whether a client has disconnected by itself.</param>
    /// <param name="movesLast">Whether a client must wait for the others. Asked when its turn comes.</param>
    public ClientMove(IEnumerable<TClient> candidates, int count, TimeSpan duration, Func<TClient, bool> isGone, Func<TClient, bool> movesLast)
    {
        _first = new Queue<TClient>(candidates);
        _total = Math.Min(count, _first.Count);
        (_duration, _isGone, _movesLast) = (duration, isGone, movesLast);
    }

    /// <summary>The most clients that the move will still close.</summary>
    public int Remaining => Math.Min(_total - _closed, _first.Count + _last.Count);

    /// <summary>Lets time pass, and returns the clients to close now.</summary>
    public IReadOnlyList<TClient> Advance(TimeSpan time)
    {
        _elapsed += time < MaxStep ? time : MaxStep;
        var due = _elapsed >= _duration ? _total : (int)(_total * (_elapsed / _duration));
        var closing = new List<TClient>();
        while (_closed < due && Remaining > 0)
        {
            var isFirstTurn = _first.Count > 0;
            var client = (isFirstTurn ? _first : _last).Dequeue();
            if (_isGone(client))
                continue;
            if (isFirstTurn && _movesLast(client))
            {
                _last.Enqueue(client);
                continue;
            }

            closing.Add(client);
            _closed++;
        }

        return closing;
    }
}
