using System.Globalization;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Backup;

/// <summary>
/// Reads the parameters of a backup message in their required order (PROTOCOL.md section 4.10). It records the first error,
/// and later reads return empty values.
/// </summary>
/// <param name="line">The parameters without <c>check</c>.</param>
/// <param name="body">The bytes after the line.</param>
internal ref struct BackupLine(ReadOnlySpan<byte> line, ReadOnlySpan<byte> body)
{
    private ReadOnlySpan<byte> _rest = line;
    private ReadOnlySpan<byte> _body = body;
    private bool _begun;

    /// <summary>The first error so far; null if there is none.</summary>
    public string? Error { get; private set; }

    /// <summary>Whether every parameter has been read.</summary>
    public readonly bool IsAtEnd => _rest.IsEmpty;

    /// <summary>Records an error if parameters or records remain unread.</summary>
    public void End()
    {
        if (!_rest.IsEmpty)
            Fail($"unexpected {Wording.Quote(_rest)}; expected another parameter or the end of the line");
        else if (!_body.IsEmpty)
            Fail($"this message must have no records, but {_body.Length} bytes came with it");
    }

    /// <summary>Records an error, unless there is an earlier one.</summary>
    public void Fail(string reason) => Error ??= reason;

    /// <summary>Whether the next parameter has this name.</summary>
    public readonly bool IsNext(ReadOnlySpan<byte> name)
    {
        var next = _begun && !_rest.IsEmpty ? _rest[1..] : _rest;
        return next.Length > name.Length && next[name.Length] == '=' && next.StartsWith(name);
    }

    public PeerTerm Term(ReadOnlySpan<byte> name)
    {
        var value = Value(name);
        if (!PeerTerm.TryParse(value, out var term))
            Fail(name, value, "a term like 3.1");
        return term;
    }

    public EntryVersion Point(ReadOnlySpan<byte> name)
    {
        var value = Value(name);
        if (!EntryVersion.TryParse(value, out var point))
            Fail(name, value, "a point like 3.1.17");
        return point;
    }

    public long Number(ReadOnlySpan<byte> name, long max = long.MaxValue)
    {
        var value = Value(name);
        if (!NumberReading.TryReadWhole(value, max, out var number))
            Fail(name, value, $"a whole number from 0 to {max}");
        return number;
    }

    public bool Flag(ReadOnlySpan<byte> name) => Number(name, 1) == 1;

    /// <summary>Reads one of the <see cref="WireNames"/> of an enum.</summary>
    public T? Word<T>(ReadOnlySpan<byte> name, string allowed)
        where T : struct, Enum
    {
        var value = Value(name);
        var word = WireNames.Parse<T>(value);
        if (word is null)
            Fail(name, value, allowed);
        return word;
    }

    public UInt128 Hash(ReadOnlySpan<byte> name)
    {
        var value = Value(name);
        if (value.Length != 32 || !UInt128.TryParse(value, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var hash))
        {
            Fail(name, value, "32 hex digits");
            return default;
        }

        return hash;
    }

    /// <param name="name">Name of the parameter.</param>
    /// <param name="known">The previous store id, reused to avoid an allocation.</param>
    public string Store(ReadOnlySpan<byte> name, ref string known)
    {
        var value = Value(name);
        if (!value.IsEmpty && System.Text.Ascii.Equals(value, known))
            return known;
        if (PercentCoding.DecodeName(value) is { } store)
            known = store;
        else
            Fail(name, value, $"an id of 1-{CommandRequest.MaxNameBytes} bytes without control characters");
        return known;
    }

    public byte[] Key(ReadOnlySpan<byte> name)
    {
        var value = Value(name);
        if (value.IsEmpty)
            return [];
        if (value.Length <= DataLimits.MaxKeyBytes * 3 && PercentCoding.IsWellFormed(value))
        {
            Span<byte> scratch = stackalloc byte[DataLimits.MaxKeyBytes * 3];
            var key = PercentCoding.Decode(value, scratch);
            if (key.Length <= DataLimits.MaxKeyBytes)
                return key.ToArray();
        }

        Fail(name, value, $"a key of at most {DataLimits.MaxKeyBytes} bytes");
        return [];
    }

    /// <summary>Reads an optional human-readable text.</summary>
    public string? Text(ReadOnlySpan<byte> name)
    {
        if (!IsNext(name))
            return null;
        var value = Value(name);
        var words = PercentCoding.IsWellFormed(value) ? PercentCoding.DecodeText(value) : null;
        if (words is null)
            Fail(name, value, "UTF-8");
        return words;
    }

    /// <summary>Reads a raw value. Fails and returns an empty value if the next parameter has another name.</summary>
    public ReadOnlySpan<byte> Value(ReadOnlySpan<byte> name)
    {
        if (Error is not null)
            return default;
        if (!IsNext(name))
        {
            Fail($"expected {System.Text.Encoding.ASCII.GetString(name)} but found {(_rest.IsEmpty ? "the end of the line" : Wording.Quote(_rest))}");
            return default;
        }

        var value = _rest[(name.Length + (_begun ? 2 : 1))..];
        var end = value.IndexOf((byte)'&');
        _begun = true;
        _rest = end < 0 ? default : value[end..];
        return end < 0 ? value : value[..end];
    }

    /// <summary>Returns a copy of the body; empty after an error.</summary>
    public ReadOnlyMemory<byte> Records()
    {
        var records = _body;
        _body = default;
        return Error is null && !records.IsEmpty ? records.ToArray() : default;
    }

    public void Fail(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, string right)
    {
        if (Error is null)
            Fail($"{System.Text.Encoding.ASCII.GetString(name)} {Wording.Quote(value)} must be {right}");
    }
}

