using System.Text.Json.Serialization;

namespace ClusterActors.Rooms.Requests;

/// <summary>A worker's request for the changes of a room's topics. It is part of the wire format.</summary>
/// <remarks>
/// The room holds it, and <em>pushes</em> each change as a reply with <see cref="Primitives.RoomStatus.InProgress"/>. The replies to a poll are
/// numbered, and each builds on the one before. A resend gets the last push again, so a worker also notices a loss that no change follows.
/// </remarks>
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

    /// <summary>How many milliseconds longer both wait while the reply is in a backlog. Beginning again would add whole values to that backlog.</summary>
    public const long MaxBacklog = 90_000;

    /// <summary>The least that a push takes from the <see cref="Credit"/>.</summary>
    public const int MinPushBytes = 1024;

    /// <summary>How many bytes the room may push before it must end the poll, which bounds what waits for a slow worker.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Credit { get; init; }

    /// <summary>Whether the room must reply with its latest version, also if no topic has changed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WantsVersion { get; init; }
}
