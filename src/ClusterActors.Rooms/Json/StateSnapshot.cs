using System.Text.Json;

namespace ClusterActors.Rooms.Json;

/// <summary>A room's state at the beginning of a turn, which shows whether the turn has changed it in place.</summary>
internal sealed class StateSnapshot(RoomJson json, Type type, byte[] before)
{
    /// <summary>The operation under which a change without a save is counted and logged.</summary>
    public const string Operation = "unsaved";

    /// <returns><see langword="null"/> if the state cannot be serialized, which its save reports.</returns>
    public static StateSnapshot? Take(RoomJson json, Type type, object state)
    {
        try
        {
            return new StateSnapshot(json, type, JsonSerializer.SerializeToUtf8Bytes(state, type, json.Options));
        }
        catch (Exception)
        {
            // The properties and converters of the type can throw anything.
            return null;
        }
    }

    /// <summary>Returns the first changed member, such as <c>State.Items</c>; <see langword="null"/> if there is none.</summary>
    public string? FindChange(object state)
    {
        try
        {
            // The JSON alone also differs for a computed property that reads a clock.
            return !before.AsSpan().SequenceEqual(JsonSerializer.SerializeToUtf8Bytes(state, type, json.Options))
                && json.Comparer.Compare(state, JsonSerializer.Deserialize(before, type, json.Options)) is { } difference
                    ? $"State{difference.Path}"
                    : null;
        }
        catch (Exception)
        {
            // A state that cannot be carried as JSON fails its next save, with the reason.
            return null;
        }
    }
}
