using ClusterActors.Core;

namespace ClusterActors.Worker.Exchange;

/// <summary>
/// Limits the memory of messages that were accepted and have not reached every responsive worker yet. Thread-safe.
/// </summary>
internal sealed class SendBudget
{
    /// <summary>Above this many bytes, sends are refused.</summary>
    public static readonly long MaxBytes = MemoryLimit.Fit(64 * 1024 * 1024);

    // Above this, sending clients are paused and awaitable sends wait. The rest is left to senders that cannot wait.
    private const long CongestedBytes = 2 * 1024 * 1024;

    private const int MessageOverhead = 512;

    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource? _capacityAvailable;
    private long _bytes;

    /// <summary>Bytes in use.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Whether senders should be slowed down.</summary>
    public bool IsCongested => Bytes > CongestedBytes;

    /// <summary>Completes when the actor behind the budget has stopped.</summary>
    public Task Closed => _closed.Task;

    /// <summary>The bytes that a message takes from the budget.</summary>
    public static int WeightOf(int payloadBytes) => payloadBytes + MessageOverhead;

    /// <summary>Takes bytes, unless the budget is used up or closed.</summary>
    public bool TryTake(int weight)
    {
        if (Interlocked.Add(ref _bytes, weight) - weight < MaxBytes && !Closed.IsCompleted)
            return true;
        Return(weight);
        return false;
    }

    /// <summary>Returns bytes.</summary>
    public void Return(int weight)
    {
        if (Interlocked.Add(ref _bytes, -weight) <= CongestedBytes / 2 && Volatile.Read(ref _capacityAvailable) is not null)
            WakeSenders();
    }

    /// <summary>Refuses all further messages and wakes the waiting senders.</summary>
    public void Close()
    {
        _closed.TrySetResult();
        WakeSenders();
    }

    /// <summary>Waits while the budget is congested, then sends.</summary>
    /// <param name="send">Makes one attempt; returns false if the budget refused it.</param>
    /// <param name="cancellation">Ends the wait. The message is then not sent.</param>
    /// <returns>False if the budget is closed.</returns>
    public async ValueTask<bool> SendAsync(Func<bool> send, CancellationToken cancellation)
    {
        do
        {
            cancellation.ThrowIfCancellationRequested();
            if (IsCongested)
                await WhenCapacityAvailable().WaitAsync(cancellation).ConfigureAwait(false);
            if (send())
                return true;
        }
        while (!Closed.IsCompleted);
        return false;
    }

    private Task WhenCapacityAvailable()
    {
        var created = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var room = Interlocked.CompareExchange(ref _capacityAvailable, created, null) ?? created;

        // The last bytes may have been returned before the task was published.
        if (Bytes <= CongestedBytes / 2 || Closed.IsCompleted)
            WakeSenders();
        return room.Task;
    }

    private void WakeSenders() => Interlocked.Exchange(ref _capacityAvailable, null)?.TrySetResult();
}

/// <summary>
/// An accepted message's share of a <see cref="SendBudget"/>. It starts with one hold, and each queue that carries the
/// message adds one. Thread-safe.
/// </summary>
/// <param name="budget">The budget.</param>
/// <param name="weight">The bytes that were taken from it.</param>
/// <param name="completed">Called, on any thread, when the last hold is released.</param>
internal sealed class Delivery(SendBudget budget, int weight, Action? completed)
{
    private int _holds = 1;

    /// <summary>Adds a hold.</summary>
    public void Hold() => Interlocked.Increment(ref _holds);

    /// <summary>Releases a hold.</summary>
    public void Release()
    {
        if (Interlocked.Decrement(ref _holds) > 0)
            return;
        budget.Return(weight);
        completed?.Invoke();
    }
}
