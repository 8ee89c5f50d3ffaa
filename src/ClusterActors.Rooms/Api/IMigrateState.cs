using System.Text.Json.Nodes;

namespace ClusterActors.Rooms;

/// <summary>Implemented by a room whose state or rows have changed their form, so that it can read what earlier releases have saved.</summary>
/// <remarks>
/// A state is migrated when its room starts, and stored in the new form by the next <c>Save</c>. Earlier releases then fail
/// calls to that room with <see cref="RoomError.UnreadableState"/>, and leave its state unchanged. Rows are migrated in the same way, and
/// <c>Put</c> stores one in the new form.
/// </remarks>
public interface IMigrateState
{
    /// <summary>The version of the state and the rows that this code saves. A room that does not implement this interface has version 1.</summary>
    static abstract int StateVersion { get; }

    /// <summary>Converts a state to the next version. It is called once for each version, and must have no other effects.</summary>
    /// <param name="state">
    /// The state as JSON, with the names of the naming policy that saved it. An enum is a name or a number. A union can name its case
    /// in the member <c>$id</c>, as <c>case:Name</c>. You can change the JSON and return it.
    /// </param>
    /// <param name="version">The version of <paramref name="state"/>, from 1 to one less than <see cref="StateVersion"/>.</param>
    /// <returns>The state in version <paramref name="version"/> + 1.</returns>
    static abstract JsonNode Migrate(JsonNode state, int version);

    /// <summary>Converts a row to the next version, as <see cref="Migrate"/> does for the state. By default, rows stay as they are.</summary>
    /// <param name="table">The name in the table's <see cref="RoomTableAttribute"/>.</param>
    /// <param name="row">The row as JSON. You can change it and return it.</param>
    /// <param name="version">The version of <paramref name="row"/>, from 1 to one less than <see cref="StateVersion"/>.</param>
    /// <returns>The row in version <paramref name="version"/> + 1.</returns>
    static virtual JsonNode MigrateRow(string table, JsonNode row, int version) => row;
}
