using System.Text.Json;

namespace ClusterActors.Rooms.Primitives;

/// <summary>Tells a page whether a view has the save of its call. It is not stored.</summary>
/// <remarks>
/// A view has a call's save if it has the reply's epoch and at least its count. Versions of different epochs cannot be compared, so a move or a restore
/// needs no rule of its own.
/// </remarks>
/// <param name="Epoch">A random number of the room's actor, which JavaScript can hold exactly.</param>
/// <param name="Count">The number of calls that have asked that actor for a version, and have run.</param>
internal sealed record RoomVersion(long Epoch, long Count)
{
    /// <summary>Whether it belongs to a stored reply. The call has then run earlier, so views with a lower count can have its save too.</summary>
    public bool IsStored { get; init; }

    public static RoomVersion NewEpoch() => new(Random.Shared.NextInt64(1L << 53), Count: 0);

    public bool Covers(RoomVersion other) => Epoch == other.Epoch && Count >= other.Count;

    /// <summary>Writes the members that live.js reads from a reply and from an item.</summary>
    public void WriteTo(Utf8JsonWriter writer)
    {
        writer.WriteNumber("epoch"u8, Epoch);
        writer.WriteNumber("version"u8, Count);
        if (IsStored)
            writer.WriteBoolean("isStored"u8, true);
    }
}
