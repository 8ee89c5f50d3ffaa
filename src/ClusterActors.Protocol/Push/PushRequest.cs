using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Push;

/// <summary>What a <see cref="PushRequest"/> asks for.</summary>
internal enum PushAction
{
    /// <summary>Sends the payload. The reply is a <see cref="PushResult"/>.</summary>
    Send,

    /// <summary>Closes connections. The reply is a <see cref="PushResult"/>.</summary>
    Disconnect,

    /// <summary>Lists connections. The reply is a <see cref="Push.Presence"/>.</summary>
    Presence,
}

/// <summary>A request of a backend: the content of action 31 with <c>for=push</c> (PROTOCOL.md section 4.17).</summary>
/// <param name="Action">What it asks for.</param>
internal sealed record PushRequest(PushAction Action)
{
    /// <summary>Selects the connections of a user.</summary>
    public string? User { get; init; }

    /// <summary>Selects the members of a group.</summary>
    public string? Group { get; init; }

    /// <summary>Selects one connection by its id.</summary>
    public string? Connection { get; init; }

    /// <summary>Selects all connections.</summary>
    public bool Everyone { get; init; }

    /// <summary>The SignalR hub; <see langword="null"/> for the clients of a plain handler.</summary>
    public string? Hub { get; init; }

    /// <summary>The client method of the hub. The payload is then the JSON array of its arguments.</summary>
    public string? Method { get; init; }

    /// <summary>The ids of the connections to leave out.</summary>
    public IReadOnlyList<string>? Except { get; init; }

    /// <summary>The id under which the group's history stores the message.</summary>
    public string? KeepAs { get; init; }

    /// <summary>The reason that disconnected clients receive.</summary>
    public string? Reason { get; init; }

    /// <summary>Whether the payload is UTF-8 text.</summary>
    public bool IsText { get; init; }

    /// <summary>The message.</summary>
    [JsonIgnore]
    public ReadOnlyMemory<byte> Payload { get; init; }

    /// <summary>Parses the content of a request. Returns <see langword="null"/> if it is malformed.</summary>
    public static PushRequest? Read(ReadOnlyMemory<byte> content)
    {
        var end = content.Span.IndexOf((byte)'\n');
        return end >= 0 && PushJson.Read<PushRequest>(content.Span[..end]) is { } request ? request with { Payload = content[(end + 1)..] } : null;
    }

    /// <summary>Returns the content of the request: one line of JSON, LF and the payload.</summary>
    public byte[] ToContent() => [.. PushJson.Write(this), (byte)'\n', .. Payload.Span];

    /// <summary>Returns a sentence if the fields do not fit together; otherwise <see langword="null"/>.</summary>
    public string? WhyInvalid() => Action switch
    {
        PushAction.Send when Targets != 1 => "Specify exactly one of user, group, connection and everyone.",
        PushAction.Send when Hub is null != Method is null || Method is "" => "Specify both hub and method to call a SignalR client, or neither.",
        PushAction.Send when Except is { Count: > 0 } && Group is null && !(Hub is not null && Connection is null) =>
            "Exclusions (except) need a group, or a hub with a user or everyone.",
        PushAction.Send when KeepAs is not null && (Group is null || Hub is not null || Except is { Count: > 0 }) =>
            "Only a message to a whole group of a plain handler can be stored in the history (keepAs).",
        PushAction.Send when IsText && !System.Text.Unicode.Utf8.IsValid(Payload.Span) => "The text is not valid UTF-8.",
        PushAction.Send => null,
        PushAction.Disconnect when Targets != 1 || (User ?? Connection) is null => "Specify exactly one of user and connection.",
        PushAction.Disconnect when Hub is not null => "A disconnect applies to all hubs. Leave out the hub.",
        PushAction.Disconnect when Reason is not null && !ServerCommand.Disconnect.IsReason(Reason) =>
            $"The reason must have 1 to {ServerCommand.Disconnect.MaxReasonBytes} bytes of UTF-8 without control characters.",
        PushAction.Disconnect => null,
        PushAction.Presence when Targets != 1 || Connection is not null || (Everyone && Hub is null) =>
            "Specify a user, a group, or a hub to list all its connections.",
        PushAction.Presence => null,
        _ => "The action must be Send, Disconnect or Presence.",
    };

    private int Targets => (User is null ? 0 : 1) + (Group is null ? 0 : 1) + (Connection is null ? 0 : 1) + (Everyone ? 1 : 0);
}

/// <summary>The outcome of a push that the fleet has accepted.</summary>
/// <param name="Unconfirmed">
/// The workers that may hold recipients and have not confirmed the push. Do not repeat a message for them: it is resent
/// for <c>worker.groups.resendTimeout</c>, and then reported as a gap. <c>*</c> means that the other workers are not known yet.
/// </param>
[EditorBrowsable(Never)]
public sealed record PushResult(
    [Description("Workers that may hold recipients and have not confirmed. The push is resent to them, so do not repeat it.")]
    IReadOnlyList<string> Unconfirmed)
{
    /// <summary>Whether every worker that may hold a recipient has the push.</summary>
    [JsonIgnore]
    public bool IsConfirmed => Unconfirmed.Count == 0;
}

/// <summary>An approximate snapshot of the connections of a user, a group or a hub.</summary>
/// <param name="Count">The number of connections.</param>
/// <param name="Users">The distinct user names, at most 1,000 per worker.</param>
/// <param name="Connections">The connections, at most 1,000 per worker.</param>
/// <param name="Unanswered">The workers that may hold more connections and did not reply.</param>
[EditorBrowsable(Never)]
public sealed record Presence(
    [Description("The number of connections.")] int Count,
    [Description("The distinct user names, at most 1,000 per worker.")] IReadOnlyList<string> Users,
    [Description("The connections, at most 1,000 per worker.")] IReadOnlyList<OnlineConnection> Connections,
    [Description("Workers that may hold more connections and did not reply.")] IReadOnlyList<string> Unanswered)
{
    /// <summary>Whether there is at least one connection.</summary>
    [JsonIgnore]
    public bool IsOnline => Count > 0;
}

/// <summary>A connection in a <see cref="Presence"/>.</summary>
/// <param name="Id">The connection id.</param>
/// <param name="User">The user, or <see langword="null"/> for an anonymous client.</param>
[EditorBrowsable(Never)]
public sealed record OnlineConnection(
    [Description("The connection id.")] string Id,
    [Description("Omitted for an anonymous client.")] string? User = null);

/// <summary>Converts <see cref="PushRequest"/>, <see cref="PushResult"/> and <see cref="Presence"/> to and from JSON.</summary>
internal static class PushJson
{
    /// <summary>Returns the JSON of a value.</summary>
    public static byte[] Write<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, typeof(T), PushJsonContext.Default);

    /// <summary>Parses JSON. Returns <see langword="null"/> if it is malformed or lacks a field.</summary>
    public static T? Read<T>(ReadOnlySpan<byte> json)
        where T : class
    {
        try
        {
            return (T?)JsonSerializer.Deserialize(json, typeof(T), PushJsonContext.Default);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    UseStringEnumConverter = true,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(PushRequest)), JsonSerializable(typeof(PushResult)), JsonSerializable(typeof(Presence))]
internal sealed partial class PushJsonContext : JsonSerializerContext;
