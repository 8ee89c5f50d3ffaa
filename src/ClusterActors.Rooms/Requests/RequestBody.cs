using System.Text.Json;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Requests;

/// <summary>A <see cref="RequestBody"/> as it travels between workers. Its kind decides what the other fields mean.</summary>
/// <remarks>A released worker drops <paramref name="Numbers"/> when it forwards a kind that it does not know, so a new kind uses only the payload.</remarks>
/// <param name="Kind">The kind.</param>
/// <param name="Call">The stable name of a call; empty for other kinds.</param>
/// <param name="Payload">JSON or text.</param>
/// <param name="Numbers">The position of a one-way call, or the attempt of a job; the default for none.</param>
internal sealed record WireBody(RequestKind Kind, string Call, byte[] Payload, (long First, long Second) Numbers = default)
{
    /// <summary>An <see cref="Envelope"/> that the request can do without.</summary>
    public byte[]? Trailer { get; init; }

    /// <summary>Creates one whose payload is a value as JSON.</summary>
    public static WireBody OfJson<T>(RequestKind kind, T value) => new(kind, "", JsonSerializer.SerializeToUtf8Bytes(value, RoomRelations.Format));

    /// <exception cref="JsonException">The payload is not such a value.</exception>
    public T ReadJson<T>() => JsonSerializer.Deserialize<T>(Payload, RoomRelations.Format) ?? throw new JsonException("The payload is null.");
}

/// <summary>What a <see cref="RoomRequest"/> asks for. It is immutable. <see cref="RequestKinds"/> has all cases.</summary>
/// <remarks>A case derives from <see cref="TurnRequest"/> if it can run the room's code.</remarks>
internal closed class RequestBody
{
    private WireBody? _wire;

    public abstract RequestKind Kind { get; }

    /// <summary>The caller and the key; <see langword="null"/> if the request has neither.</summary>
    public Envelope? Envelope { get; private set; }

    public Caller Caller => Envelope?.Caller ?? Caller.None;

    /// <summary>The name for logs and traces.</summary>
    public virtual string Name => Kind.ToString();

    /// <summary>The wire format. A body that has arrived keeps its bytes, so that this worker forwards what it does not understand too.</summary>
    public WireBody Wire => _wire ??= Envelope?.Wrap(Encode()) ?? Encode();

    /// <summary>Whether each attempt may take effect, even after its deadline. The room then keeps no receipt.</summary>
    public virtual bool IsRepeatable => false;

    /// <summary>Reads the wire format. It never throws: the room refuses a body that cannot be read.</summary>
    public static RequestBody Decode(WireBody wire)
    {
        var body = RequestKinds.Decode(wire);
        body._wire = wire;
        return body;
    }

    /// <summary>Returns the same request in an envelope.</summary>
    public RequestBody In(Envelope? envelope)
    {
        if (envelope == Envelope)
            return this;
        var copy = (RequestBody)MemberwiseClone();
        copy.Envelope = envelope;
        copy._wire = null;
        return copy;
    }

    protected abstract WireBody Encode();
}

/// <summary>A request that runs the room's code in a turn, unless <see cref="Dispatch.RequestAnswers"/> has answered it.</summary>
internal closed class TurnRequest : RequestBody
{
    /// <summary>Whether the room's code may refuse it. Otherwise a refusal has no recipient, and counts as a failure.</summary>
    public virtual bool CanBeRefused => true;

    /// <summary>Whether <see cref="Change"/> makes the record larger.</summary>
    public virtual bool GrowsRecord => false;

    /// <summary>Returns the relations after the request has taken effect.</summary>
    public virtual RoomRelations Change(RoomRelations relations) => relations;
}

/// <summary>A request that runs the handler of a call.</summary>
internal closed class HandlerRequest(SerializedCall call) : TurnRequest
{
    public SerializedCall Call { get; } = call;

    public sealed override string Name => Call.Name;
}

/// <summary>A user's call, as JSON or as an object that a room in this process can use in its place.</summary>
internal readonly struct SerializedCall
{
    private readonly object _value;

    public SerializedCall(string name, byte[] json)
    {
        Name = name;
        _value = json;
    }

    public SerializedCall(string name, SharedValue shared)
    {
        Name = name;
        _value = shared;
    }

    /// <summary>The stable name of the call.</summary>
    public string Name { get; }

    public SharedValue? Shared => _value as SharedValue;

    public byte[] Json => Shared?.Json ?? (byte[])_value;

    /// <summary>What has written the call; <see langword="null"/> if it has arrived from another worker or from the store.</summary>
    public JsonCarrier? Carrier { get; init; }

    /// <summary>The result of <see cref="JsonCarrier.WriteEscaped"/>, from which keys are derived. Only the sender has it.</summary>
    public byte[] Escaped
    {
        get => field ?? (Shared is { } shared ? Carrier?.WriteEscaped(shared.Value) : null) ?? Json;
        init;
    }
}
