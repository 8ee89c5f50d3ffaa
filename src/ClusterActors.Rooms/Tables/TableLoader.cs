using System.Collections.Immutable;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Tables;

/// <summary>Reads the rows of a room after its actor has fenced off the earlier ones, which then remove no segment that its record names (R22).</summary>
/// <param name="context">The worker's rooms.</param>
/// <param name="room">The fenced room.</param>
/// <param name="formats">The tables of the running code. The rows of any other table stay in the store.</param>
internal sealed class TableLoader(RoomContext context, LoadResult room, ImmutableArray<RowFormat> formats)
{
    private readonly ImmutableDictionary<(int, string), StateLayout>.Builder _layouts = ImmutableDictionary.CreateBuilder<(int, string), StateLayout>();
    private readonly Dictionary<(int Table, string Name), Lack> _lacks = [];

    /// <summary>The size of the rows to load.</summary>
    public long Bytes => formats.Sum(format => room.Record.Tables.Sizes.GetValueOrDefault(format.Table).Bytes);

    /// <summary>Returns the room with its rows, or with the <see cref="LoadResult.Problem"/> that makes them unreadable.</summary>
    /// <param name="mayAct">Whether the actor still needs the rows.</param>
    /// <param name="progress">Is told from time to time how many of the <see cref="Bytes"/> are left.</param>
    public async Task<LoadResult> LoadAsync(Func<bool> mayAct, Action<long> progress)
    {
        var runs = new RunStore(context, room.Storage, mayAct);
        try
        {
            var rows = await ReadAsync(runs, progress).ConfigureAwait(false);
            await AdmitAsync().ConfigureAwait(false);
            return room with { Tables = new LoadedTables(rows, _layouts.ToImmutable()) };
        }
        catch (InvalidDataException failure)
        {
            // A later actor may have merged the runs meanwhile.
            await runs.RequireCurrentAsync().ConfigureAwait(false);
            return room with { State = null, Problem = failure.Message };
        }
    }

    private async Task<ImmutableArray<RowTree>> ReadAsync(RunStore runs, Action<long> progress)
    {
        var log = room.Record.Tables;
        var rows = formats.Select(_ => new List<TableRow>()).ToArray();
        var (name, table, left, reported) = ("", -1, Bytes, Bytes);
        await foreach (var row in runs.Rows.ReadAsync(log).ConfigureAwait(false))
        {
            if (row.Table != name)
                (name, table) = (row.Table, formats.Select(format => format.Table).ToList().IndexOf(row.Table));
            if (table < 0)
                continue;
            rows[table].Add(new(row.Key, Read(table, row), row.Bytes));
            if (reported - (left -= row.Bytes) <= RowSegment.MaxBytes)
                continue;
            progress(reported = left);

            // The rest goes to the end of the pool's queue, so that large rooms do not keep all threads.
            await Task.Yield();
        }

        foreach (var (format, found) in formats.Zip(rows))
        {
            if (log.Sizes.GetValueOrDefault(format.Table).Rows is var saved && saved != found.Count)
                throw new InvalidDataException($"The table \"{format.Table}\" was saved with {saved} rows, and the store has {found.Count}. Import a backup.");
        }

        return [.. rows.Select(RowTree.Of)];
    }

    private object Read(int table, StoredRow row)
    {
        try
        {
            var loaded = formats[table].Read(row.Json.Span, row.Version);
            if (loaded.Layout is { } layout)
                _layouts[(table, row.Key)] = layout;
            foreach (var lack in loaded.Lacks)
                _lacks.TryAdd((table, lack.Part.Name), lack);
            return loaded.Value;
        }
        catch (Exception failure) when (!OutOfMemory.HasCaused(failure))
        {
            // The migrations, constructors and converters of the row's type can throw anything.
            throw new InvalidDataException($"The row \"{row.Key}\" of the table \"{row.Table}\" is invalid. {failure.Message}", failure);
        }
    }

    /// <summary>Does for the rows what <see cref="FleetShapes.AdmitAsync"/> does for a state.</summary>
    private async Task AdmitAsync()
    {
        if (context.Node.Shapes is not { } shapes)
            return;
        var roomType = room.Storage.Key.Type;
        var unknown = room.Record.Tables.Sizes.Keys.Except(formats.Select(format => format.Table));
        await RequireExplainedAsync(ShapeRecord.Tables, unknown.Select(name => new Lack(name, new(PartKind.Table, name)))).ConfigureAwait(false);
        foreach (var lacks in _lacks.GroupBy(lack => lack.Key.Table, lack => lack.Value))
        {
            var subject = ShapeRecord.Table + formats[lacks.Key].Table;
            await RequireExplainedAsync(subject, lacks).ConfigureAwait(false);
            var retired = shapes.RetiredOf(roomType, subject);
            foreach (var (key, layout) in _layouts.Where(row => row.Key.Item1 == lacks.Key).ToList())
                _layouts[key] = layout with { Retired = retired };
        }

        async Task RequireExplainedAsync(string subject, IEnumerable<Lack> lacks)
        {
            using var timeout = context.Clock.NewTimeout(context.Options.CurrentCallTimeout);
            if (await shapes.ProblemOfAsync(roomType, subject, [.. lacks], timeout.Token).ConfigureAwait(false) is { } problem)
                throw new InvalidDataException(problem);
        }
    }
}
