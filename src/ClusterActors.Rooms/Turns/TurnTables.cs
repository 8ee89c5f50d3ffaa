using System.Collections.Immutable;
using ClusterActors.Rooms.Api;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Turns;

/// <summary>Collects what one turn does to the tables. Thread-safe, because the room's code may run in parallel within its turn.</summary>
/// <param name="context">The worker's rooms.</param>
/// <param name="turn">The turn.</param>
/// <param name="formats">The format of each table.</param>
internal sealed class TurnTables(RoomContext context, RoomTurn turn, ImmutableArray<RowFormat> formats) : ITurnTables
{
    private readonly Lock _lock = new();
    private readonly MovedRows? _moves = turn.LoadedTables.Layouts.IsEmpty ? null : new();
    private volatile LoadedTables _tables = turn.LoadedTables;
    private SortedSet<StoredRow>? _changes;

    // How much the tables have grown.
    private long _growth;

    /// <summary>The rows of each table, with the changes of the turn.</summary>
    public ImmutableArray<RowTree> Rows => _tables.Rows;

    /// <summary>The size of the changes in the record.</summary>
    public int Bytes { get; private set; }

    public RowTree RowsOf(int table) => Rows[table];

    public void Put(int table, string key, object row)
    {
        turn.CheckMayChange();
        if (!RoomNames.IsId(key))
        {
            throw new ArgumentException(
                $"The key {RoomNames.Describe(key)} must have 1-{RoomNames.MaxIdBytes} bytes of UTF-8 without control characters.", nameof(key));
        }

        var layout = _tables.Layouts.GetValueOrDefault((table, key));
        if (_moves is not null && Rows[table].Find(key) is null)
        {
            lock (_lock)
                layout = _moves.NoteAdded(formats[table].IdentityOf(row), table, key);
        }

        Put(table, key, row, layout);
    }

    public bool Remove(int table, string key)
    {
        turn.CheckMayChange();
        lock (_lock)
        {
            if (Rows[table].Find(key) is null)
                return false;
            NoteRemoval(table, key);
            Change(table, Rows[table].Without(key), _tables.Layouts.Remove((table, key)), StoredRow.Removal(formats[table].Table, key));
            return true;
        }
    }

    public void Clear(int table)
    {
        turn.CheckMayChange();
        lock (_lock)
        {
            if (Rows[table].Count == 0)
                return;
            foreach (var (_, key) in _tables.Layouts.Keys.Where(row => row.Table == table))
                NoteRemoval(table, key);
            var layouts = _tables.Layouts.RemoveRange(_tables.Layouts.Keys.Where(row => row.Table == table));
            Change(table, RowTree.Empty, layouts, StoredRow.Clearing(formats[table].Table));
        }
    }

    /// <summary>Returns the rows after the turn, and a log with its changes. A flush or a merge can change that log during the turn.</summary>
    public (LoadedTables Tables, TableLog Log) Change(TableLog log)
    {
        lock (_lock)
        {
            if (_changes is not { Count: > 0 })
                return (turn.LoadedTables, log);
            var sizes = Rows.Select((rows, table) => KeyValuePair.Create(formats[table].Table, new TableSize(rows.Count, rows.Bytes)));
            return (_tables, log.WithChanged(_changes, sizes));
        }
    }

    private void Put(int table, string key, object row, StateLayout? layout)
    {
        var format = formats[table];
        var json = format.Write(row, layout);
        if (json.Length > StoredRow.MaxJsonBytes)
        {
            throw new RefusedException(
                RoomStatus.TooLarge, $"The row \"{key}\" of the table \"{format.Table}\" has {json.Length} bytes; the limit is {StoredRow.MaxJsonBytes}.");
        }

        var change = StoredRow.Of(format.Table, key, format.Version, json);
        lock (_lock)
        {
            var layouts = layout is null ? _tables.Layouts : _tables.Layouts.SetItem((table, key), layout.After(json));
            Change(table, Rows[table].With(new TableRow(key, row, change.Bytes)), layouts, change);
        }
    }

    /// <summary>Passes the unknown members of a row that is about to go to its copy under another key, if the turn has added one.</summary>
    private void NoteRemoval(int table, string key)
    {
        if (_moves is null || _tables.Layouts.GetValueOrDefault((table, key)) is not { Json: not null } layout || Rows[table].Find(key) is not { } row)
            return;
        var identity = formats[table].IdentityOf(row.Value);
        if (_moves.NoteRemoved(identity, layout) is var (target, newKey) && Rows[target].Find(newKey) is { } copy
            && identity.Equals(formats[target].IdentityOf(copy.Value)))
        {
            Put(target, newKey, copy.Value, layout);
        }
    }

    /// <summary>Makes a change, or throws and changes nothing.</summary>
    private void Change(int table, RowTree rows, ImmutableDictionary<(int, string), StateLayout> layouts, StoredRow change)
    {
        var growth = _growth + rows.Bytes - Rows[table].Bytes;
        if (growth > Math.Max(_growth, 0))
            CheckGrowth(turn.Record.Tables.Bytes + growth);

        // Of the changes to one row, only the last is stored. The removal of a row that the turn has added is not stored at all.
        _changes ??= [];
        StoredRow[] replaced = change.ClearsTable ? [.. _changes.Where(row => row.Table == change.Table)]
            : _changes.TryGetValue(change, out var old) ? [old]
            : [];
        var hides = change.ClearsTable ? turn.Rows[table].Count > 0 : turn.Rows[table].Find(change.Key) is not null;
        var isStored = hides || !change.IsRemoval;
        var bytes = Bytes + (isStored ? change.Entry.Length + 1 : 0) - replaced.Sum(row => row.Entry.Length + 1);
        if (bytes > TableLog.MaxTurnBytes)
            throw new RefusedException(RoomStatus.TooLarge, $"The call changes more than {TableLog.MaxTurnBytes} bytes of rows. Use several calls.");
        _changes.ExceptWith(replaced);
        if (isStored)
            _changes.Add(hides ? change.Hiding(Math.Max(context.Node.Now, 1)) : change);
        (_tables, _growth, Bytes) = (new(Rows.SetItem(table, rows), layouts), growth, bytes);
    }

    private void CheckGrowth(long bytes)
    {
        if (context.Options.MaxTableBytes is var limit && bytes > limit)
        {
            throw new RefusedException(
                RoomStatus.TooLarge, $"The room's tables would have {bytes} bytes; RoomOptions.MaxTableBytes is {limit}. Remove rows, or use several rooms.");
        }

        if (turn.WhyNoMemory(bytes) is { } refusal)
            throw refusal;
    }
}
