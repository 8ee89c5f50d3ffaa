using ClusterActors.Client;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>A store that an import writes to, one batch at a time. Results are in the order of the batch.</summary>
/// <remarks>Members throw <see cref="FleetException"/> or <see cref="TransferException"/>. Writes may then still be applied.</remarks>
internal interface IImportTarget : IAsyncDisposable
{
    /// <summary>Compares the entries with the values that the store has for their keys.</summary>
    Task<Presence[]> CompareAsync(IReadOnlyList<FileEntry> entries, CancellationToken cancellation);

    /// <summary>Writes the entries, each with its remaining lifetime. Returns false for those whose condition did not hold.</summary>
    Task<bool[]> PutAsync(IReadOnlyList<FileEntry> entries, EntryCondition condition, CancellationToken cancellation);
}

/// <summary>What a store has for the key of an entry.</summary>
internal enum Presence
{
    Absent,
    Identical,
    Different,
}

/// <summary>Writes to the fleet store through any worker. It repeats failed requests, at another worker if necessary.</summary>
internal sealed class FleetStoreTarget(TransferFleet fleet) : IImportTarget
{
    private const long MinLifetimeMs = 1000;
    private const long MaxLifetimeMs = DataLimits.MaxExpirySeconds * 1000L;

    private ForwardingLink? _link;
    private int _attempts;

    private TimeProvider Time => fleet.Console.Time;

    /// <inheritdoc/>
    public Task<Presence[]> CompareAsync(IReadOnlyList<FileEntry> entries, CancellationToken cancellation) => RunAsync<Presence>(
        entries,
        entry => new StoreRequest(0, StoreOperation.Get, StoreRequest.AnyPartition, entry.Utf8Key),
        (entry, response) => response.Status switch
        {
            StoreStatus.NotFound => Presence.Absent,
            StoreStatus.Done => response.Value.Span.SequenceEqual(entry.Value.Span) ? Presence.Identical : Presence.Different,
            _ => null,
        },
        cancellation);

    /// <inheritdoc/>
    public Task<bool[]> PutAsync(IReadOnlyList<FileEntry> entries, EntryCondition condition, CancellationToken cancellation) => RunAsync<bool>(
        entries,
        entry => new StoreRequest(0, StoreOperation.Put, StoreRequest.AnyPartition, entry.Utf8Key)
        {
            Value = entry.Value,
            Condition = condition,
            LifetimeMs = entry.RemainingMs(Time) is { } left ? Math.Clamp(left, MinLifetimeMs, MaxLifetimeMs) : 0,
        },
        (_, response) => response.Status switch { StoreStatus.Done => true, StoreStatus.Conflict => false, _ => null },
        cancellation);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_link is { } link)
            await link.DisposeAsync();
        _link = null;
    }

    /// <summary>Sends a request for each entry, and repeats it until <paramref name="read"/> returns a result.</summary>
    private async Task<T[]> RunAsync<T>(
        IReadOnlyList<FileEntry> entries, Func<FileEntry, StoreRequest> request, Func<FileEntry, StoreResponse, T?> read, CancellationToken cancellation)
        where T : struct
    {
        var results = new T?[entries.Count];
        var (since, problem) = (Time.GetTimestamp(), "");
        for (int[] pending = [.. Enumerable.Range(0, entries.Count)]; pending.Length > 0;)
        {
            try
            {
                _link ??= await ConnectAsync(cancellation);
                await _link.SendAsync([.. pending.Select(index => request(entries[index]))], (sent, response) =>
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

/// <summary>Writes to a local store through the client port of its primary, which must run the handler <c>data</c>.</summary>
internal sealed class LocalStoreTarget : IImportTarget
{
    private readonly DataClient _data;
    private readonly TransferFleet _fleet;
    private bool _hasReplied;

    private LocalStoreTarget(WorkerConnection connection, string name, TransferFleet fleet) =>
        (_data, Node, _fleet) = (new DataClient(connection), connection.Allocation.Node ?? name, fleet);

    /// <summary>The primary of the store.</summary>
    public string Node { get; }

    /// <exception cref="FleetException">The store is not served.</exception>
    public static async Task<LocalStoreTarget> ConnectAsync(TransferFleet fleet, string name, CancellationToken cancellation) =>
        new(await new FleetClient(fleet.Managers, fleet.Settings, fleet.Console.Time).ConnectAsync(origin: name, cancellation: cancellation), name, fleet);

    /// <inheritdoc/>
    public Task<Presence[]> CompareAsync(IReadOnlyList<FileEntry> entries, CancellationToken cancellation) => RunAsync(
        entries,
        async entry => await _data.GetAsync(entry.Key, cancellation) is not { } stored ? Presence.Absent
            : stored.Value.Span.SequenceEqual(entry.Value.Span) ? Presence.Identical
            : Presence.Different,
        cancellation);

    /// <inheritdoc/>
    public Task<bool[]> PutAsync(IReadOnlyList<FileEntry> entries, EntryCondition condition, CancellationToken cancellation) => RunAsync(
        entries,
        async entry =>
        {
            try
            {
                _ = await _data.PutAsync(entry.Key, entry.Value, condition, LifetimeOf(entry), cancellation);
                return true;
            }
            catch (DataRefusedException refusal) when (refusal.Code == DataCode.Conflict)
            {
                return false;
            }
        },
        cancellation);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _data.DisposeAsync();

    // Round up, because the wire has whole seconds.
    private TimeSpan? LifetimeOf(FileEntry entry) => entry.RemainingMs(_fleet.Console.Time) is { } left
        ? TimeSpan.FromSeconds(Math.Clamp(((left - 1) / 1000) + 1, 1, DataLimits.MaxExpirySeconds))
        : null;

    private async Task<T[]> RunAsync<T>(IReadOnlyList<FileEntry> entries, Func<FileEntry, Task<T>> ask, CancellationToken cancellation)
    {
        var hint = _hasReplied ? "" : " An import into a local store needs a worker with worker.handler = data.";
        var timeout = _fleet.Wait + _fleet.Settings.CommandTimeout;
        try
        {
            var results = await Task.WhenAll(entries.Select(ask)).WaitAsync(timeout, _fleet.Console.Time, cancellation);
            _hasReplied = true;
            return results;
        }
        catch (TimeoutException)
        {
            throw new TransferException($"{Node} did not reply within {HumanUnits.Duration(timeout)}.{hint}");
        }
        catch (ConnectionLostException failure) when (!_hasReplied)
        {
            throw new TransferException(failure.Message + hint);
        }
    }
}
