using System.Runtime.Serialization;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms;

/// <summary>
/// The history of a room: numbered entries that are saved with the state, and whose number does not affect the cost of a save.
/// See <see cref="IRoomRef.ReadHistoryAsync"/> and <see cref="IRoomRef.WatchHistoryAsync"/>.
/// </summary>
/// <remarks>
/// The old value of an edited entry leaves the store with the room's next few writes, which begin right after the call and continue after a
/// crash. No later backup has it.
/// </remarks>
[EditorBrowsable(Advanced)]
public interface IRoomHistory
{
    /// <summary>The number of the newest entry, including those of the current call; 0 if there has been none.</summary>
    long Last { get; }

    /// <summary>Adds an entry in the same write as the state. If the call throws, neither is saved.</summary>
    /// <param name="value">The entry. It is serialized before this method returns, and is limited by <see cref="RoomOptions.MaxCallBytes"/>.</param>
    /// <returns>Its number. Entries are numbered from 1 without holes.</returns>
    long Append<T>(T value)
        where T : notnull;

    /// <summary>Gives an entry another value, in the same write as the state. Its number and its age stay.</summary>
    /// <remarks>It has no effect on an entry that is erased or trimmed. See <see cref="IRoomRef.WatchHistoryChangesAsync"/>.</remarks>
    /// <param name="number">The entry, from 1 to <see cref="Last"/>.</param>
    /// <param name="value">The new value, with the limit of <see cref="Append"/>.</param>
    /// <exception cref="ArgumentOutOfRangeException">No entry has had that number.</exception>
    void Replace<T>(long number, T value)
        where T : notnull;

    /// <summary>Removes an entry for good, in the same write as the state. Readers leave it out, and the other entries keep their numbers.</summary>
    /// <remarks>It has no effect on an entry that is erased or trimmed. See <see cref="IRoomRef.WatchHistoryChangesAsync"/>.</remarks>
    /// <param name="number">The entry, from 1 to <see cref="Last"/>.</param>
    /// <exception cref="ArgumentOutOfRangeException">No entry has had that number.</exception>
    void Erase(long number);

    /// <summary>Sets how much of the history is kept. Call it in <see cref="Room.OnStartAsync"/>. By default, everything is kept.</summary>
    /// <remarks>The limits are stored. Call it without arguments to lift them. Readers can get an entry for up to 45 seconds beyond its age.</remarks>
    /// <param name="count">The number of newest entries to keep, at least 1; <see langword="null"/> for any number.</param>
    /// <param name="age">How long to keep an entry, at least 1 s; <see langword="null"/> for ever. It can stay up to a minute longer.</param>
    void Keep(int? count = null, TimeSpan? age = null);
}

/// <summary>An entry of a room's history.</summary>
/// <remarks>
/// A hub writes an entry for each reader, so a converter or property can depend on the reader's user and culture. Declared types work as in a
/// view, but reading an entry as a base type does not hide the members of its derived type.
/// <para>With Newtonsoft.Json and MessagePack, an entry has that protocol's format, unless its type has derived types or holds JSON.</para>
/// </remarks>
/// <param name="Number">Its position, from 1.</param>
/// <param name="Value">What the room has appended.</param>
[DataContract]
public sealed record HistoryEntry<T>([property: DataMember] long Number, [property: DataMember] T Value)
    : IStoredEntry
{
    /// <summary>Identifies the history in a watch; otherwise <see langword="null"/>. Clients compare it, so keep it when you map an entry.</summary>
    /// <remarks>It is not part of the equality.</remarks>
    [DataMember(EmitDefaultValue = false)]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? HistoryId { get; init; }

    /// <summary>Identifies the room in a watch, also after a deletion; otherwise <see langword="null"/>. Keep it like <see cref="HistoryId"/>.</summary>
    [DataMember(EmitDefaultValue = false)]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? RoomTag { get; init; }

    /// <inheritdoc cref="IStoredEntry.Hide"/>
    [JsonIgnore]
    internal Action<JsonNode?>? Hide { get; init; }

    Action<JsonNode?>? IStoredEntry.Hide => Hide;

    /// <inheritdoc/>
    public bool Equals(HistoryEntry<T>? other) => other is not null && (Number, Value).Equals((other.Number, other.Value));

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Number, Value);
}
