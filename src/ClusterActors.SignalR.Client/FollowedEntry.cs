using System.Runtime.Serialization;

namespace ClusterActors.SignalR.Client;

/// <summary>What has happened to an entry of a room's history.</summary>
public enum FollowedChangeKind
{
    /// <summary>The room has added the entry.</summary>
    Appended,

    /// <summary>The entry has a new value.</summary>
    Replaced,

    /// <summary>The entry is gone. Its number is not used again.</summary>
    Erased,
}

/// <summary>An entry of a room's history.</summary>
/// <typeparam name="T">The type of the value.</typeparam>
/// <param name="Number">Its position in the history, from 1.</param>
/// <param name="Value">The value that the room has appended.</param>
public sealed record FollowedEntry<T>(long Number, T Value);

/// <summary>A new entry of a room's history, or an edit of an earlier one.</summary>
/// <typeparam name="T">The type of the value.</typeparam>
/// <param name="Number">The entry's position in the history, from 1.</param>
/// <param name="Kind">What has happened to the entry.</param>
/// <param name="Value">The entry's value, or the default of its type if it is erased.</param>
[DataContract]
public sealed record FollowedChange<T>([property: DataMember] long Number, [property: DataMember] FollowedChangeKind Kind, [property: DataMember] T? Value)
{
    /// <summary>Identifies the history, if the server has sent that. It is not part of the equality.</summary>
    [DataMember(EmitDefaultValue = false)]
    public string? HistoryId { get; init; }

    /// <summary>Identifies the room, if the server has sent that. It is not part of the equality.</summary>
    [DataMember(EmitDefaultValue = false)]
    public string? RoomTag { get; init; }

    /// <inheritdoc/>
    public bool Equals(FollowedChange<T>? other) => other is not null && (Number, Kind, Value).Equals((other.Number, other.Kind, other.Value));

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Number, Kind, Value);
}
