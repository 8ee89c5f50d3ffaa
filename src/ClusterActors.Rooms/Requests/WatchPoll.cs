using System.Text.Json.Serialization;

namespace ClusterActors.Rooms.Requests;

/// <summary>A worker's request for the changes of a room's topics. The room holds it until there are any. It is part of the wire format.</summary>
/// <param name="Feed">A random number that the consecutive polls of one worker share.</param>
/// <param name="Sequence">Counts them from 1. A room that has missed one replies that the feed must begin again.</param>
/// <param name="Added">The further topics, by numbers that the feed uses only once.</param>
/// <param name="Removed">The topics that have no watchers any more.</param>
internal sealed record WatchPoll(long Feed, long Sequence, Dictionary<long, string> Added, long[] Removed)
{
    /// <summary>How many milliseconds a room holds a poll.</summary>
    public const long MaxHold = 20_000;

    /// <summary>How many milliseconds a worker waits for the reply, and a room for the next poll.</summary>
    public const long Timeout = 30_000;

    /// <summary>Whether the worker takes a value in several replies. One of version 0.9 does not.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool TakesParts { get; init; }
}
