using System.Text;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Watching;

/// <summary>Names what can be watched in a room: the view of each viewer, the head of the history, and each user's right to read.</summary>
/// <remarks>A <see cref="QueryTopic"/> names a query.</remarks>
internal static class Topics
{
    public const string History = "history";

    private const string View = "view";
    private const string OwnView = "own";
    private const string Right = "right";

    public static string OfViewer(string? viewer) => Of(View, viewer);

    /// <summary>Names a user's own view in a room with rules. It is computed only while the user may read.</summary>
    public static string OfOwnView(string? user) => Of(OwnView, user);

    /// <summary>Names a <see cref="ReadRight"/>.</summary>
    public static string OfRight(string? user) => Of(Right, user);

    public static bool IsRight(string topic) => topic.StartsWith(Right, StringComparison.Ordinal);

    public static bool IsView(string topic) => topic != History && !IsRight(topic) && !QueryTopic.Is(topic);

    /// <summary>Whether it is a view that users can watch with a <see cref="ReadRight"/>.</summary>
    public static bool IsShared(string topic) => topic.StartsWith(View, StringComparison.Ordinal);

    /// <summary>Whether the room's rules decide about the topic.</summary>
    public static bool IsChecked(string topic) => topic.StartsWith(OwnView, StringComparison.Ordinal) || IsRight(topic);

    /// <summary>Lists the user about whom the room's rules decide for a topic, if there is one.</summary>
    public static string?[] ReadersOf(string topic) => IsChecked(topic) ? [ViewerOf(topic)]
        : QueryTopic.Is(topic) && QueryTopic.Parse(topic).Caller is { Kind: CallerKind.User, User: var user } ? [user]
        : [];

    /// <summary>Returns the viewer or the user in the name of a topic.</summary>
    public static string? ViewerOf(string topic) => topic.IndexOf(':', StringComparison.Ordinal) is >= 0 and var colon ? topic[(colon + 1)..] : null;

    private static string Of(string kind, string? name) => name is null ? kind : $"{kind}:{name}";
}

/// <summary>The value of a topic.</summary>
/// <param name="Bytes">The JSON, or the message of a failure.</param>
/// <param name="Error">Why the topic's watches end; <see langword="null"/> if it has a value.</param>
/// <param name="Code">The code of a refusal, or <see cref="QueryTopic.ResultMark"/>.</param>
internal sealed record TopicValue(byte[] Bytes, RoomError? Error = null, string? Code = null)
{
    /// <summary>With how many other values one is compared, to find viewers who see the same. That keeps the search linear.</summary>
    public const int MaxShared = 8;

    private const int MaxMessageLength = 2000;

    /// <summary>Whether the bytes are only a step towards a large value. See <see cref="WatchReply"/>.</summary>
    public bool IsIncomplete { get; init; }

    /// <inheritdoc cref="RoomException.IsDenial"/>
    public bool IsDenial { get; init; }

    /// <summary>A version at which the room had this value. Only the values that a feed has received have it.</summary>
    public RoomVersion? Version { get; init; }

    public static TopicValue Of(RoomException failure) =>
        new(Encoding.UTF8.GetBytes(failure.Message[..Math.Min(failure.Message.Length, MaxMessageLength)]), failure.Error, failure.Code)
        {
            IsDenial = failure.IsDenial,
        };

    public bool IsSameAs(TopicValue? other) => other is not null && (Error, Code) == (other.Error, other.Code) && Bytes.AsSpan().SequenceEqual(other.Bytes);

    public RoomException ToException() => new(Error!.Value, Encoding.UTF8.GetString(Bytes)) { Code = Code, IsDenial = IsDenial };
}
