using ClusterActors.Client;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>
/// Writes all partitions and local stores of a fleet to one file, one snapshot after the other. If a store moves or its
/// primary fails meanwhile, that store is read again from the start.
/// </summary>
internal sealed class FleetExport(TransferFleet fleet)
{
    // An attempt that has read entries extends the wait, because a large store can take longer than that.
    private const int MaxRestarts = 5;

    private DataView _view = null!;

    private TimeProvider Time => fleet.Console.Time;

    /// <summary>Writes the file, which exists only if this method returns.</summary>
    /// <param name="path">The file.</param>
    /// <param name="skip">The partitions and local stores to leave out.</param>
    /// <param name="progress">Called with the number of stores that are done, and their total.</param>
    /// <param name="cancellation">Cancels the export.</param>
    /// <exception cref="TransferException">A store cannot be read, or <paramref name="skip"/> names an unknown one.</exception>
    public async Task<FleetBackup> RunAsync(string path, IReadOnlyCollection<string> skip, Action<long, long> progress, CancellationToken cancellation)
    {
        _view = await fleet.DataAsync(cancellation);

        // In the file, a database is a fleet store with one partition.
        string[] names = [.. _view.Stores.Select(store => store == _view.Database ? FleetPartitions.NameOf(0) : store.Name)];
        if (skip.Except(names).FirstOrDefault() is { } unknown)
            throw new TransferException($"--skip {unknown}: the fleet has no such partition or local store. See 'clusteractors backup status'.");

        var (header, isOld) = (new FleetFileHeader(names.Length - _view.LocalStores.Count, names.Length, Time.GetUtcNow()), fleet.IsOld);
        var stores = new List<FileTransfer>();
        await using var file = EntryFileWriter.Create(path);
        await file.BeginAsync(header, cancellation);
        foreach (var (index, name) in names.Index())
        {
            if (skip.Contains(name))
                await file.BeginAsync(new SkippedHeader(name), cancellation);
            else
                stores.Add(await ExportAsync(path, file, name, cancellation));
            progress(index + 1, names.Length);
        }

        await file.CompleteAsync(cancellation);
        return new FleetBackup(path, header, Time.GetUtcNow(), stores, [.. names.Where(skip.Contains)], isOld);
    }

    /// <summary>Appends a snapshot to the file, without its checksum. Calls <paramref name="progress"/> after each page.</summary>
    public static async Task<EntryFileHeader> CopyAsync(
        OriginReader reader, EntryFileWriter file, string name, TimeProvider time, Action progress, CancellationToken cancellation)
    {
        var page = await reader.ReadAsync(default, cancellation);
        var header = new EntryFileHeader(name, page.Point, time.GetUtcNow());
        await file.BeginAsync(header, cancellation);
        for (; !page.Records.IsEmpty; page = await reader.ReadAsync(file.LastKey, cancellation))
        {
            await file.AddAsync(page.Records, cancellation);
            progress();
        }

        return header;
    }

    private async Task<FileTransfer> ExportAsync(string path, EntryFileWriter file, string name, CancellationToken cancellation)
    {
        var (since, restarts) = (Time.GetTimestamp(), 0);
        for (var isFirst = true; ; isFirst = false)
        {
            var hasRead = false;
            string? problem;
            try
            {
                if (!isFirst)
                    _view = await fleet.DataAsync(cancellation);
                (var primary, var address, problem) = PrimaryOf(name);
                if (address is not null)
                {
                    EntryFileHeader header;
                    await using (var reader = await OriginReader.OpenAsync(address.Value, name, fleet.Console.By, fleet.Settings, Time, cancellation))
                        header = await CopyAsync(reader, file, name, Time, () => hasRead = true, cancellation);

                    // A former primary also answers reads, but may lack acknowledged writes.
                    _view = await fleet.DataAsync(cancellation);
                    if (_view.Schema is not null || PrimaryOf(name).Node == primary)
                    {
                        await file.EndStoreAsync(cancellation);
                        return new FileTransfer(path, name, primary!, file.Count) { Point = header.Point };
                    }

                    problem = $"{primary} stopped serving it during the export";
                }
            }
            catch (FleetException failure) when (TransferFleet.IsTransient(failure))
            {
                problem = failure.Message;
            }

            if (hasRead && ++restarts <= MaxRestarts)
                since = Time.GetTimestamp();
            if (!await fleet.PauseAsync(since, cancellation))
            {
                throw new TransferException(
                    $"Cannot read {name}: {problem!.TrimEnd('.')}. No file was written. Fix the problem, or use --skip {name} for a backup without it.");
            }
        }
    }

    /// <summary>Returns the primary of a store if it is sure to have the data, otherwise the problem.</summary>
    private (string? Node, ServerAddress? Address, string? Problem) PrimaryOf(string name)
    {
        // Any worker can read the database, and the leader has just done so.
        var workers = _view.Workers.Where(worker => worker.IsLive).OrderBy(worker => worker.Node != _view.Leader);
        var database = _view.Database is { } known ? known with { Primary = workers.FirstOrDefault()?.Node } : null;
        if ((database ?? _view.Stores.FirstOrDefault(store => store.Name == name)) is not { } store)
            return (null, null, $"{_view.Leader} no longer lists it");
        if ((store.IsServed || store.IsInCustody)
            && _view.Workers.FirstOrDefault(worker => worker.Node == store.Primary) is { IsLive: true, Address: { } text }
            && ServerAddress.TryParse(text, out var address, out _))
            return (store.Primary, address, null);
        return (null, null, string.Join(". ", new[] { store.Problem ?? "it has no reachable primary", store.Action }.OfType<string>()));
    }
}

/// <summary>The result of a <see cref="FleetExport"/>.</summary>
/// <param name="File">The file.</param>
/// <param name="Header">Its first line.</param>
/// <param name="Ended">When the export ended. All snapshots were taken between the date in the header and this time.</param>
/// <param name="Stores">The partitions and local stores in the file.</param>
/// <param name="Skipped">The stores that were left out.</param>
/// <param name="IsFromOldManager">Whether the list of stores came from a manager of version 0.6 or older.</param>
internal sealed record FleetBackup(
    string File, FleetFileHeader Header, DateTimeOffset Ended, IReadOnlyList<FileTransfer> Stores, IReadOnlyList<string> Skipped, bool IsFromOldManager)
{
    public long Count => Stores.Sum(store => store.Count);
}
