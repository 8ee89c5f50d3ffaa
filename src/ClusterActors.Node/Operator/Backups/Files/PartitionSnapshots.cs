using System.Collections.Concurrent;
using ClusterActors.Client;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>The open snapshots of several partitions, which all show the same moment (rule B18).</summary>
internal sealed class PartitionSnapshots : IAsyncDisposable
{
    private const int MaxConcurrentDials = 16;

    private readonly ConcurrentDictionary<string, OriginReader> _readers = new(StringComparer.Ordinal);

    public OriginReader this[string partition] => _readers[partition];

    /// <summary>Opens all links, so that the pause need not wait for any.</summary>
    /// <exception cref="StoreReadException">A primary cannot be reached.</exception>
    public Task ConnectAsync(IEnumerable<string> partitions, Func<string, CancellationToken, Task<OriginReader>> open, CancellationToken cancellation) =>
        Parallel.ForEachAsync(
            partitions,
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentDials, CancellationToken = cancellation },
            async (partition, stop) => (_readers[partition] = await StoreReadException.WrapAsync(partition, open(partition, stop))).KeepOpen());

    /// <summary>Pauses the writes of all partitions, which takes their snapshots, and lets them continue.</summary>
    /// <exception cref="StoreReadException">A partition has not paused, or not for the whole time. The snapshots are useless then.</exception>
    public async Task TakeAsync(CancellationToken cancellation)
    {
        // No partition may resume before all have paused. After a failure, closing the links ends the pauses.
        await AskAllAsync(reader => reader.PauseAsync(cancellation));
        await AskAllAsync(reader => reader.ResumeAsync(cancellation));
    }

    /// <summary>Releases the snapshot of a partition that has been read.</summary>
    public ValueTask CloseAsync(string partition) => _readers.TryRemove(partition, out var reader) ? reader.DisposeAsync() : default;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await Task.WhenAll(_readers.Keys.Select(partition => CloseAsync(partition).AsTask()));

    private Task AskAllAsync(Func<OriginReader, Task<string?>> ask) => Task.WhenAll(_readers.Select(async reader =>
    {
        if (await StoreReadException.WrapAsync(reader.Key, ask(reader.Value)) is { } refusal)
            throw new StoreReadException(reader.Key, refusal);
    }));
}

/// <summary>An attempt to read a partition or local store has failed. A later one can succeed.</summary>
internal sealed class StoreReadException(string store, string problem) : Exception(problem.TrimEnd('.'))
{
    public string Store => store;

    /// <summary>Waits for a step, and names the store if it fails for a reason that can pass.</summary>
    public static async Task<T> WrapAsync<T>(string store, Task<T> step)
    {
        try
        {
            return await step;
        }
        catch (FleetException failure) when (TransferFleet.IsTransient(failure))
        {
            throw new StoreReadException(store, failure.Message);
        }
    }
}