/// <summary>Action 40. After its reply, the link carries only backup messages of one origin (PROTOCOL.md section 4.10).</summary>
/// <param name="Origin">The store's name, which is the node id of the worker that created it.</param>
/// <param name="Node">Node id of the requesting worker.</param>
/// <param name="Use">The purpose of the link.</param>
internal sealed record BackupStreamRequest(string Origin, string Node, StreamUse Use) : Message
{
    internal const int Action = 40;
    internal const int MinLeaseMs = 1_000;
    internal const int MaxLeaseMs = 300_000;

    /// <summary>Whether the sender asks for a shared link (PROTOCOL.md section 4.19).</summary>
    internal bool IsShared { get; init; }

    /// <summary>The sender's <c>authority.lease</c> in milliseconds; null if it is not a worker.</summary>
    internal int? LeaseMs { get; init; }

    /// <summary>When the sender created the local store, in Unix milliseconds, if it did so because it found no other copy.</summary>
    internal long? FoundedAt { get; init; }

    internal static Message? Read(ref RequestReader given)
    {
        var (lease, founded) = (given.Int32("lease", MinLeaseMs, MaxLeaseMs), given.Int64("founded"));
        var (origin, node, use) = (given.NodeId("origin"), given.NodeId("node"), given.Word<StreamUse>("use", "copy, read, forward or import"));
        return origin is null || node is null || use is null
            ? given.Refuse("action 40 needs origin, node and use")
            : new BackupStreamRequest(origin, node, use.Value)
            {
                IsShared = use == StreamUse.Forward && given.Text("shared", notUtf8: null) == "1",
                LeaseMs = lease,
                FoundedAt = founded,
            };
    }

    /// <summary>Writes the parameters after action and seq.</summary>
    internal void Write(ParameterWriter parameters)
    {
        parameters.Add("origin"u8, Origin);
        parameters.Add("node"u8, Node);
        parameters.Add("use"u8, WireNames.Of(Use));
        if (IsShared)
            parameters.Add("shared"u8, 1);
        if (LeaseMs is { } lease)
            parameters.Add("lease"u8, lease);
        if (FoundedAt is { } founded)
            parameters.Add("founded"u8, founded);
    }
}
