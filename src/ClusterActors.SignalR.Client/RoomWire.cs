using System.Runtime.CompilerServices;
using System.Text.Json;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Client;

/// <summary>Tells whether a view has the save of a call. Versions of two epochs cannot be compared.</summary>
/// <param name="Epoch">Names one run of a room.</param>
/// <param name="Count">The calls in that run.</param>
internal sealed record ViewVersion(long Epoch, long Count)
{
    public bool Covers(ViewVersion other) => Epoch == other.Epoch && Count >= other.Count;
}

/// <summary>What a hub of <c>MapRoomHub</c> tells a new connection.</summary>
/// <param name="MaxCalls">The calls that may be in flight.</param>
/// <param name="MaxCallBytes">The size of a call's arguments as a JSON array; <see langword="null"/> if there is no limit.</param>
/// <param name="MaxQueries">The queries that may be watched; <see langword="null"/> if there is no limit.</param>
internal sealed record HubLimits(int MaxCalls, long? MaxCallBytes, long? MaxQueries);

/// <summary>The methods of a hub of <c>MapRoomHub</c>, and the form of their replies and items. <c>wire.ts</c> is the page's side.</summary>
internal static class RoomWire
{
    public const string Hello = "ClusterActors.Hello";
    public const string Call = "ClusterActors.Call";
    public const string Watch = "ClusterActors.Watch";
    public const string Query = "ClusterActors.Query";
    public const string Follow = "ClusterActors.Follow";

    // Whether a connection has room objects, or names these methods itself. The hello changes their replies, so it cannot do both.
    private static readonly ConditionalWeakTable<HubConnection, StrongBox<bool>> HasRoomObjects = [];

    /// <exception cref="InvalidOperationException">The program has named one of these methods on the connection.</exception>
    public static void UseRoomObjects(HubConnection connection) => Use(connection, roomObjects: true);

    /// <exception cref="InvalidOperationException">It is one of these methods, and the connection has room objects.</exception>
    public static void UseMethod(HubConnection connection, string method)
    {
        if (method is Call or Watch or Query or Follow or "ClusterActors.Older" or "ClusterActors.Presence")
            Use(connection, roomObjects: false);
    }

    public static HubLimits ReadHello(JsonElement reply) =>
        new(reply.GetProperty("maxCalls").GetInt32(), NumberIn(reply, "maxCallBytes"), NumberIn(reply, "maxQueries"));

    /// <summary>Returns the version of a reply or of a view's item. A query and a decorated room have none.</summary>
    public static ViewVersion? VersionOf(JsonElement message) =>
        NumberIn(message, "epoch") is { } epoch ? new(epoch, message.GetProperty("version").GetInt64()) : null;

    /// <summary>Returns the patch in an item of a view. A decorated room gives plain patches.</summary>
    public static JsonElement PatchOf(JsonElement item) => MemberOf(item, "patch") ?? item;

    /// <summary>Returns the failure in the reply to a call; <see langword="null"/> if the call has succeeded.</summary>
    public static AttemptException? FailureOf(JsonElement reply)
    {
        if (MemberOf(reply, "kind") is not { } kind)
            return null;
        var message = reply.GetProperty("message").ToString();
        AttemptFailure failure = kind.GetString() switch
        {
            "refused" => new AttemptFailure.Refusal(message, reply.GetProperty("code").GetString()),
            "unavailable" => new AttemptFailure.NoOutcome(),
            _ => new AttemptFailure.Fault(),
        };
        return new(failure with { HasProof = !reply.GetProperty("mayHaveHappened").GetBoolean() }, message);
    }

    /// <summary>Returns the error with which a stream ends; <see langword="null"/> for any other item.</summary>
    public static StreamException? ErrorOf(JsonElement item) => MemberOf(item, "error") is { } error
        ? new(error.GetProperty("message").ToString(), error.GetProperty("code").ToString())
        {
            IsRefusal = error.GetProperty("kind").ValueEquals("refused"),
            FirstEntry = NumberIn(error, "first"),
        }
        : null;

    /// <summary>Returns the refusal if SignalR has not run a method. Any other failure of an invocation is that of its connection.</summary>
    /// <param name="failure">The failure of the invocation.</param>
    /// <param name="otherwise">The refusal for any reason but the user's rights.</param>
    public static AttemptFailure.Refusal? NotInvoked(Exception failure, AttemptFailure.Refusal otherwise)
    {
        if (failure is not HubException || !failure.Message.StartsWith("Failed to invoke '", StringComparison.Ordinal))
            return null;
        var isForbidden = failure.Message.EndsWith("because user is unauthorized", StringComparison.Ordinal);
        return (isForbidden ? new AttemptFailure.Refusal("You are not allowed to use this hub.", "forbidden") : otherwise) with { HasProof = true };
    }

    private static void Use(HubConnection connection, bool roomObjects)
    {
        ArgumentNullException.ThrowIfNull(connection);
        if (HasRoomObjects.GetOrAdd(connection, new StrongBox<bool>(roomObjects)).Value != roomObjects)
        {
            throw new InvalidOperationException(
                $"A connection cannot use both GetRoom and method names such as \"{Call}\". Call, watch and follow each room through GetRoom.");
        }
    }

    private static JsonElement? MemberOf(JsonElement message, string name) =>
        message.ValueKind == JsonValueKind.Object && message.TryGetProperty(name, out var member) && member.ValueKind != JsonValueKind.Null ? member : null;

    private static long? NumberIn(JsonElement message, string name) => MemberOf(message, name)?.GetInt64();
}
