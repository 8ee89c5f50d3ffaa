using ClusterActors.Client;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>
/// Writes all partitions and local stores of a fleet to one file. The partitions show one moment, so the file is begun again if one of
/// them moves or fails meanwhile. Each local store is a snapshot of its own.
/// </summary>
/// <param name="fleet">The fleet.</param>
/// <param name="path">The file.</param>
/// <param name="skip">The partitions and local stores to leave out.</param>
/// <param name="progress">Called after each page, with a function that says how much is done.</param>
internal sealed class FleetExport(TransferFleet fleet, string path, IReadOnlyCollection<string> skip, Action<Func<string>> progress)
{
    /// <summary>The snapshots of the partitions, with the view that named their primaries, and the time when they were taken.</summary>
    private sealed record Moment(PartitionSnapshots Readers, DataView View, DateTimeOffset Date);

    // An attempt that has read entries extends the wait, because a large store can take longer than that.
    private const int MaxRestarts = 5;

    // Each attempt may pause the fleet's writes, so they get time in between.
    private static readonly TimeSpan FirstRest = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestRest = TimeSpan.FromSeconds(10);

    private DataView _view = null!;
    private string[] _names = [];
    private FleetFileHeader _header = null!;
    private long _pagesRead;
    private int _storesDone;

    private TimeProvider Time => fleet.Console.Time;

    /// <summary>Appends a snapshot to the file, without its checksum. Calls <paramref name="progress"/> after each page.</summary>
    public static async Task<EntryFileHeader> CopyAsync(
        OriginReader reader, EntryFileWriter file, string name, DateTimeOffset date, Action progress, CancellationToken cancellation)
    {
        var page = await reader.ReadAsync(default, cancellation);
        var header = new EntryFileHeader(name, page.Point, date);
        await file.BeginAsync(header, cancellation);
        for (; !page.Records.IsEmpty; page = await reader.ReadAsync(file.LastKey, cancellation))
        {
            await file.AddAsync(page.Records, cancellation);
            progress();
        }

        return header;
    }

    /// <summary>Writes the file, which exists only if this method returns.</summary>
    /// <exception cref="TransferException">A store cannot be read, or an unknown one is to be skipped.</exception>
    public async Task<FleetBackup> RunAsync(CancellationToken cancellation)
    {
        _view = await fleet.DataAsync(cancellation);

        // In the file, a database is a fleet store with one partition.
        _names = [.. _view.Stores.Select(store => store == _view.Database ? FleetPartitions.NameOf(0) : store.Name)];
        if (skip.Except(_names).FirstOrDefault() is { } unknown)
            throw new TransferException($"--skip {unknown}: the fleet has no such partition or local store. See 'clusteractors backup status'.");
        _header = new FleetFileHeader(_names.Length - _view.LocalStores.Count, _names.Length, Time.GetUtcNow()) { IsOneMoment = true };
        string[] partitions = [.. _names.Take(_header.Partitions).Except(skip)];
        if (partitions.Length > 1)
            return await WriteOneMomentAsync(partitions, cancellation);
        await using var file = EntryFileWriter.Create(path);
        return await WriteAsync(file, moment: null, cancellation);
    }

    /// <summary>Returns the primary of a store.</summary>
    /// <exception cref="StoreReadException">No worker is sure to have the data.</exception>
    public static (string Node, ServerAddress Address) PrimaryOf(DataView view, string name)
    {
        // Any worker can read the database, and the leader has just done so.
        var workers = view.StoreWorkers.Where(worker => worker.IsLive).OrderBy(worker => worker.Node != view.Leader);
        var database = view.Database is { } known ? known with { Primary = workers.FirstOrDefault()?.Node } : null;
        if ((database ?? view.Stores.FirstOrDefault(store => store.Name == name)) is not { } store)
            throw new StoreReadException(name, $"{view.Leader} no longer lists it");
        if ((store.IsServed || store.IsInCustody)
            && view.Workers.FirstOrDefault(worker => worker.Node == store.Primary) is { IsLive: true, Address: { } text } primary
            && ServerAddress.TryParse(text, out var address, out _))
            return (primary.Node, address);
        throw new StoreReadException(name, string.Join(". ", new[] { store.Problem ?? "it has no reachable primary", store.Action }.OfType<string>()));
    }

    private async Task<FleetBackup> WriteOneMomentAsync(string[] partitions, CancellationToken cancellation)
    {
        var hasPaused = false;
        var pauses = 0;
        try
        {
            return await RetryAsync(partitions[0], AttemptAsync, cancellation);
        }
        catch (TransferException failure) when (hasPaused && failure.InnerException is StoreReadException last && partitions.Contains(last.Store))
        {
            throw new TransferException(
                $"Cannot read all partitions at one moment. {last.Store} failed in the last attempt: {last.Message}. No file was written. "
                    + "Export again from a machine near the fleet, or pass a longer --wait.",
                last);
        }

        async Task<FleetBackup> AttemptAsync()
        {
            if (hasPaused)
                await Task.Delay(Backoff.WithJitter(FirstRest, LongestRest, pauses++, Random.Shared.NextDouble()), Time, cancellation);
            hasPaused = false;
            var view = _view;

            // The file comes first, so that a wrong path pauses nothing.
            await using var file = EntryFileWriter.Create(path);
            await using var snapshots = new PartitionSnapshots();
            await snapshots.ConnectAsync(partitions, OpenAsync, cancellation);
            hasPaused = true;
            await snapshots.TakeAsync(cancellation);
            return await WriteAsync(file, new Moment(snapshots, view, Time.GetUtcNow()), cancellation);
        }
    }

