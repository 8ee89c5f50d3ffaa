using System.Runtime.CompilerServices;
using ClusterActors.Rooms.Api;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Watching;

/// <summary>What has changed in one table since the watched queries last ran.</summary>
/// <param name="Rows">The rows; <see langword="null"/> if they are so many that running a query costs less than testing them.</param>
/// <param name="ChangesCount">Whether the number of rows differs.</param>
internal sealed record TableChanges(RowChange[]? Rows, bool ChangesCount)
{
    private const int MaxRows = 2000;

    /// <returns><see langword="null"/> if nothing differs.</returns>
    public static TableChanges? Between(RowTree before, RowTree after) =>
        before != after && RowTree.Diff(before, after).Take(MaxRows + 1).ToArray() is [_, ..] rows
            ? new(rows.Length > MaxRows ? null : rows, before.Count != after.Count)
            : null;
}

/// <summary>What one run of a watched query has read. It decides whether a change can affect the result (R23).</summary>
/// <remarks>
/// A predicate stands for the rows that it matches only while its captured variables keep the values that they had when the scan began. A loop's
/// counter or a set of seen items does not. Such a scan counts as a read of the whole table, and so do more reads than are worth testing.
/// <para>
/// A scan remembers the rows that it has matched, and does not test them again. A predicate that reads the system clock would then deny a row
/// that it has accepted, and the row would stay in the result after its removal.
/// </para>
/// <para>A query can use several threads, so the notes take a lock.</para>
/// </remarks>
/// <param name="caller">The user for whom the query runs.</param>
/// <param name="closures">The code that walks captured variables.</param>
internal sealed class QueryReads(string? caller, FieldWalks closures) : IQueryReads
{
    private sealed class Scan(QueryReads reads) : ScanProgress
    {
        // The hash codes of the objects that have matched. Without them, any earlier row may have.
        private List<int>? _matched = [];

        public required int Table { get; init; }

        public required string Prefix { get; init; }

        public Func<object, bool>? Matches { get; init; }

        /// <summary>The variables of the predicate when the scan began.</summary>
        public (FieldTrail Trail, Delegate Predicate)? Captured { get; init; }

        public bool IsIntact => Captured is not var (trail, predicate) || trail.Matches(predicate);

        public bool Includes(RowChange change) => change.Key.StartsWith(Prefix, StringComparison.Ordinal)
            && (StoppedAt is null || string.CompareOrdinal(change.Key, StoppedAt) <= 0)
            && (Matches is null || (change.Before is { } before && MayHaveMatched(before)) || (change.After is { } after && Matches(after)));

        public override void NoteMatch(object row)
        {
            if (++reads._matches > MaxMatches)
                _matched = null;
            _matched?.Add(RuntimeHelpers.GetHashCode(row));
        }

        public override void NoteFailure() => _matched = null;

        private bool MayHaveMatched(object row) => _matched?.Contains(RuntimeHelpers.GetHashCode(row)) != false;
    }

    /// <summary>How many matches the scans of a run remember together.</summary>
    public const int MaxMatches = 16_384;

    private const int MaxKeys = 2000;
    private const int MaxScans = 500;
    private const int MaxCapturedBytes = 64 * 1024;

    private readonly List<Scan> _scans = new(1);
    private readonly ScanProgress _others = new();
    private HashSet<(int Table, string Key)>? _keys;
    private HashSet<int>? _counted;
    private HashSet<int>? _whole;
    private long _matches;
    private int _capturedBytes;

    public string? Caller => caller;

    public bool HasCaller { get; private set; }

    public bool HasState { get; private set; }

    /// <summary>Whether any turn can change the result.</summary>
    public bool IsUntracked { get; private set; }

    /// <summary>About how many rows the run has looked at.</summary>
    public long Rows => _others.Rows + _scans.Sum(scan => scan.Rows);

    public string? ReadCaller()
    {
        HasCaller = true;
        return caller;
    }

    public void NoteState() => HasState = true;

    public void NoteUntracked() => IsUntracked = true;

    public void NoteKey(int table, string key)
    {
        lock (_scans)
        {
            _others.Rows++;
            if ((_keys ??= []).Count < MaxKeys)
                _keys.Add((table, key));
            else if (!_keys.Contains((table, key)))
                NoteWhole(table);
        }
    }

    public void NoteCount(int table)
    {
        lock (_scans)
            (_counted ??= []).Add(table);
    }

    public ScanProgress NoteScan(int table, string prefix, Delegate? predicate, Func<object, bool>? matches)
    {
        lock (_scans)
        {
            var isWhole = _scans.Count >= MaxScans || IsWhole(table);
            var trail = predicate is null || isWhole ? null : new FieldTrail(closures);
            if (isWhole || trail?.TryRecord(predicate!, MaxCapturedBytes - _capturedBytes) == false)
            {
                NoteWhole(table);
                return _others;
            }

            _capturedBytes += trail?.Bytes ?? 0;
            _scans.Add(new Scan(this) { Table = table, Prefix = prefix, Matches = matches, Captured = trail is null ? null : (trail, predicate!) });
            return _scans[^1];
        }
    }

    /// <summary>Call it when the query's code has returned.</summary>
    public void End()
    {
        foreach (var scan in _scans.Where(scan => !scan.IsIntact))
            NoteWhole(scan.Table);
        if (_whole is null)
            return;

        // A predicate keeps all variables of its closure alive, and those can be as large as the table.
        _others.Rows += _scans.Where(scan => IsWhole(scan.Table)).Sum(scan => scan.Rows);
        _scans.RemoveAll(scan => IsWhole(scan.Table));
        _keys = _keys?.Where(key => !IsWhole(key.Table)).ToHashSet();
    }

    /// <summary>Returns whether changes can affect the result. It runs predicates, so it must be the room's <see cref="Room.Reads"/>.</summary>
    /// <remarks>What a predicate reads for the first time here is noted as if the run had read it.</remarks>
    public bool IsAffectedBy(ReadOnlySpan<TableChanges?> changes)
    {
        for (var table = 0; table < changes.Length; table++)
        {
            if (changes[table] is { } changed && HasRead(table, changed))
                return true;
        }

        var (hadCaller, count) = (HasCaller, _scans.Count);
        try
        {
            for (var index = 0; index < count; index++)
            {
                if (changes[_scans[index].Table] is { } changed && Includes(_scans[index], changed.Rows))
                    return true;
            }
        }
        catch (Exception)
        {
            // The run meets the same exception, unless it stops earlier or catches it.
            return true;
        }

        return HasCaller != hadCaller || !_scans.TrueForAll(static scan => scan.IsIntact);
    }

    private static bool Includes(Scan scan, RowChange[]? rows)
    {
        foreach (var row in rows ?? [])
        {
            if (scan.Includes(row))
                return true;
        }

        return rows is null;
    }

    private void NoteWhole(int table) => (_whole ??= []).Add(table);

    private bool IsWhole(int table) => _whole?.Contains(table) == true;

    private bool HasRead(int table, TableChanges changed) => IsWhole(table)
        || (changed.ChangesCount && _counted?.Contains(table) == true)
        || (_keys is not null && HasKey(_keys, table, changed.Rows));

    private static bool HasKey(HashSet<(int Table, string Key)> keys, int table, RowChange[]? rows) =>
        rows is null ? keys.Any(key => key.Table == table) : Array.Exists(rows, row => keys.Contains((table, row.Key)));
}
