using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Requests;

/// <summary>Who makes a request. The numbers are part of the wire format.</summary>
internal enum CallerKind : byte
{
    /// <summary>The reference names no caller.</summary>
    None = 0,

    /// <summary>The application itself.</summary>
    Server = 1,

    /// <summary>A user, who may be anonymous.</summary>
    User = 2,
}

/// <summary>The caller of a request.</summary>
/// <param name="Kind">Who it is.</param>
/// <param name="User">The name of a user; <see langword="null"/> for an anonymous one, and for the other kinds.</param>
internal readonly record struct Caller(CallerKind Kind, string? User)
{
    public static Caller None => default;

    public static Caller Server => new(CallerKind.Server, null);

    public static Caller Of(string? user) => new(CallerKind.User, user);
}

/// <summary>The caller and the key of a request of any kind.</summary>
/// <remarks>
/// It travels in one of two ways. A required envelope wraps its request as <see cref="RequestKind.Enveloped"/>. Any other follows its
/// request in the codec's item. Version 0.17 sends and reads both.
/// </remarks>
/// <param name="Caller">The caller.</param>
/// <param name="IsRequired">Whether the request must not run without the envelope.</param>
internal sealed record Envelope(Caller Caller, bool IsRequired)
{
    [Flags]
    private enum Parts : byte
    {
        None = 0,
        User = 1,
        Key = 2,
        Released = 4,
        NeedsRules = 8,
        Round = 16,
        Attempt = 32,
        Alias = 64,
        Position = 128,
    }

    /// <summary>The key of a call that must take effect once.</summary>
    public CallKey? Key { get; init; }

    /// <summary>The ids of earlier keys in the same room that are no longer needed. See <see cref="Keys.ReleasedKeys"/>.</summary>
    public UInt128[] Released { get; init; } = [];

    /// <summary>Whether the sender's version of the room type has access rules, so that a version without them must refuse the request.</summary>
    public bool NeedsRules { get; init; }

    /// <summary>The round of the outer call, if this is a nested one. See <see cref="CallKey.InRound"/>.</summary>
    public ulong Round { get; init; }

    /// <summary>Which attempt of a one-way call this is, from 1; 0 if that is not known.</summary>
    public int Attempt { get; init; }

    /// <summary>Whether the chain of nested calls has begun in an alarm, whose retries outlast <see cref="RoomOptions.KeyLifetime"/>.</summary>
    public bool IsOfAlarm { get; init; }

    /// <summary>The place of a nested call in its run, if its caller has version 0.17. That has no journal, so the target checks its retries.</summary>
    /// <remarks>On the wire, <see cref="IsOfAlarm"/> follows a position. This version sends the key's id there, so that 0.17 checks nothing.</remarks>
    public UInt128? Position { get; init; }

    /// <summary>Returns the envelope of a request to a room that has access rules.</summary>
    public static Envelope ForRules(Caller caller) => new(caller, IsRequired: true) { NeedsRules = true };

    /// <summary>Reads an envelope. Later versions can add parts at its end.</summary>
    /// <exception cref="FormatException">The bytes are malformed.</exception>
    public static Envelope Read(byte[] bytes, bool isRequired) => Binary.Read(bytes, reader =>
    {
        var kind = (CallerKind)reader.ReadByte();
        var parts = (Parts)reader.ReadByte();
        if (!Enum.IsDefined(kind))
            throw new FormatException($"The kind of caller {kind} is unknown.");
        var caller = new Caller(kind, parts.HasFlag(Parts.User) ? reader.ReadString() : null);
        var envelope = new Envelope(caller, isRequired)
        {
            NeedsRules = parts.HasFlag(Parts.NeedsRules),
            Key = parts.HasFlag(Parts.Key) ? CallKey.Read(reader) : null,
            Released = parts.HasFlag(Parts.Released) ? [.. Enumerable.Range(0, reader.ReadByte()).Select(_ => reader.ReadUInt128())] : [],
            Round = parts.HasFlag(Parts.Round) ? reader.ReadUInt64() : 0,
            Attempt = parts.HasFlag(Parts.Attempt) ? reader.Read7BitEncodedInt() : 0,
        };
        if (parts.HasFlag(Parts.Alias))
            envelope = envelope with { Key = envelope.Key?.WithAlias(reader.ReadUInt128()) };
        if (!parts.HasFlag(Parts.Position))
            return envelope;
        var position = reader.ReadUInt128();
        return envelope with { Position = position == envelope.Key?.Id ? null : position, IsOfAlarm = reader.ReadBoolean() };
    });

    /// <summary>Takes the envelope and the request out of one of the kind <see cref="RequestKind.Enveloped"/>.</summary>
    /// <exception cref="FormatException">The payload is malformed.</exception>
    public static (Envelope Envelope, WireBody Content) Unwrap(WireBody wire) => Binary.Read(wire.Payload, reader =>
    {
        var envelope = Read(reader.ReadBlock(), isRequired: true);
        var kind = (RequestKind)reader.ReadByte();
        var numbers = (reader.Read7BitEncodedInt64(), reader.Read7BitEncodedInt64());
        return kind == RequestKind.Enveloped
            ? throw new FormatException("The envelope contains another one.")
            : (envelope, new WireBody(kind, wire.Call, reader.ReadBlock(), numbers));
    });

    /// <summary>Returns the wire format of a request with this envelope.</summary>
    public WireBody Wrap(WireBody content)
    {
        using var envelope = BinaryScratch.Rent();
        Write(envelope.Writer);
        if (!IsRequired)
            return content with { Trailer = envelope.Written.ToArray() };
        using var whole = BinaryScratch.Rent();
        var writer = whole.Writer;
        writer.WriteBlock(envelope.Written);
        writer.Write((byte)content.Kind);
        writer.Write7BitEncodedInt64(content.Numbers.First);
        writer.Write7BitEncodedInt64(content.Numbers.Second);
        writer.WriteBlock(content.Payload);
        return new WireBody(RequestKind.Enveloped, content.Call, whole.Written.ToArray());
    }

    private void Write(BinaryWriter writer)
    {
        var position = Position ?? (IsOfAlarm ? Key?.Id : null);
        writer.Write((byte)Caller.Kind);
        writer.Write((byte)(
            (Caller.User is null ? Parts.None : Parts.User) | (Key is null ? Parts.None : Parts.Key) | (Released.Length == 0 ? Parts.None : Parts.Released)
            | (NeedsRules ? Parts.NeedsRules : Parts.None) | (Round == 0 ? Parts.None : Parts.Round) | (Attempt == 0 ? Parts.None : Parts.Attempt)
            | (Key?.Alias is null ? Parts.None : Parts.Alias) | (position is null ? Parts.None : Parts.Position)));
        if (Caller.User is { } user)
            writer.Write(user);
        Key?.Write(writer);
        if (Released.Length > 0)
            writer.Write(checked((byte)Released.Length));
        foreach (var id in Released)
            writer.WriteUInt128(id);
        if (Round != 0)
            writer.Write(Round);
        if (Attempt != 0)
            writer.Write7BitEncodedInt(Attempt);
        if (Key?.Alias is { } alias)
            writer.WriteUInt128(alias.Id);
        if (position is not { } place)
            return;
        writer.WriteUInt128(place);
        writer.Write(IsOfAlarm);
    }
}
