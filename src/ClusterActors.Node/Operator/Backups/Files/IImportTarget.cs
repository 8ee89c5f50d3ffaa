using ClusterActors.Client;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>A store that an import writes to, one batch at a time. Results are in the order of the batch.</summary>
/// <remarks>Members throw <see cref="FleetException"/> or <see cref="TransferException"/>. Writes may then still be applied.</remarks>
internal interface IImportTarget : IAsyncDisposable
{
    /// <summary>Compares the entries with the values that the store has for their keys.</summary>
    Task<Comparison[]> CompareAsync(IReadOnlyList<FileEntry> entries, CancellationToken cancellation);

    /// <summary>Writes the entries, each with its remaining lifetime. Returns false for those whose condition did not hold.</summary>
    Task<bool[]> PutAsync(IReadOnlyList<ImportWrite> writes, CancellationToken cancellation);
}

/// <summary>An entry to write, and the condition for that.</summary>
internal readonly record struct ImportWrite(FileEntry Entry, EntryCondition Condition);

/// <summary>What a store has for the key of an entry, and the write that brings the entry in unless that has changed meanwhile.</summary>
internal readonly record struct Comparison(Presence Presence, ImportWrite Write)
{
    public static Comparison Absent(FileEntry entry) => new(Presence.Absent, new ImportWrite(entry, EntryCondition.Absent));
}

/// <summary>What a store has for the key of an entry.</summary>
internal enum Presence
{
    /// <summary>No value, or one of which the write loses nothing.</summary>
    Absent,

    Identical,
    Different,

    /// <summary>A value that the fleet has made up for lack of the file's. It is no collision to replace it.</summary>
    Placeholder,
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
    public Task<Comparison[]> CompareAsync(IReadOnlyList<FileEntry> entries, CancellationToken cancellation) => RunAsync(
        entries,
        async entry => await _data.GetAsync(entry.Key, cancellation) is not { } stored
            ? Comparison.Absent(entry)
            : new Comparison(
                stored.Value.Span.SequenceEqual(entry.Value.Span) ? Presence.Identical : Presence.Different, new ImportWrite(entry, EntryCondition.Any)),
        cancellation);

    /// <inheritdoc/>
    public Task<bool[]> PutAsync(IReadOnlyList<ImportWrite> writes, CancellationToken cancellation) => RunAsync(
        writes,
        async write =>
        {
            try
            {
                _ = await _data.PutAsync(write.Entry.Key, write.Entry.Value, write.Condition, LifetimeOf(write.Entry), cancellation);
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

    private async Task<T[]> RunAsync<TItem, T>(IReadOnlyList<TItem> items, Func<TItem, Task<T>> ask, CancellationToken cancellation)
    {
        var hint = _hasReplied ? "" : " An import into a local store needs a worker with worker.handler = data.";
        var timeout = _fleet.Wait + _fleet.Settings.CommandTimeout;
        try
        {
            var results = await Task.WhenAll(items.Select(ask)).WaitAsync(timeout, _fleet.Console.Time, cancellation);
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
