using System.Collections;
using System.Diagnostics.CodeAnalysis;
using ClusterActors.Rooms.Api;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms;

/// <summary>Gives a field of the type <see cref="RoomTable{TRow}"/> the name under which its rows are stored, so that you can rename the field.</summary>
/// <param name="name">1 to 64 ASCII letters, digits, dots, hyphens and underscores, unique among the tables of the room.</param>
[AttributeUsage(AttributeTargets.Field)]
public sealed class RoomTableAttribute(string name) : Attribute
{
    /// <summary>The name of the table.</summary>
    public string Name { get; } = name;
}

/// <summary>
/// Rows of a room, in the ordinal order of their keys. They are saved in the same write as the state, and a call that throws or refuses changes none.
/// Declare it in the room as <c>[RoomTable("issues")] private readonly RoomTable&lt;Issue&gt; _issues = new();</c>.
/// </summary>
/// <remarks>
/// Use it only while a call, a view, <c>Allows</c> or one of the <c>On</c> methods is running. An enumeration shows the rows as they were when it
/// began, so you can change the table inside a loop.
/// <para>
/// A watched query runs again when a row changes that it has read. Keys, <see cref="StartingWith"/> and <see cref="Where"/> read only the
/// matching rows. Any other enumeration reads all.
/// </para>
/// </remarks>
/// <typeparam name="TRow">An immutable type. It is stored as JSON.</typeparam>
[SuppressMessage("Naming", "CA1710", Justification = "It is a table to its users.")]
public sealed class RoomTable<TRow> : IReadOnlyDictionary<string, TRow>, IRoomTable
    where TRow : notnull
{
    private Room? _room;
    private int _index;

    /// <summary>The number of rows.</summary>
    public int Count
    {
        get
        {
            Owner.Reads?.NoteCount(_index);
            return Rows.Count;
        }
    }

    /// <summary>The keys, in ordinal order.</summary>
    public IEnumerable<string> Keys => Scan("", predicate: null, static row => row.Key);

    /// <summary>The rows, in the order of their keys.</summary>
    public IEnumerable<TRow> Values => StartingWith("");

    private Room Owner => _room ?? throw new InvalidOperationException(
        $"This RoomTable<{typeof(TRow).Name}> belongs to no running room. Keep it in a field with [RoomTable], and do not use it in the constructor.");

    private RowTree Rows => Owner.TablesOfTurn.RowsOf(_index);

    /// <summary>Returns the row with a key.</summary>
    /// <exception cref="KeyNotFoundException">There is none.</exception>
    public TRow this[string key] => TryGetValue(key, out var row)
        ? row
        : throw new KeyNotFoundException($"The table of {typeof(TRow).Name} has no row with the key {RoomNames.Describe(key)}.");

    /// <summary>Returns whether there is a row with a key.</summary>
    public bool ContainsKey(string key) => TryGetValue(key, out _);

    /// <summary>Finds the row with a key.</summary>
    public bool TryGetValue(string key, [MaybeNullWhen(false)] out TRow value)
    {
        ArgumentNullException.ThrowIfNull(key);
        Owner.Reads?.NoteKey(_index, key);
        var found = Rows.Find(key);
        value = found is { } row ? (TRow)row.Value : default;
        return found is not null;
    }

    /// <summary>Lists the rows whose keys begin with a prefix, in the order of their keys. It does not look at any other row.</summary>
    public IEnumerable<TRow> StartingWith(string prefix)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        return Scan(prefix, predicate: null, static row => (TRow)row.Value);
    }

    /// <summary>Lists the rows that meet a condition, in the order of their keys.</summary>
    /// <remarks>While a query is watched, the room also calls the predicate for each row that changes, to decide whether to run the query again.</remarks>
    public IEnumerable<TRow> Where(Func<TRow, bool> predicate)
    {
        ArgumentNullException.ThrowIfNull(predicate);
        return Scan("", predicate, static row => (TRow)row.Value);
    }

    /// <summary>Adds a row, or replaces the one with its key.</summary>
    /// <param name="key">1 to 256 bytes of UTF-8 without control characters.</param>
    /// <param name="row">The row, with at most 64 KiB of JSON.</param>
    /// <exception cref="ArgumentException">The key is invalid.</exception>
    public void Put(string key, TRow row)
    {
        if (row is null)
            throw new ArgumentNullException(nameof(row), "The row must not be null. Call Remove to remove it.");
        Owner.TablesOfTurn.Put(_index, key, row);
    }

    /// <summary>Removes the row with a key.</summary>
    /// <returns>False if there was none.</returns>
    public bool Remove(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return Owner.TablesOfTurn.Remove(_index, key);
    }

    /// <summary>Removes all rows.</summary>
    public void Clear() => Owner.TablesOfTurn.Clear(_index);

    /// <summary>Lists the rows with their keys, in the order of the keys.</summary>
    public IEnumerator<KeyValuePair<string, TRow>> GetEnumerator() =>
        Scan("", predicate: null, static row => KeyValuePair.Create(row.Key, (TRow)row.Value)).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    bool IRoomTable.TryBind(Room room, int index)
    {
        if (_room is not null)
            return false;
        (_room, _index) = (room, index);
        return true;
    }

    /// <summary>Returns the position of the next row that meets a condition, or the number of rows.</summary>
    private static int Next(ReadOnlySpan<TableRow> rows, int index, Func<TRow, bool>? predicate, ScanProgress? scan)
    {
        if (predicate is null)
            return index;
        try
        {
            while (index < rows.Length && !predicate((TRow)rows[index].Value))
                index++;
        }
        catch
        {
            scan?.NoteFailure();
            throw;
        }

        if (index < rows.Length)
            scan?.NoteMatch(rows[index].Value);
        return index;
    }

    private IEnumerable<T> Scan<T>(string prefix, Func<TRow, bool>? predicate, Func<TableRow, T> select)
    {
        var table = Rows;
        var scan = Owner.Reads?.NoteScan(_index, prefix, predicate, predicate is null ? null : row => predicate((TRow)row));
        foreach (var rows in table.From(prefix))
        {
            scan?.Rows += rows.Count;
            for (var index = 0; (index = Next(rows, index, predicate, scan)) < rows.Count; index++)
            {
                if (!rows[index].Key.StartsWith(prefix, StringComparison.Ordinal))
                    yield break;
                scan?.StoppedAt = rows[index].Key;
                yield return select(rows[index]);
                scan?.StoppedAt = null;
            }
        }
    }
}
