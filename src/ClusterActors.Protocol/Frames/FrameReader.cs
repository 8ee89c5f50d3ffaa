using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;

namespace ClusterActors.Protocol.Frames;

/// <summary>
/// Reads the frames of one connection (PROTOCOL.md section 2, RFC 6455 section 5). Frames are parsed and unmasked in place;
/// only fragmented messages are copied, into a pooled buffer.
/// </summary>
/// <remarks>
/// Call <see cref="Read"/> with the unconsumed input until it returns <see cref="FrameEventKind.NeedMore"/>, then keep the
/// rest and append new bytes to it. A frame is unmasked only when it is consumed, so you can pass a partial frame
/// repeatedly. Not thread-safe. The reader holds no buffer between messages.
/// </remarks>
internal sealed class FrameReader : IDisposable
{
    private const string NotUtf8 = "a text message is not UTF-8";

    private FrameRules _rules;
    private FragmentBuffer _fragments;
    private State _state;
    private bool _isCompressed;

    // What is left of a frame whose message is delivered in pieces, and the length of the piece that the caller is using.
    private FrameHeader _unread;
    private int _piece;

    /// <summary>Creates a reader for a connection that has completed its handshake.</summary>
    public FrameReader(FrameRules rules)
    {
        ArgumentNullException.ThrowIfNull(rules);
        _rules = rules;
        _state = rules.SkipLeadingLineEnds ? State.AwaitingFirstFrame : State.BetweenMessages;
    }

    private enum State
    {
        /// <summary>Skips line endings until the first other byte.</summary>
        AwaitingFirstFrame,

        /// <summary>No fragmented message is in progress.</summary>
        BetweenMessages,

        /// <summary>Waits for the last fragment of a text message.</summary>
        InText,

        /// <summary>Waits for the last fragment of a binary message.</summary>
        InBinary,

        /// <summary>The caller is using a message in the buffer. The next call releases the buffer.</summary>
        HandedOut,

        /// <summary>The final state, after a close or a violation.</summary>
        Finished,
    }

    /// <summary>
    /// Whether a fragmented message is incomplete. A connection that ends now, or with unconsumed bytes, was not closed cleanly.
    /// </summary>
    public bool IsInsideMessage => _state is State.InText or State.InBinary;

    /// <summary>The number of bytes buffered for an incomplete message.</summary>
    public int KeptBytes => IsInsideMessage ? _fragments.Length - _piece : 0;

    private int Room => _rules.MaxMessageBytes - _fragments.Length;

    // A frame is cut after a multiple of the masking key's length, so that the same key unmasks the rest.
    private int MaskAlignedCapacity => Math.Max(sizeof(uint), Room - (Room % sizeof(uint)));

    /// <summary>Sets the size limit for subsequent messages, for example after a link has authenticated.</summary>
    public void Allow(int maxMessageBytes) => _rules = _rules with { MaxMessageBytes = maxMessageBytes };

    /// <summary>Finds the next message or control frame in the input.</summary>
    /// <param name="input">Bytes received and not yet consumed; the payload of a masked frame is unmasked in it.</param>
    /// <param name="consumed">The number of bytes consumed, even if more are needed (line endings, buffered fragments).
    /// After a close or a violation, all input is consumed.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public FrameEvent Read(Span<byte> input, out int consumed)
    {
        const int HeaderLength = 6;
        const byte WholeText = 0x81, WholeBinary = 0x82;

        // Fast path: almost every client frame is a complete masked message of up to 125 bytes.
        consumed = 0;
        if (_state == State.BetweenMessages && input.IsEmpty)
            return FrameEvent.NeedMore(0);
        if (_state != State.BetweenMessages || input.Length < HeaderLength || input[0] is not (WholeText or WholeBinary))
            return ReadAny(input, out consumed);
        var length = input[1] - 0x80;
        if ((uint)length > 125 || length > input.Length - HeaderLength || length > _rules.MaxMessageBytes || _rules.Mask == MaskPolicy.Forbidden)
            return ReadAny(input, out consumed);

        var payload = input.Slice(HeaderLength, length);
        FrameMask.Apply(payload, MemoryMarshal.Read<uint>(input[2..]));
        if (input[0] == WholeText && !Utf8.IsValid(payload))
        {
            consumed = input.Length;
            return Fail(CloseCode.InvalidPayload, NotUtf8);
        }

        consumed = HeaderLength + length;
        return FrameEvent.Message(input[0] == WholeText ? FrameEventKind.Text : FrameEventKind.Binary, payload);
    }

