using System.Text.Json.Serialization;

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
public sealed record HistoryChange<T>(long Number, HistoryChangeKind Kind, T? Value);