    /// <exception cref="StoreReadException">A snapshot of <paramref name="moment"/> is lost.</exception>
    private async Task<FleetBackup> WriteAsync(EntryFileWriter file, Moment? moment, CancellationToken cancellation)
    {
        var stores = new List<FileTransfer>();
        await file.BeginAsync(_header, cancellation);
        foreach (var (index, name) in _names.Index())
        {
            _storesDone = index;
            if (skip.Contains(name))
            {
                await file.BeginAsync(new SkippedHeader(name), cancellation);
            }
            else if (moment is var (readers, view, date) && index < _header.Partitions)
            {
                stores.Add(await StoreReadException.WrapAsync(name, AppendAsync(file, name, readers[name], PrimaryOf(view, name).Node, date, cancellation)));
                await readers.CloseAsync(name);
            }
            else
            {
                stores.Add(await RetryAsync(name, () => StoreReadException.WrapAsync(name, AppendAsync(file, name, cancellation)), cancellation));
            }
        }

        await file.CompleteAsync(cancellation);
        return new FleetBackup(path, _header, Time.GetUtcNow(), stores, [.. _names.Where(skip.Contains)]);
    }

    /// <summary>Appends a store as it is now.</summary>
    private async Task<FileTransfer> AppendAsync(EntryFileWriter file, string name, CancellationToken cancellation)
    {
        await using var reader = await OpenAsync(name, cancellation);

        // A database sorts all keys before its first page. Asking again would only repeat that.
        if (_view.Database is not null)
            reader.ExtraPageTime = fleet.Wait;
        return await AppendAsync(file, name, reader, PrimaryOf(_view, name).Node, Time.GetUtcNow(), cancellation);
    }

    private async Task<FileTransfer> AppendAsync(
        EntryFileWriter file, string name, OriginReader reader, string primary, DateTimeOffset date, CancellationToken cancellation)
    {
        var header = await CopyAsync(reader, file, name, date, NotePage, cancellation);

        // A former primary also answers reads, but may lack acknowledged writes.
        _view = await fleet.DataAsync(cancellation);
        if (_view.Schema is null && PrimaryOf(_view, name).Node != primary)
            throw new StoreReadException(name, $"{primary} stopped serving it during the export");
        await file.EndStoreAsync(cancellation);
        return new FileTransfer(path, name, primary, file.Count) { Point = header.Point };

        void NotePage()
        {
            _pagesRead++;
            progress(() => $"{HumanUnits.Bytes(file.Length)} written{(_names.Length > 1 ? $", {_storesDone} of {_names.Length} stores done" : "")}");
        }
    }

    private Task<OriginReader> OpenAsync(string name, CancellationToken cancellation) =>
        OriginReader.OpenAsync(PrimaryOf(_view, name).Address, name, fleet.Console.By, fleet.Settings, Time, cancellation);

    /// <summary>Repeats an attempt with the leader's newest view, until the wait is over.</summary>
    /// <param name="name">The store that an error names if the leader cannot be reached.</param>
    /// <param name="attempt">Throws <see cref="StoreReadException"/> to be repeated.</param>
    /// <param name="cancellation">Cancels the export.</param>
    private async Task<T> RetryAsync<T>(string name, Func<Task<T>> attempt, CancellationToken cancellation)
    {
        var since = Time.GetTimestamp();
        var restarts = 0;
        for (var isFirst = true; ; isFirst = false)
        {
            var pagesBefore = _pagesRead;
            try
            {
                if (!isFirst)
                    _view = await StoreReadException.WrapAsync(name, fleet.DataAsync(cancellation));
                return await attempt();
            }
            catch (StoreReadException failure)
            {
                if (_pagesRead > pagesBefore && ++restarts <= MaxRestarts)
                    since = Time.GetTimestamp();
                if (!await fleet.PauseAsync(since, cancellation))
                {
                    throw new TransferException(
                        $"Cannot read {failure.Store}: {failure.Message}. No file was written. "
                            + (_view.Database is null
                                ? $"Fix the problem, or use --skip {failure.Store} for a backup without it."
                                : "Fix the problem, or pass a longer --wait if PostgreSQL needs more time to sort the keys."),
                        failure);
                }
            }
        }
    }
}

/// <summary>The result of a <see cref="FleetExport"/>.</summary>
/// <param name="File">The file.</param>
/// <param name="Header">Its first line.</param>
/// <param name="Ended">When the export ended. All snapshots were taken between the date in the header and this time.</param>
/// <param name="Stores">The partitions and local stores in the file.</param>
/// <param name="Skipped">The stores that were left out.</param>
internal sealed record FleetBackup(
    string File, FleetFileHeader Header, DateTimeOffset Ended, IReadOnlyList<FileTransfer> Stores, IReadOnlyList<string> Skipped)
{
    public long Count => Stores.Sum(store => store.Count);
}
