using ClusterActors.Client;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>Writes to the fleet store through any worker. It repeats failed requests, at another worker if necessary.</summary>
internal sealed class FleetStoreTarget(TransferFleet fleet) : IImportTarget
{
    private const long MinLifetimeMs = 1000;
    private const long MaxLifetimeMs = DataLimits.MaxExpirySeconds * 1000L;

    private ForwardingLink? _link;
    private int _attempts;

    private TimeProvider Time => fleet.Console.Time;

    /// <inheritdoc/>
    public Task<Comparison[]> CompareAsync(IReadOnlyList<FileEntry> entries, CancellationToken cancellation) => RunAsync<Comparison>(
        entries,
        index => new StoreRequest(0, StoreOperation.Get, StoreRequest.AnyPartition, entries[index].Utf8Key),
        (entry, response) => response.Status switch
        {
            StoreStatus.NotFound => Comparison.Absent(entry),
            StoreStatus.Done => ReservedEntries.Compare(entry, response.Value, ConditionOf(response)),
            _ => null,
        },
        cancellation);

    /// <inheritdoc/>
    public Task<bool[]> PutAsync(IReadOnlyList<ImportWrite> writes, CancellationToken cancellation) => RunAsync<bool>(
        [.. writes.Select(write => write.Entry)],
        index => RequestOf(writes[index]),
        (_, response) => response.Status switch { StoreStatus.Done => true, StoreStatus.Conflict => false, _ => null },
        cancellation);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_link is { } link)
            await link.DisposeAsync();
        _link = null;
    }

    // On PostgreSQL, version 0.10 has no versions for the records of rooms.
    private static EntryCondition ConditionOf(StoreResponse found) =>
        found.Version is { } version && version != default ? EntryCondition.Of(version) : EntryCondition.Any;

    private StoreRequest RequestOf(ImportWrite write) => new(0, StoreOperation.Put, StoreRequest.AnyPartition, write.Entry.Utf8Key)
    {
        Value = write.Entry.Value,
        Condition = write.Condition,
        LifetimeMs = write.Entry.RemainingMs(Time) is { } left ? Math.Clamp(left, MinLifetimeMs, MaxLifetimeMs) : 0,
    };

    /// <summary>Sends a request for each entry, and repeats it until <paramref name="read"/> returns a result.</summary>
    private async Task<T[]> RunAsync<T>(
        IReadOnlyList<FileEntry> entries, Func<int, StoreRequest> request, Func<FileEntry, StoreResponse, T?> read, CancellationToken cancellation)
        where T : struct
    {
        var results = new T?[entries.Count];
        var (since, problem) = (Time.GetTimestamp(), "");
        for (int[] pending = [.. Enumerable.Range(0, entries.Count)]; pending.Length > 0;)
        {
            try
            {
                _link ??= await ConnectAsync(cancellation);
                await _link.SendAsync([.. pending.Select(request)], (sent, response) =>
                {
                    var entry = entries[pending[sent]];
                    if ((results[pending[sent]] = read(entry, response)) is not null)
                        return;
                    problem = response.Reason;
                    if (response.Status is not (StoreStatus.Retry or StoreStatus.Unavailable or StoreStatus.Unknown))
                        throw new TransferException($"The fleet store refuses the key {ImportOutput.Quote(entry.Key)}: {problem}");
                }, cancellation);
            }
            catch (FleetException failure) when (TransferFleet.IsTransient(failure))
            {
                problem = failure.Message;
                await DisposeAsync();
            }

            int[] left = [.. pending.Where(index => results[index] is null)];
            if (left.Length < pending.Length)
            {
                since = Time.GetTimestamp();
            }
            else
            {
                // This worker may be stopping or cut off, so the next attempt uses another one.
                await DisposeAsync();
                if (!await fleet.PauseAsync(since, cancellation))
                    throw new TransferException($"The fleet store is unavailable: {problem}");
            }

            pending = left;
        }

        return [.. results.Select(result => result!.Value)];
    }

    /// <summary>Connects to the first worker that accepts the link. Workers of version 0.6 refuse it.</summary>
    private async Task<ForwardingLink> ConnectAsync(CancellationToken cancellation)
    {
        var view = await fleet.DataAsync(cancellation);
        if (fleet.IsOld)
            throw new TransferException($"Manager {view.Leader} runs version 0.6 or older, which has no fleet store. Upgrade the managers first.");
        ServerAddress[] workers =
        [
            .. view.Workers.Where(worker => worker.IsLive)
                .SelectMany(worker => ServerAddress.TryParse(worker.Address ?? "", out var address, out _) ? [address] : Array.Empty<ServerAddress>()),
        ];
        if (workers.Length == 0)
            throw new NoWorkerException();
        for (var tried = 1; ; tried++)
        {
            try
            {
                return await ForwardingLink.OpenAsync(workers[_attempts++ % workers.Length], fleet.Console.By, fleet.Settings, Time, cancellation);
            }
            catch (WorkerUnreachableException) when (tried < workers.Length)
            {
                // The failure of the last worker is reported.
            }
        }
    }

    private sealed class NoWorkerException() : FleetException("No worker reports to the leader.");
}