    /// <summary>Releases the fragment buffer. The reader accepts no more input.</summary>
    public void Dispose()
    {
        _fragments.Release();
        _state = State.Finished;
    }

    /// <summary>Whether the unconsumed input contains a whole close frame. It reads only headers, and changes nothing.</summary>
    internal bool HasCloseFrame(ReadOnlySpan<byte> input)
    {
        if (_state == State.AwaitingFirstFrame)
            input = input.TrimStart("\r\n"u8);
        var header = _unread;
        while (header.PayloadLength <= input.Length)
        {
            if (header.Opcode == Opcode.Close)
                return true;
            input = input[(int)header.PayloadLength..];
            if (FrameHeaderReader.TryRead(input, out header, out var start, out _, _rules.TakesCompressed) != ReadStatus.Done)
                return false;
            input = input[start..];
        }

        return false;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private FrameEvent ReadAny(Span<byte> input, out int consumed)
    {
        consumed = 0;
        if (_state == State.HandedOut)
        {
            _fragments.Release();
            _state = State.BetweenMessages;
        }

        if (_piece > 0 && IsInsideMessage)
            _fragments.RemoveFirst(_piece);
        _piece = 0;
        if (_state == State.AwaitingFirstFrame)
            SkipLineEnds(input, out consumed);
        var found = _state == State.Finished ? FrameEvent.NeedMore(0) : ReadFrames(input, ref consumed);
        if (_state == State.Finished)
            consumed = input.Length;
        return found;
    }

    private FrameEvent ReadFrames(Span<byte> input, scoped ref int consumed)
    {
        while (true)
        {
            var rest = input[consumed..];
            if (rest.IsEmpty)
                return FrameEvent.NeedMore(0);
            var (header, start) = (_unread, 0);
            if (header.PayloadLength == 0)
            {
                var status = FrameHeaderReader.TryRead(rest, out header, out start, out var reason, _rules.TakesCompressed);
                if (status == ReadStatus.Violation)
                    return Fail(CloseCode.ProtocolError, reason!);
                if (status == ReadStatus.NeedMore)
                    return FrameEvent.NeedMore(start);
                if (Check(header, out var code) is { } wrong)
                    return Fail(code, wrong);
            }

            var endsPiece = !header.IsControl && header.PayloadLength > Room;
            var length = start + (int)(endsPiece ? Math.Min(header.PayloadLength, MaskAlignedCapacity) : header.PayloadLength);
            if (rest.Length < length)
                return FrameEvent.NeedMore(length);
            consumed += length;
            var payload = rest[start..length];
            if (header.MaskingKey is { } key)
                FrameMask.Apply(payload, key);
            if (header.IsControl)
                return ReadControl(header.Opcode, payload);
            if (header.Opcode != Opcode.Continuation)
                _isCompressed = header.IsCompressed;
            _unread = header with { PayloadLength = header.PayloadLength - payload.Length };
            if (header.Fin && _unread.PayloadLength == 0)
                return ReadLast(header.Opcode, payload);
            KeepFragment(header.Opcode, payload);
            if (endsPiece)
                return ReadPiece();
        }
    }

    private void SkipLineEnds(ReadOnlySpan<byte> input, out int skipped)
    {
        skipped = input.IndexOfAnyExcept((byte)'\r', (byte)'\n');
        if (skipped < 0)
            skipped = input.Length;
        else
            _state = State.BetweenMessages;
    }

    private string? Check(in FrameHeader header, out int code)
    {
        code = CloseCode.ProtocolError;
        if (_rules.Mask == MaskPolicy.Required && header.MaskingKey is null)
            return "a client must mask its frames";
        if (_rules.Mask == MaskPolicy.Forbidden && header.MaskingKey is not null)
            return "a server must not mask its frames";
        if (header.IsControl)
            return null;
        if (header.Opcode == Opcode.Continuation && !IsInsideMessage)
            return "a continuation frame without a message to continue";
        if (header.Opcode != Opcode.Continuation && IsInsideMessage)
            return "a new message inside a fragmented one";
        code = CloseCode.TooBig;
        var isCompressed = IsInsideMessage ? _isCompressed : header.IsCompressed;
        return header.PayloadLength > Room && (isCompressed || !_rules.SplitsLongMessages)
            ? $"the message exceeds {_rules.MaxMessageBytes} bytes: a frame of {header.PayloadLength} bytes after {_fragments.Length} buffered"
            : null;
    }

    private FrameEvent ReadControl(Opcode opcode, ReadOnlySpan<byte> payload)
    {
        if (opcode != Opcode.Close)
            return FrameEvent.Message(opcode == Opcode.Ping ? FrameEventKind.Ping : FrameEventKind.Pong, payload);
        if (payload.Length == 1)
            return Fail(CloseCode.ProtocolError, "a close code must have two bytes, not one");
        var code = payload.IsEmpty ? CloseCode.None : BinaryPrimitives.ReadUInt16BigEndian(payload);
        if (!payload.IsEmpty && !CloseCode.MayBeSent(code))
            return Fail(CloseCode.ProtocolError, $"{code} is not a valid close code");
        var reasonBytes = payload.Length > 2 ? payload[2..] : default;
        if (!Utf8.IsValid(reasonBytes))
            return Fail(CloseCode.InvalidPayload, "the close reason is not UTF-8");
        Dispose();
        return FrameEvent.Close(code, reasonBytes.IsEmpty ? null : Encoding.UTF8.GetString(reasonBytes));
    }

    private FrameEvent ReadLast(Opcode opcode, ReadOnlySpan<byte> payload)
    {
        var isText = opcode == Opcode.Text || _state == State.InText;
        if (IsInsideMessage)
        {
            _fragments.Append(payload);
            payload = _fragments.Written;
            _state = State.HandedOut;
        }

        if (_isCompressed)
        {
            var message = default(FragmentBuffer);
            var wrong = MessageDeflate.Inflate(payload, _rules.MaxMessageBytes, ref message, out var code);
            _fragments.Release();
            (_fragments, _state) = (message, State.HandedOut);
            payload = _fragments.Written;
            if (wrong is not null)
                return Fail(code, wrong);
        }

        if (isText && !Utf8.IsValid(payload))
            return Fail(CloseCode.InvalidPayload, NotUtf8);
        return FrameEvent.Message(isText ? FrameEventKind.Text : FrameEventKind.Binary, payload);
    }

    // A character that the end of a piece has cut stays in the buffer, and begins the next piece.
    private FrameEvent ReadPiece()
    {
        var (piece, isText) = (_fragments.Length, _state == State.InText);
        if (isText && Rune.DecodeLastFromUtf8(_fragments.Written, out _, out var cut) == OperationStatus.NeedMoreData)
            piece -= cut;
        if (isText && !Utf8.IsValid(_fragments.Written[..piece]))
            return Fail(CloseCode.InvalidPayload, NotUtf8);
        _piece = piece;
        return FrameEvent.Message(isText ? FrameEventKind.Text : FrameEventKind.Binary, _fragments.Written[..piece]);
    }

    private void KeepFragment(Opcode opcode, ReadOnlySpan<byte> payload)
    {
        if (!IsInsideMessage)
            _state = opcode == Opcode.Text ? State.InText : State.InBinary;
        _fragments.Append(payload);
    }

    private FrameEvent Fail(int code, string reason)
    {
        Dispose();
        return FrameEvent.Violation(code, reason);
    }
}

/// <summary>
/// A result of <see cref="FrameReader.Read"/>. The payload points into the caller's input or the reader's buffer and is
/// valid until the next call.
/// </summary>
internal readonly ref struct FrameEvent
{
    private FrameEvent(FrameEventKind kind, ReadOnlySpan<byte> payload, int closeCode, string? reason, int neededBytes)
    {
        Kind = kind;
        Payload = payload;
        CloseCode = closeCode;
        Reason = reason;
        NeededBytes = neededBytes;
    }

    /// <summary>What was found.</summary>
    public FrameEventKind Kind { get; }

    /// <summary>Unmasked payload of a message, ping or pong; empty otherwise.</summary>
    public ReadOnlySpan<byte> Payload { get; }

    /// <summary>Close: the peer's code, or <see cref="CloseCode.None"/>. Violation: the code to reply with.</summary>
    public int CloseCode { get; }

    /// <summary>Close: the peer's reason, if any. Violation: the error.</summary>
    public string? Reason { get; }

    /// <summary>
    /// NeedMore: the number of unconsumed bytes required for the next read to make progress. This is the whole frame once
    /// its header is known, at most the limit plus <see cref="FrameHeader.MaxLength"/>, and 0 between frames.
    /// </summary>
    public int NeededBytes { get; }

    internal static FrameEvent NeedMore(int neededBytes) => new(FrameEventKind.NeedMore, default, 0, null, neededBytes);

    internal static FrameEvent Message(FrameEventKind kind, ReadOnlySpan<byte> payload) => new(kind, payload, 0, null, 0);

    internal static FrameEvent Close(int code, string? reason) => new(FrameEventKind.Close, default, code, reason, 0);

    internal static FrameEvent Violation(int code, string reason) => new(FrameEventKind.Violation, default, code, reason, 0);
}

/// <summary>What a <see cref="FrameReader"/> found.</summary>
internal enum FrameEventKind
{
    /// <summary>No complete message is left in the input.</summary>
    NeedMore,

