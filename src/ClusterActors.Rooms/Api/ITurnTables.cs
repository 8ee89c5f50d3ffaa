using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Api;

/// <summary>A <see cref="RoomTable{TRow}"/> of any type.</summary>
internal interface IRoomTable
{
    /// <summary>Makes it the table of a room's object, at a position among the tables of its class.</summary>
    /// <returns>False if it is another table already.</returns>
    bool TryBind(Room room, int index);
}

/// <summary>The rows of a room as one turn sees them. A table is named by its position among the tables of the room's class.</summary>
internal interface ITurnTables
{
    RowTree RowsOf(int table);

    void Put(int table, string key, object row);

    bool Remove(int table, string key);

    void Clear(int table);
}
