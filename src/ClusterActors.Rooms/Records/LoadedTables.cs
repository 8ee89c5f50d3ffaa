using System.Collections.Immutable;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Records;

/// <summary>The rows of a room in the form of the running code. A table is named by its position among the tables of the room's class.</summary>
/// <param name="Rows">The rows of each table.</param>
/// <param name="Layouts">What a <c>Put</c> must keep, for the rows that have members which the running code lacks.</param>
internal sealed record LoadedTables(ImmutableArray<RowTree> Rows, ImmutableDictionary<(int Table, string Key), StateLayout> Layouts)
{
    private static readonly LoadedTables None = new([], []);

    /// <summary>Returns a number of tables without rows.</summary>
    public static LoadedTables Empty(int count) => count == 0 ? None : None with { Rows = [.. Enumerable.Repeat(RowTree.Empty, count)] };
}