    /// <summary>A whole text message, valid UTF-8.</summary>
    Text,

    /// <summary>A whole binary message.</summary>
    Binary,

    /// <summary>A ping, to be answered with a pong of the same payload.</summary>
    Ping,

    /// <summary>A pong.</summary>
    Pong,

    /// <summary>The peer is closing. Reply with a close frame unless you sent one. Later input is discarded.</summary>
    Close,

    /// <summary>The peer violated the protocol. Reply with a close frame with the given code. Later input is discarded.</summary>
    Violation,
}

/// <summary>The header of one frame (RFC 6455 section 5.2), 2-14 bytes.</summary>
/// <param name="Opcode">The frame type.</param>
/// <param name="Fin">Whether it is the last fragment of its message.</param>
/// <param name="PayloadLength">Payload in bytes.</param>
/// <param name="MaskingKey">
/// The masking key with its four bytes in memory order, as <see cref="FrameMask.Apply"/> takes it;
/// <see langword="null"/> in an unmasked frame.
/// </param>
internal readonly record struct FrameHeader(Opcode Opcode, bool Fin, long PayloadLength, uint? MaskingKey)
{
    /// <summary>Longest header in bytes: 2, 8 of extended length, 4 of masking key.</summary>
    public const int MaxLength = 14;

    /// <summary>Length of this header in bytes.</summary>
    public int Length => LengthFor(PayloadLength, MaskingKey.HasValue);

    /// <summary>Whether it begins a compressed message (RFC 7692 section 6).</summary>
    public bool IsCompressed { get; init; }

    /// <summary>Whether the frame is a close, ping or pong.</summary>
    public bool IsControl => Opcode >= Opcode.Close;

    /// <summary>Length in bytes of the header of a frame.</summary>
    /// <param name="payloadLength">Payload in bytes.</param>
    /// <param name="masked">Whether a masking key follows the length.</param>
    public static int LengthFor(long payloadLength, bool masked) =>
        2 + (payloadLength > ushort.MaxValue ? 8 : payloadLength > 125 ? 2 : 0) + (masked ? 4 : 0);
}

/// <summary>
/// Reads the header of a frame (RFC 6455 section 5.2): FIN RSV1-3 opcode(4), MASK length(7), extended length 0, 16 or 64 bits,
/// masking key 0 or 4 bytes. Each rule is checked as soon as the relevant byte arrives.
/// </summary>
internal static class FrameHeaderReader
{
    /// <summary>Reads one header from the start of <paramref name="input"/>.</summary>
    /// <param name="input">The received bytes, from the start of the frame.</param>
    /// <param name="header">The header, on success; its length is <see cref="FrameHeader.Length"/>.</param>
    /// <param name="needed">The total header length as far as known. Exceeds the input on <see cref="ReadStatus.NeedMore"/>.</param>
    /// <param name="reason">The error, on a violation. Close with <see cref="CloseCode.ProtocolError"/>.</param>
    /// <param name="takesCompressed">Whether compression was negotiated.</param>
    public static ReadStatus TryRead(
        ReadOnlySpan<byte> input, out FrameHeader header, out int needed, out string? reason, bool takesCompressed = false)
    {
        header = default;
        needed = 2;
        reason = CheckFirstByte(input, takesCompressed);
        if (reason is not null)
            return ReadStatus.Violation;
        if (input.Length < 2)
            return ReadStatus.NeedMore;

        var opcode = (Opcode)(input[0] & 0x0f);
        var masked = (input[1] & 0x80) != 0;
        long length = input[1] & 0x7f;
        if (opcode >= Opcode.Close && length > 125)
            return Refuse("a control frame carries at most 125 bytes", out reason);

        var extended = length switch { 126 => 2, 127 => 8, _ => 0 };
        needed = 2 + extended + (masked ? 4 : 0);
        if (input.Length < 2 + extended)
            return ReadStatus.NeedMore;
        if (extended == 2)
            length = BinaryPrimitives.ReadUInt16BigEndian(input[2..]);
        else if (extended == 8)
            length = BinaryPrimitives.ReadInt64BigEndian(input[2..]);
        if (length < 0)
            return Refuse("the highest bit of a 64-bit length must be 0", out reason);
        if (extended > 0 && length <= (extended == 2 ? 125 : ushort.MaxValue))
            return Refuse($"a length of {length} must be written in its shortest form", out reason);
        if (input.Length < needed)
            return ReadStatus.NeedMore;

        uint? key = masked ? MemoryMarshal.Read<uint>(input[(2 + extended)..]) : null;
        header = new FrameHeader(opcode, (input[0] & 0x80) != 0, length, key) { IsCompressed = (input[0] & 0x40) != 0 };
        return ReadStatus.Done;
    }

