using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Requests;

/// <summary>Where a key comes from. The numbers are part of the wire format and of the stored record.</summary>
internal enum KeyOrigin : byte
{
    /// <summary>The application has given it.</summary>
    Given = 0,

    /// <summary>A nested call has it from an outer call with a given key.</summary>
    Inherited = 1,

    /// <summary>A nested call has it from the position of a one-way call.</summary>
    OneWay = 2,

    /// <summary>A nested call has it from the id of a call without a key, which is repeated only until its deadline.</summary>
    Attempts = 3,
}

/// <summary>The position of a call among those of one client, as in the client sessions of Raft.</summary>
/// <param name="Id">Identifies the client.</param>
/// <param name="Number">The number of the call.</param>
/// <param name="Oldest">The client will not repeat a call with a lower number. At most <paramref name="Number"/>.</param>
internal sealed record KeySession(UInt128 Id, long Number, long Oldest);

/// <summary>A second id of a key, which does not depend on what converters write. See <see cref="Keys.KeyAliases"/>.</summary>
/// <param name="Id">A hash of the key and of the values of its call.</param>
/// <param name="Target">The <see cref="CallKey.Id"/> that it stands for.</param>
internal sealed record KeyAlias(UInt128 Id, UInt128 Target);

/// <summary>Identifies a call that takes effect once in its room.</summary>
/// <param name="Origin">Where it comes from.</param>
/// <param name="Id">A hash of the caller and the key.</param>
/// <param name="Fingerprint">A hash of the call and its arguments.</param>
/// <param name="Session">Lets the room forget earlier keys; <see langword="null"/> if they only expire.</param>
internal sealed record CallKey(KeyOrigin Origin, UInt128 Id, ulong Fingerprint, KeySession? Session)
{
    private const byte HasSession = 0x80;

    /// <summary>Whether the application has asked for it, so that the call must not run without it. The others protect what they can.</summary>
    public bool IsRequired => Origin is KeyOrigin.Given or KeyOrigin.Inherited;

    /// <summary>The alias, if the key may differ when the call is repeated. It travels in the <see cref="Envelope"/>, and is stored on its own.</summary>
    public KeyAlias? Alias { get; private init; }

    /// <exception cref="FormatException">The bytes are malformed.</exception>
    public static CallKey Read(BinaryReader reader)
    {
        var head = reader.ReadByte();
        var origin = (KeyOrigin)(head & ~HasSession);
        if (origin > KeyOrigin.Attempts)
            throw new FormatException($"The origin {origin} of a key is unknown.");
        var key = new CallKey(
            origin,
            reader.ReadUInt128(),
            reader.ReadUInt64(),
            (head & HasSession) == 0 ? null : new KeySession(reader.ReadUInt128(), reader.Read7BitEncodedInt64(), reader.Read7BitEncodedInt64()));
        return key.Session?.Oldest > key.Session?.Number ? throw new FormatException("A key is older than the oldest of its session.") : key;
    }

    public CallKey WithAlias(UInt128? alias) => this with { Alias = alias is { } id ? new KeyAlias(id, Id) : null };

    /// <summary>Returns the key under which a required nested call is stored if it has changed nothing. Its id is part of the stored format.</summary>
    /// <remarks>A late copy of the call then changes nothing either. A retry that begins afresh has another round, so its call runs again.</remarks>
    public CallKey InRound(ulong round) => this with { Id = Id ^ new UInt128(round, 1) };

    public void Write(BinaryWriter writer)
    {
        writer.Write((byte)((byte)Origin | (Session is null ? 0 : HasSession)));
        writer.WriteUInt128(Id);
        writer.Write(Fingerprint);
        if (Session is null)
            return;
        writer.WriteUInt128(Session.Id);
        writer.Write7BitEncodedInt64(Session.Number);
        writer.Write7BitEncodedInt64(Session.Oldest);
    }
}
