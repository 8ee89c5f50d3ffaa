using ClusterActors.Rooms.History;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Watching;

namespace ClusterActors.Rooms.Access;

/// <summary>How far a history had come when the rules let a user read it. The names of its members are part of the wire format.</summary>
/// <param name="Id">The <see cref="HistoryLog.Id"/>.</param>
/// <param name="Last">The newest entry.</param>
/// <param name="Revision">The newest edit.</param>
internal readonly record struct HistoryMark(string? Id, long Last, long Revision)
{
    public static HistoryMark Of(HistoryLog log) => new(log.Id, log.Last, log.Revision);

    /// <summary>Whether everything up to another mark was saved by the time of this one.</summary>
    public bool Covers(HistoryMark other) => other.Last == 0 || (Id == other.Id && Last >= other.Last && Revision >= other.Revision);
}

/// <summary>A user who reads the history of a room that has rules.</summary>
/// <param name="Caller">The user. If there is none, the read is refused.</param>
/// <param name="Send">Sends a request to the room in the user's name.</param>
internal sealed record CheckedReader(Caller Caller, Func<RequestBody, CancellationToken, Task<RoomReply>> Send)
{
    /// <summary>Returns how much of the history the user may read.</summary>
    /// <exception cref="RoomException">The user has no right, or the room has not replied.</exception>
    public async Task<HistoryMark> AskAsync(CancellationToken cancellation) =>
        CheckReaderRequest.Read(await Send(new CheckReaderRequest(), cancellation).ConfigureAwait(false));
}

/// <summary>The right of one watcher to a topic that it shares with other users, such as the head of the history.</summary>
/// <remarks>
/// The right is a topic of its own, whose value changes only when it is lost. So the shared value travels once for each worker. The room sends a
/// loss before any later value of another topic. That order holds only within one <see cref="TopicVersion.Generation"/> of the feed.
/// </remarks>
/// <param name="user">The user.</param>
internal sealed class ReadRight(string? user)
{
    public string Name => Topics.OfRight(user);

    /// <summary>The topic, once the watcher has joined it.</summary>
    public WatchedTopic? Topic { get; set; }

    /// <summary>Returns the newest version of the right. Call it after reading the version of the shared topic.</summary>
    /// <exception cref="RoomException">The right is lost.</exception>
    public TopicVersion Check() => Topic!.Current is var version && version.Value.Error is null ? version : throw version.Value.ToException();
}
