using ClusterActors.Rooms.Requests;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Orders the calls of one connection by the numbers in their keys. A page has one lane for each room. Thread-safe.</summary>
/// <remarks>
/// A call runs if it is the oldest that its page waits for, or if the call with the previous number has had an outcome. Otherwise the page repeats it.
/// So it does not matter in which order calls arrive, and no call waits for one that may never arrive.
/// </remarks>
internal sealed class CallLanes
{
    public const int MaxInFlight = 64;

    private static readonly Task<bool> Now = Task.FromResult(true);

    // The last call of each lane. Its task has true if it has had an outcome. Forgetting one only makes the page repeat the next call.
    private readonly Dictionary<string, (long Number, Task<bool> End)> _last = new(StringComparer.Ordinal);
    private int _inFlight;

    /// <summary>Lets calls enter in the order of their arrival. After an asynchronous authorization, a page would otherwise repeat most of them.</summary>
    public OwnInvocations Arrivals { get; } = new(limit: 1);

    /// <summary>Adds a call. Unless the result is <see langword="null"/>, call <see cref="Leave"/> after it.</summary>
    /// <param name="key">The key of the call. One without numbers has no order.</param>
    /// <param name="end">Completes with true if the call has an outcome.</param>
    /// <returns>A task that tells whether the call may run, once that is its turn; <see langword="null"/> if it may not.</returns>
    public Task<bool>? TryEnter(string? key, Task<bool> end)
    {
        lock (_last)
        {
            var turn = _inFlight == MaxInFlight ? null : CommandKey.TryParse(key, out var call) ? Append(call, end) : Now;
            if (turn is not null)
                _inFlight++;
            return turn;
        }
    }

    public void Leave()
    {
        lock (_last)
            _inFlight--;
    }

    private static async Task<bool> AfterAsync(Task<bool> previous)
    {
        await previous.ConfigureAwait(false);
        return true;
    }

    private Task<bool>? Append(CommandKey call, Task<bool> end)
    {
        var lanes = _last.GetAlternateLookup<ReadOnlySpan<char>>();
        var isKnown = lanes.TryGetValue(call.Page, out var previous);
        var isOldest = call.Number == call.Oldest;
        if (!isOldest && !(isKnown && previous.Number == call.Number - 1))
            return null;
        if (_last.Count >= 2 * MaxInFlight)
            ForgetEnded();
        lanes[call.Page] = (call.Number, end);

        // The page has given up a call that may still be running.
        return !isOldest ? previous.End : isKnown && !previous.End.IsCompleted ? AfterAsync(previous.End) : Now;
    }

    private void ForgetEnded()
    {
        foreach (var (lane, call) in _last)
        {
            if (call.End.IsCompleted)
                _last.Remove(lane);
        }
    }
}
