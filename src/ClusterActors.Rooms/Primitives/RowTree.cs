namespace ClusterActors.Rooms.Primitives;

/// <summary>A row of a table in memory.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Value">The user's immutable object.</param>
/// <param name="Bytes">What it counts towards the room's limit.</param>
internal readonly record struct TableRow(string Key, object Value, int Bytes);

/// <summary>A row that differs between two trees. A value is <see langword="null"/> if that tree lacks the key.</summary>
internal readonly record struct RowChange(string Key, object? Before, object? After);

/// <summary>The rows of a table in the ordinal order of their keys, as an immutable B+ tree.</summary>
/// <remarks>
/// Queries scan arrays here, which is several times faster than walking the binary trees of .NET. Those can also neither seek a prefix nor
/// skip what two versions share. Nodes are split, but never merged, so the height is that of the largest size.
/// </remarks>
internal sealed class RowTree
{
    private const int MaxWidth = 64;

    // A leaf has no children, and any other node no rows.
    private readonly TableRow[] _rows = [];
    private readonly RowTree[] _children = [];
    private readonly string _first = "";
    private readonly int _height;

    private RowTree(TableRow[] rows)
    {
        (_rows, Count) = (rows, rows.Length);
        _first = rows.Length == 0 ? "" : rows[0].Key;
        foreach (var row in rows)
            Bytes += row.Bytes;
    }

    private RowTree(RowTree[] children)
    {
        (_children, _first, _height) = (children, children[0]._first, children[0]._height + 1);
        foreach (var child in children)
            (Count, Bytes) = (Count + child.Count, Bytes + child.Bytes);
    }

    public static RowTree Empty { get; } = new(Array.Empty<TableRow>());

    public int Count { get; }

    /// <summary>The sum of the rows' <see cref="TableRow.Bytes"/>.</summary>
    public long Bytes { get; }

    private int Width => _rows.Length + _children.Length;

    /// <summary>Builds a tree of rows whose keys are distinct and in ordinal order.</summary>
    public static RowTree Of(IEnumerable<TableRow> sorted)
    {
        RowTree[] level = [.. sorted.Chunk(MaxWidth).Select(rows => new RowTree(rows))];
        while (level.Length > 1)
            level = [.. level.Chunk(MaxWidth).Select(children => new RowTree(children))];
        return level is [var root] ? root : Empty;
    }

    /// <summary>Lists the rows whose objects differ, in the order of their keys. Its cost follows the difference, if one tree was made of the other.</summary>
    public static IEnumerable<RowChange> Diff(RowTree before, RowTree after)
    {
        Cursor old = new(before), next = new(after);
        while (true)
        {
            // A node that both have is skipped as a whole.
            while (old.Rows.Count == 0 && next.Rows.Count == 0 && old.Node is { } first && next.Node is { } second)
            {
                if (first == second)
                    _ = (old.Skip(), next.Skip());
                else
                    (first._height >= second._height ? old : next).Open();
            }

            TableRow? was = old.Peek(), now = next.Peek();
            if (was is null && now is null)
                yield break;
            var order = was is null ? 1 : now is null ? -1 : string.CompareOrdinal(was.Value.Key, now.Value.Key);
            var change = new RowChange((order <= 0 ? was : now)!.Value.Key, order <= 0 ? old.Take() : null, order >= 0 ? next.Take() : null);
            if (change.Before != change.After)
                yield return change;
        }
    }

    public TableRow? Find(string key)
    {
        var node = this;
        while (node._height > 0)
            node = node._children[node.ChildFor(key)];
        return node.IndexOf(key) is >= 0 and var index ? node._rows[index] : null;
    }

    /// <summary>Adds a row, or replaces the one with its key.</summary>
    public RowTree With(TableRow row) => Insert(row) is var root && root.Width > MaxWidth ? new(root.Halves()) : root;

    /// <summary>Removes a row. It returns the same object if there is none with that key.</summary>
    public RowTree Without(string key)
    {
        if (_height == 0)
            return IndexOf(key) is >= 0 and var row ? new(Splice(_rows, row, removed: 1)) : this;
        var index = ChildFor(key);
        var child = _children[index].Without(key);
        return child == _children[index] ? this
            : child.Count > 0 ? new(Splice(_children, index, removed: 1, child))
            : Count > 1 ? new(Splice(_children, index, removed: 1))
            : Empty;
    }

    /// <summary>Lists the rows whose keys are not before a given one, in pieces.</summary>
    public IEnumerable<ArraySegment<TableRow>> From(string key)
    {
        if (_height == 0)
            return [new ArraySegment<TableRow>(_rows)[(IndexOf(key) is < 0 and var missing ? ~missing : IndexOf(key))..]];
        var first = ChildFor(key);
        return _children[first].From(key).Concat(_children.Skip(first + 1).SelectMany(static child => child.Leaves()));
    }

    private static T[] Splice<T>(T[] items, int index, int removed, params ReadOnlySpan<T> added) =>
        [.. items.AsSpan(0, index), .. added, .. items.AsSpan(index + removed)];

    private IEnumerable<ArraySegment<TableRow>> Leaves() => _height switch
    {
        0 => [_rows],
        1 => _children.Select(static leaf => new ArraySegment<TableRow>(leaf._rows)),
        _ => _children.SelectMany(static child => child.Leaves()),
    };

    private int IndexOf(string key) => _rows.AsSpan().BinarySearch(new Sought(key));

    private int ChildFor(string key) => _children.AsSpan().BinarySearch(new Sought(key)) is var index && index >= 0 ? index : Math.Max(~index - 1, 0);

    /// <summary>Returns a node that can be one too wide.</summary>
    private RowTree Insert(TableRow row)
    {
        if (_height == 0)
            return IndexOf(row.Key) is var place && place >= 0 ? new(Splice(_rows, place, removed: 1, row)) : new(Splice(_rows, ~place, removed: 0, row));
        var index = ChildFor(row.Key);
        var child = _children[index].Insert(row);
        return new(child.Width > MaxWidth ? Splice(_children, index, removed: 1, child.Halves()) : Splice(_children, index, removed: 1, child));
    }

    private RowTree[] Halves() => _height == 0
        ? [new(_rows[..(Width / 2)]), new(_rows[(Width / 2)..])]
        : [new(_children[..(Width / 2)]), new(_children[(Width / 2)..])];

    private readonly struct Sought(string key) : IComparable<TableRow>, IComparable<RowTree>
    {
        public int CompareTo(TableRow other) => string.CompareOrdinal(key, other.Key);

        public int CompareTo(RowTree? other) => string.CompareOrdinal(key, other!._first);
    }

    /// <summary>What is left of a walk through a tree: the rest of a leaf, and then whole nodes.</summary>
    private sealed class Cursor(RowTree root)
    {
        private readonly Stack<RowTree> _nodes = new([root]);

        public ArraySegment<TableRow> Rows { get; private set; }

        public RowTree? Node => _nodes.TryPeek(out var node) ? node : null;

        public RowTree Skip() => _nodes.Pop();

        public void Open()
        {
            var node = _nodes.Pop();
            Rows = node._rows;
            for (var index = node._children.Length - 1; index >= 0; index--)
                _nodes.Push(node._children[index]);
        }

        public TableRow? Peek()
        {
            while (Rows.Count == 0 && _nodes.Count > 0)
                Open();
            return Rows.Count > 0 ? Rows[0] : null;
        }

        public object Take()
        {
            var value = Rows[0].Value;
            Rows = Rows[1..];
            return value;
        }
    }
}
