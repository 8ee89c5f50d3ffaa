using Akka.Event;

namespace ClusterActors.PostgreSql.Store;

/// <summary>
/// A write that polls ask for. It runs in the background, because it can wait for the store's lock, and reads must go on meanwhile (rule P8
/// in <c>src/ClusterActors.PostgreSql/RULES.md</c>). Calls must not overlap.
/// </summary>
/// <param name="purpose">Completes the sentence "Cannot ...".</param>
/// <param name="log">Receives a warning for the first of consecutive failures.</param>
internal sealed class UpkeepTask(string purpose, ILoggingAdapter log)
{
    private Task<bool> _hasSucceeded = Task.FromResult(true);

    /// <summary>Starts the write, unless the last one is still running. The task completes with the write, and never fails.</summary>
    public Task StartAsync(Func<Task> write)
    {
        if (_hasSucceeded.IsCompleted)
            _hasSucceeded = RunAsync(write, _hasSucceeded);
        return _hasSucceeded;
    }

    private async Task<bool> RunAsync(Func<Task> write, Task<bool> hadSucceeded)
    {
        try
        {
            await write().ConfigureAwait(false);
            return true;
        }
        catch (Exception failure)
        {
            if (await hadSucceeded.ConfigureAwait(false) && failure is not ObjectDisposedException)
                log.Warning("Cannot {Purpose} in PostgreSQL, and will try again: {Problem}", purpose, StoreRows.Describe(failure));
            return false;
        }
    }
}
