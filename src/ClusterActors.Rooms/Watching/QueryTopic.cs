using System.Text;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Watching;

/// <summary>A query that one caller watches. The name of its topic has all of it, and is part of the wire format.</summary>
/// <param name="Caller">A user, or the server.</param>
/// <param name="Query">The JSON of its arguments and the name of its call. Callers who ask the same have the same text.</param>
internal readonly record struct QueryTopic(Caller Caller, string Query)
{
    /// <summary>Keeps a topic within one poll.</summary>
    public const int MaxBytes = 4096;

    /// <summary>The <see cref="TopicValue.Code"/> of each result. Version 0.17 takes the topic for a viewer's, and sends its view without this.</summary>
    public const string ResultMark = "result";

    private const string OfServer = "query";
    private const string OfUser = "query:";

    // Neither JSON nor the name of a user has it.
    private const char Separator = '\0';

    public string Name => Query[(Query.IndexOf(Separator, StringComparison.Ordinal) + 1)..];

    public byte[] Arguments => Encoding.UTF8.GetBytes(Query, 0, Query.IndexOf(Separator, StringComparison.Ordinal));

    public static string TopicOf(Caller caller, SerializedCall call) =>
        $"{(caller.Kind == CallerKind.User ? OfUser : OfServer)}{caller.User}{Separator}{Encoding.UTF8.GetString(call.Json)}{Separator}{call.Name}";

    public static RoomException Unknown(string name) =>
        new(RoomError.Unknown, $"The room runs on a release in which {name} cannot be watched. Try again when the deployment is complete.");

    public static bool Is(string topic) => topic.StartsWith(OfServer, StringComparison.Ordinal);

    public static QueryTopic Parse(string topic)
    {
        var end = topic.IndexOf(Separator, StringComparison.Ordinal);
        var caller = end == OfServer.Length ? Caller.Server : Caller.Of(end == OfUser.Length ? null : topic[OfUser.Length..end]);
        return new(caller, topic[(end + 1)..]);
    }
}