    private static string? CheckFirstByte(ReadOnlySpan<byte> input, bool takesCompressed)
    {
        if (input.IsEmpty)
            return null;
        var first = input[0];
        var opcode = first & 0x0f;

        // RSV1 marks the first frame of a compressed message.
        if ((first & (takesCompressed && opcode is (1 or 2) ? 0x30 : 0x70)) != 0)
            return takesCompressed ? "RSV1 may be set in the first frame of a message, RSV2 and RSV3 never" : "RSV1-3 must be 0; no extension was agreed on";
        if (opcode is (> 0x2 and < 0x8) or > 0xA)
            return $"opcode {opcode} is reserved";
        return opcode >= 0x8 && (first & 0x80) == 0 ? "a control frame must not be fragmented" : null;
    }

    private static ReadStatus Refuse(string wrong, out string? reason)
    {
        reason = wrong;
        return ReadStatus.Violation;
    }
}

/// <summary>Assembles a fragmented message in a pooled buffer that grows as bytes arrive and is released between messages.</summary>
internal struct FragmentBuffer
{
    private byte[]? _buffer;

    /// <summary>Bytes assembled so far.</summary>
    public int Length { get; private set; }

    public readonly ReadOnlySpan<byte> Written => _buffer.AsSpan(0, Length);

