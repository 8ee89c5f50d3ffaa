using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.Rooms;

namespace ClusterActors.Actors.Rooms.Storage;

/// <summary>A one-way call that its target has not confirmed yet.</summary>
/// <param name="Type">The target's room type.</param>
/// <param name="Id">The target's id.</param>
/// <param name="Call">The name of the call; empty for the end of a stream.</param>
/// <param name="Json">The call as JSON.</param>
/// <param name="Stream">A random number that the consecutive calls to one target share.</param>
/// <param name="Sequence">Counts the calls of the stream.</param>
internal sealed record OneWayCall(string Type, string Id, string Call, byte[] Json, long Stream = 0, long Sequence = 0)
{
    [JsonIgnore]
    public RoomKey Target => new(Type, Id);

    [JsonIgnore]
    public bool IsEnd => Call.Length == 0;
}

/// <summary>The last one-way call of a stream that has taken effect.</summary>
/// <param name="Stream">The stream.</param>
/// <param name="Sequence">The call.</param>
/// <param name="EndedAt">When the sender ended the stream, in Unix milliseconds; 0 if it has not.</param>
internal sealed record StreamPosition(long Stream, long Sequence, long EndedAt = 0);

/// <summary>A subscription to a room that knows its subscribers.</summary>
/// <param name="ConnectionId">The subscriber's connection.</param>
/// <param name="User">The subscriber's user.</param>
/// <param name="Ticket">Greater than that of every earlier subscription of the connection.</param>
internal sealed record Subscription(string ConnectionId, string? User, long Ticket)
{
    [JsonIgnore]
    public Subscriber Subscriber => new(ConnectionId, User);

    /// <summary>Reads the subscription that a request begins or ends.</summary>
    public static Subscription Of(RoomRequest request) => JsonSerializer.Deserialize<Subscription>(request.Json, RoomRelations.Format)!;

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, RoomRelations.Format);
}

/// <summary>What a room stores about other rooms and about clients. The names of all members are part of the stored format.</summary>
/// <remarks>
/// A sender repeats a one-way call until it is confirmed, and the target recognizes a repetition by its position in the stream.
/// Once the confirmation of the last call is durable, the sender ends the stream, and the target can forget it.
/// </remarks>
/// <param name="Outgoing">The one-way calls to deliver, in order.</param>
/// <param name="Incoming">The streams of one-way calls from other rooms.</param>
/// <param name="ForgottenUpTo">The latest end of a forgotten stream. An attempt that began before it may be a repetition.</param>
/// <param name="Subscriptions">The subscriptions, oldest first.</param>
internal sealed record RoomRelations(
    ImmutableList<OneWayCall> Outgoing, ImmutableList<StreamPosition> Incoming, long ForgottenUpTo, ImmutableList<Subscription> Subscriptions) : IJsonOnDeserialized
{
    public const int MaxOutgoing = 1000;
    public const int MaxSubscriptions = 1000;

    /// <summary>The limit for the relations and the state together. The rest of a record's 1 MiB is for receipts and alarms.</summary>
    public const int MaxBytesWithState = 576 * 1024;

    // In milliseconds. An ended stream is kept for a while, so that the slow attempts of other streams are not refused.
    private const long KeepEnded = 10_000;
    private const int MaxEnded = 1000;

    public static JsonSerializerOptions Format { get; } = new(JsonSerializerOptions.Web) { RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true };

    public static RoomRelations None { get; } = new([], [], 0, []);

    /// <summary>Whether the room has work to do even if nothing calls it.</summary>
    [JsonIgnore]
    public bool NeedsWake => !Outgoing.IsEmpty || !Subscriptions.IsEmpty;

    /// <summary>Whether anything would be lost if the record expired.</summary>
    [JsonIgnore]
    public bool IsInUse => NeedsWake || Incoming.Exists(position => position.EndedAt == 0);

    public Subscription? FindSubscription(string connectionId) => Subscriptions.Find(each => each.ConnectionId == connectionId);

    /// <summary>Whether a one-way call has taken effect; <see langword="null"/> if that is no longer known.</summary>
    public bool? HasReceived(RoomRequest call) => Incoming.Find(each => each.Stream == call.OneWay.Stream) is { } position
        ? position.Sequence >= call.OneWay.Sequence
        : call.SentAt > ForgottenUpTo ? false : null;

    /// <summary>Returns the relations after a request has taken effect.</summary>
    public RoomRelations After(RoomRequest? request) => request?.Kind switch
    {
        RoomRequestKind.OneWay => this with { Incoming = Incoming.RemoveAll(each => each.Stream == request.OneWay.Stream).Add(new(request.OneWay.Stream, request.OneWay.Sequence)) },
        RoomRequestKind.EndOfStream => WithEnded(request.OneWay.Stream, request.SentAt),
        RoomRequestKind.Subscribe => this with { Subscriptions = Subscriptions.Add(Subscription.Of(request)) },
        RoomRequestKind.Unsubscribe => this with { Subscriptions = Subscriptions.Remove(Subscription.Of(request)) },
        _ => this,
    };

    /// <summary>Appends a one-way call to the open stream to its target, or begins one.</summary>
    public RoomRelations WithOutgoing(OneWayCall call)
    {
        var last = Outgoing.FindLast(each => !each.IsEnd && each.Target == call.Target);
        return this with { Outgoing = Outgoing.Add(call with { Stream = last?.Stream ?? Random.Shared.NextInt64(), Sequence = (last?.Sequence ?? 0) + 1 }) };
    }

    /// <summary>Removes a call that its target has confirmed. If it was the last one of its stream, the stream's end takes its place.</summary>
    public RoomRelations WithoutOutgoing(OneWayCall call)
    {
        var rest = Outgoing.Remove(call);
        var isOpen = call.IsEnd || rest.Exists(each => each.Stream == call.Stream);
        return this with { Outgoing = isOpen ? rest : rest.Add(call with { Call = "", Json = [] }) };
    }

    /// <summary>Forgets the streams that ended long ago, and the oldest of too many.</summary>
    public RoomRelations Trimmed(long now)
    {
        if (Incoming.IsEmpty)
            return this;
        var ends = Incoming.Select(each => each.EndedAt).OrderDescending();
        var upTo = ends.Where((end, index) => index >= MaxEnded || end < now - KeepEnded).FirstOrDefault();
        return upTo == 0 ? this : this with { Incoming = Incoming.RemoveAll(each => each.EndedAt != 0 && each.EndedAt <= upTo), ForgottenUpTo = Math.Max(ForgottenUpTo, upTo) };
    }

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, Format);

    void IJsonOnDeserialized.OnDeserialized()
    {
        if (Outgoing.Contains(null!) || Incoming.Contains(null!) || Subscriptions.Contains(null!))
            throw new FormatException("A list contains null.");
    }

    private RoomRelations WithEnded(long stream, long time) =>
        this with { Incoming = Incoming.ConvertAll(each => each.Stream == stream ? each with { EndedAt = time } : each) };
}
