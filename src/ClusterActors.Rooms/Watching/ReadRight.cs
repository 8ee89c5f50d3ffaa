namespace ClusterActors.Rooms.Watching;

/// <summary>The right of one watcher to a topic that it shares with other users, such as the head of the history.</summary>
/// <remarks>
/// The right is a topic of its own, whose value changes only when it is lost. So the shared value travels once for each worker. The room sends a
/// loss before any later value of another topic, and a new right after the shared views that are at least as new. That order holds only within
/// one <see cref="TopicVersion.Generation"/> of the feed, so a right covers only the values of its own generation.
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
