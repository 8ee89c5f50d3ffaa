using System.Collections.Immutable;
using ClusterActors.Rooms.Api;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Turns;

/// <summary>Collects what one turn does to the tables.</summary>
/// <param name="turn">The turn.</param>
/// <param name="rows">The rows of each table before the turn.</param>
internal sealed class TurnTables(RoomTurn turn, ImmutableArray<RowTree> rows) : ITurnTables
{
    /// <summary>The rows of each table, with the changes of the turn.</summary>
    public ImmutableArray<RowTree> Rows { get; private set; } = rows;

    public RowTree RowsOf(int table) => Rows[table];

    public void Put(int table, string key, object row) => Change(table, Rows[table].With(new TableRow(key, row, Bytes: 0)));

    public bool Remove(int table, string key) => Change(table, Rows[table].Without(key));

    public void Clear(int table) => Change(table, RowTree.Empty);

    private bool Change(int table, RowTree changed)
    {
        turn.CheckMayChange();
        var before = Rows[table];
        Rows = Rows.SetItem(table, changed);
        return changed != before;
    }
}
