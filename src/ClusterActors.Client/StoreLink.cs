using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Client;

/// <summary>One connection of a <see cref="FleetStoreClient"/>, and the watches on it.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle, and the connector closes the pipeline.")]
internal sealed class StoreLink
{
    // Keeps a watch and an unwatch of the same target in the order in which the list changed.
    private readonly SemaphoreSlim _changing = new(1);
    private ImmutableList<StoreWatch> _watches = [];

    public StoreLink(WorkerConnection connection)
    {
        Worker = connection.Allocation;
        Pipeline = new DataPipeline(connection, push => Watches.ForEach(watch => watch.Offer(push)), _ => Watches.ForEach(watch => watch.End()));
    }

    public WorkerAllocation Worker { get; }

    public DataPipeline Pipeline { get; }

    private ImmutableList<StoreWatch> Watches => Volatile.Read(ref _watches);

    /// <summary>Adds a watch and asks the worker for it. Call <see cref="RemoveAsync"/> afterwards, whatever the outcome.</summary>
    /// <exception cref="ConnectionLostException">The connection has ended.</exception>
    public async Task<DataReply> AddAsync(StoreWatch watch, CancellationToken cancellation)
    {
        await _changing.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            Volatile.Write(ref _watches, _watches.Add(watch));
            return await Pipeline.AskAsync(
                (writer, seq) => DataRequestWriter.WriteWatch(writer, seq, watch.Target.Name, watch.Target.IsPrefix, store: DataStoreKind.Fleet),
                cancellation).ConfigureAwait(false);
        }
        finally
        {
            _changing.Release();
        }
    }

    /// <summary>Removes a watch. The worker has one watch per target, which ends with the last local one.</summary>
    public async Task RemoveAsync(StoreWatch watch)
    {
        await _changing.WaitAsync().ConfigureAwait(false);
        try
        {
            Volatile.Write(ref _watches, _watches.Remove(watch));
            if (_watches.All(other => other.Target != watch.Target))
                await Pipeline.AskAsync(
                    (writer, seq) => DataRequestWriter.WriteUnwatch(writer, seq, watch.Target.Name, watch.Target.IsPrefix, store: DataStoreKind.Fleet),
                    CancellationToken.None).ConfigureAwait(false);
        }
        catch (ConnectionLostException)
        {
            // The watch has ended with the connection.
        }
        finally
        {
            _changing.Release();
        }
    }
}
