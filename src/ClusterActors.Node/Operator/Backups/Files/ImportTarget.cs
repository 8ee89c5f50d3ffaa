using System.Text;
using ClusterActors.Client;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>
/// A store that an import writes to, one batch at a time: a local store through its primary, or the fleet store through any worker. It
/// repeats failed requests, at another worker if necessary. Results are in the order of the batch.
/// </summary>
/// <remarks>Members throw <see cref="FleetException"/> or <see cref="TransferException"/>. Writes may then still be applied.</remarks>
/// <param name="fleet">The fleet.</param>
/// <param name="origin">The name of the local store; null for the fleet store.</param>
internal sealed class ImportTarget(TransferFleet fleet, string? origin) : IAsyncDisposable
{
    private const long MinLifetimeMs = 1000;
    private const long MaxLifetimeMs = DataLimits.MaxExpirySeconds * 1000L;

    private ForwardingLink? _link;
    private int _attempts;

    /// <summary>The primary of the local store, once it has been connected.</summary>
    public string? Primary { get; private set; }

    private TimeProvider Time => fleet.Console.Time;

    private string Title => origin is null ? "The fleet store" : $"The local store {origin}";

    /// <summary>Compares the entries with the values that the store has for their keys.</summary>
    public Task<Comparison[]> CompareAsync(IReadOnlyList<FileEntry> entries, CancellationToken cancellation) => RunAsync<Comparison>(
        [.. entries.Select(entry => entry.Key)],
        index => new StoreRequest(0, StoreOperation.Get, StoreRequest.AnyPartition, entries[index].Utf8Key),
        (index, response) => response.Status switch
        {
            StoreStatus.NotFound => Comparison.Absent(entries[index]),
            StoreStatus.Done when origin is null => ReservedEntries.Compare(entries[index], response.Value, ConditionOf(response)),
            StoreStatus.Done => new Comparison(
                response.Value.Span.SequenceEqual(entries[index].Value.Span) ? Presence.Identical : Presence.Different,
                new ImportWrite(entries[index], ConditionOf(response))),
            _ => null,
        },
        cancellation);

    /// <summary>Tests the value of each key, with the index of that key. Returns false for a key without a value.</summary>
    public Task<bool[]> TestAsync(IReadOnlyList<string> keys, Func<int, ReadOnlyMemory<byte>, bool> test, CancellationToken cancellation) => RunAsync<bool>(
        keys,
        index => new StoreRequest(0, StoreOperation.Get, StoreRequest.AnyPartition, Encoding.UTF8.GetBytes(keys[index])),
        (index, response) => response.Status switch { StoreStatus.Done => test(index, response.Value), StoreStatus.NotFound => false, _ => null },
        cancellation);

    /// <summary>Writes the entries, each with its remaining lifetime. Returns false for those whose condition did not hold.</summary>
    public Task<bool[]> PutAsync(IReadOnlyList<ImportWrite> writes, CancellationToken cancellation) => RunAsync<bool>(
        [.. writes.Select(write => write.Entry.Key)],
        index => RequestOf(writes[index]),
        (_, response) => response.Status switch { StoreStatus.Done => true, StoreStatus.Conflict => false, _ => null },
        cancellation);

    /// <summary>Removes the entries with these keys, if they exist.</summary>
    public Task RemoveAsync(IReadOnlyList<string> keys, CancellationToken cancellation) => RunAsync<bool>(
        keys,
        index => new StoreRequest(0, StoreOperation.Remove, StoreRequest.AnyPartition, Encoding.UTF8.GetBytes(keys[index])),
        (_, response) => response.Status is StoreStatus.Done or StoreStatus.NotFound ? true : null,
        cancellation);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_link is { } link)
            await link.DisposeAsync();
        _link = null;
    }

    private static ServerAddress? AddressOf(DataWorkerView? worker) =>
        worker is { IsLive: true, Address: { } text } && ServerAddress.TryParse(text, out var address, out _) ? address : null;

    private static EntryCondition ConditionOf(StoreResponse found) => EntryCondition.Of(found.Version!.Value);

    private StoreRequest RequestOf(ImportWrite write) => new(0, StoreOperation.Put, StoreRequest.AnyPartition, write.Entry.Utf8Key)
    {
        Value = write.Entry.Value,
        Condition = write.Condition,
        LifetimeMs = write.Entry.RemainingMs(Time) is { } left ? Math.Clamp(left, MinLifetimeMs, MaxLifetimeMs) : 0,
    };

    /// <summary>Sends a request for each key, and repeats it until <paramref name="read"/> returns a result.</summary>
    private async Task<T[]> RunAsync<T>(
        IReadOnlyList<string> keys, Func<int, StoreRequest> request, Func<int, StoreResponse, T?> read, CancellationToken cancellation)
        where T : struct
    {
        var results = new T?[keys.Count];
        var (since, problem) = (Time.GetTimestamp(), "");
        for (int[] pending = [.. Enumerable.Range(0, keys.Count)]; pending.Length > 0;)
        {
            try
            {
                _link ??= await (origin is null ? ConnectToAnyAsync(cancellation) : ConnectToPrimaryAsync(origin, cancellation));
                await _link.SendAsync([.. pending.Select(request)], (sent, response) =>
                {
                    var index = pending[sent];
                    if ((results[index] = read(index, response)) is not null)
                        return;
                    problem = response.Reason;
                    if (response.Status is not (StoreStatus.Retry or StoreStatus.Unavailable or StoreStatus.Unknown))
                        throw new TransferException($"{Title} refuses the key {ImportOutput.Quote(keys[index])}: {problem}");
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
                    throw new TransferException($"{Title} is unavailable: {problem}");
            }

            pending = left;
        }

        return [.. results.Select(result => result!.Value)];
    }

    private async Task<ForwardingLink> ConnectToPrimaryAsync(string name, CancellationToken cancellation)
    {
        var view = await fleet.DataAsync(cancellation);
        if (view.LocalStores.FirstOrDefault(store => store.Name == name) is not { } store)
            throw new NoWorkerException($"{view.Leader} does not list it.");
        if (!store.IsServed || AddressOf(view.Workers.FirstOrDefault(worker => worker.Node == store.Primary)) is not { } address)
            throw new NoWorkerException(FleetData.NoteOf(store) ?? "it has no reachable primary");
        Primary = store.Primary;
        return await ForwardingLink.OpenAsync(address, name, fleet.Console.By, fleet.Settings, Time, cancellation);
    }

    /// <summary>Connects to the first worker that accepts the link.</summary>
    private async Task<ForwardingLink> ConnectToAnyAsync(CancellationToken cancellation)
    {
        var view = await fleet.DataAsync(cancellation);
        ServerAddress[] workers = [.. view.StoreWorkers.Select(AddressOf).OfType<ServerAddress>()];
        if (workers.Length == 0)
            throw new NoWorkerException("No worker reports to the leader.");
        for (var tried = 1; ; tried++)
        {
            try
            {
                var worker = workers[_attempts++ % workers.Length];
                return await ForwardingLink.OpenAsync(worker, origin: null, fleet.Console.By, fleet.Settings, Time, cancellation);
            }
            catch (WorkerUnreachableException) when (tried < workers.Length)
            {
                // The failure of the last worker is reported.
            }
        }
    }

    private sealed class NoWorkerException(string reason) : FleetException(reason);
}
