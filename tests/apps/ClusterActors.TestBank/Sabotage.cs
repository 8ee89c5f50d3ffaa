namespace ClusterActors.TestBank;

/// <summary>What a test does to this instance from the inside.</summary>
public sealed class Sabotage(Safeguard without)
{
    public Safeguard Without => without;

    /// <summary>Where a shop has the money, and the account has not saved yet.</summary>
    public Trap BeforeSave { get; } = new();

    /// <summary>Where a command has taken effect, and its page does not know yet.</summary>
    public Trap BeforeReply { get; } = new();
}

/// <summary>Holds one call for a while, so that a fault hits it at this point. Thread-safe.</summary>
public sealed class Trap
{
    private static readonly TimeSpan CatchTime = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan HoldTime = 2 * CatchTime;

    private TaskCompletionSource? _caught;

    /// <summary>Holds the next call. Returns false if none has arrived soon.</summary>
    public async Task<bool> CatchAsync()
    {
        var caught = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Volatile.Write(ref _caught, caught);
        await Task.WhenAny(caught.Task, Task.Delay(CatchTime));
        return Interlocked.Exchange(ref _caught, null) is null;
    }

    public Task PassAsync() => Interlocked.Exchange(ref _caught, null)?.TrySetResult() == true ? Task.Delay(HoldTime) : Task.CompletedTask;
}
