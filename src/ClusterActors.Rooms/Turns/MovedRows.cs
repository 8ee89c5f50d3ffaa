using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Turns;

/// <summary>
/// Pairs the rows that one turn removes with those that it adds, in either order. A row that moves to another key or table then keeps
/// the members that this release lacks (R21). See <see cref="RowFormat.IdentityOf"/>.
/// </summary>
internal sealed class MovedRows
{
    private readonly Dictionary<object, StateLayout> _removed = [];
    private readonly Dictionary<object, (int Table, string Key)> _added = [];

    /// <summary>Notes a row with a new key, and returns its layout if the turn has removed it elsewhere.</summary>
    public StateLayout? NoteAdded(object identity, int table, string key)
    {
        _added[identity] = (table, key);
        return _removed.GetValueOrDefault(identity);
    }

    /// <summary>Notes a removed row, and returns where the turn has added it, if it has.</summary>
    public (int Table, string Key)? NoteRemoved(object identity, StateLayout layout)
    {
        _removed[identity] = layout;
        return _added.Remove(identity, out var place) ? place : null;
    }
}