    public void Append(ReadOnlySpan<byte> fragment)
    {
        var total = Length + fragment.Length;
        if (total > (_buffer?.Length ?? 0))
        {
            var larger = ArrayPool<byte>.Shared.Rent(Math.Max(total, Math.Min(Length * 2, 1 << 30)));
            Written.CopyTo(larger);
            ReturnBuffer();
            _buffer = larger;
        }

        fragment.CopyTo(_buffer.AsSpan(Length));
        Length = total;
    }

    public void RemoveFirst(int count)
    {
        Written[count..].CopyTo(_buffer);
        Length -= count;
    }

    public void Release()
    {
        ReturnBuffer();
        Length = 0;
    }

    private void ReturnBuffer()
    {
        if (_buffer is { } buffer)
            ArrayPool<byte>.Shared.Return(buffer);
        _buffer = null;
    }
}

/// <summary>The frames that a <see cref="FrameReader"/> accepts (PROTOCOL.md section 2).</summary>
internal sealed record FrameRules
{
    /// <summary>The default message size limit, 1 MiB.</summary>
    public const int DefaultMaxMessageBytes = 1024 * 1024;

    /// <summary>A link after the handshake of PROTOCOL.md section 1, whichever side opened it.</summary>
    public static FrameRules Link { get; } = new() { SkipLeadingLineEnds = true };

    /// <summary>A server's side of a WebSocket (PROTOCOL.md section 7).</summary>
    public static FrameRules WebSocketServer { get; } = new() { Mask = MaskPolicy.Required };

    /// <summary>Whether frames must be masked.</summary>
    public MaskPolicy Mask { get; init; } = MaskPolicy.Either;

    /// <summary>The maximum payload of a frame or a reassembled message, in bytes. Exceeding it causes close code 1009.</summary>
    public int MaxMessageBytes { get; init; } = DefaultMaxMessageBytes;

    /// <summary>
    /// Whether to skip CR and LF before the first frame: the late line ending of a handshake that was already complete
    /// (PROTOCOL.md section 1). Neither byte can start a frame.
    /// </summary>
    public bool SkipLeadingLineEnds { get; init; }

    /// <summary>Whether compression was negotiated (<see cref="MessageDeflate"/>).</summary>
    public bool TakesCompressed { get; init; }

    /// <summary>
    /// Whether a message over <see cref="MaxMessageBytes"/> is delivered as several messages of about that size. This suits a
    /// protocol that marks the ends of its own messages. A compressed message is still refused.
    /// </summary>
    public bool SplitsLongMessages { get; init; }
}

/// <summary>Whether received frames must be masked (PROTOCOL.md sections 2 and 7).</summary>
internal enum MaskPolicy
{
    /// <summary>Accepts masked and unmasked frames, as on CshBBrain links.</summary>
    Either,

    /// <summary>Accepts only masked frames, as a WebSocket server does (RFC 6455 section 5.1).</summary>
    Required,

    /// <summary>Accepts only unmasked frames, as a WebSocket client does.</summary>
    Forbidden,
}
