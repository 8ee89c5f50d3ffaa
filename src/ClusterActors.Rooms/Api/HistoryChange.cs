using System.Runtime.Serialization;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms;

/// <summary>What has happened to an entry of a room's history.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<HistoryChangeKind>))]
public enum HistoryChangeKind
{
    /// <summary>The entry follows all that the reader has.</summary>
    Appended,

    /// <summary>An earlier entry has another value. See <see cref="IRoomHistory.Replace"/>.</summary>
    Replaced,

    /// <summary>An earlier entry is gone. See <see cref="IRoomHistory.Erase"/>.</summary>
    Erased,
}

/// <summary>A new, replaced or erased entry of a room's history. Return these from a hub method, for the <c>follow</c> function of the clients.</summary>
/// <param name="Number">The entry's position, from 1.</param>
/// <param name="Kind">What has happened to it.</param>
/// <param name="Value">Its current value; the default if it is erased.</param>
[DataContract]
public sealed record HistoryChange<T>([property: DataMember] long Number, [property: DataMember] HistoryChangeKind Kind, [property: DataMember] T? Value)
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
    public bool Equals(HistoryChange<T>? other) => other is not null && (Number, Kind, Value).Equals((other.Number, other.Kind, other.Value));

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Number, Kind, Value);
}
