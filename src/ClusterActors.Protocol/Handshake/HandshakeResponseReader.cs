using System.Text;
using ClusterActors.Protocol.Access;

namespace ClusterActors.Protocol.Handshake;

/// <summary>
/// Reads the listener's handshake response (PROTOCOL.md section 1): <c>CshBBrain</c>, an optional <c>Host:</c>,
/// <c>Accept:</c>, <c>Nonce:</c> and <c>Proof:</c> if requested, and <c>Protocol:</c>. A refusal is <c>CshBBrain</c>,
/// <c>Error:</c>.
/// </summary>
internal static class HandshakeResponseReader
{
    /// <summary>Reads one response from the start of <paramref name="input"/>; frames may follow it there.</summary>
    /// <param name="input">Everything received so far.</param>
    /// <param name="sent">The request. <c>Accept</c> is verified against its key in constant time.</param>
    /// <param name="maxBytes">The maximum response size (<see cref="HandshakeRequest.DefaultMaxBytes"/>).</param>
    /// <param name="response">The response, on success.</param>
    /// <param name="consumed">The number of bytes read, on success. A late line ending is left to the frame reader.</param>
    /// <param name="reason">The error on a violation, or the peer's reason for refusing.</param>
    public static ReadStatus TryRead(
        ReadOnlySpan<byte> input,
        HandshakeRequest sent,
        int maxBytes,
        out HandshakeResponse? response,
        out int consumed,
        out string? reason)
    {
        response = null;
        consumed = 0;
        var lines = new HandshakeLineReader(input[..Math.Min(input.Length, maxBytes)]);
        var status = Read(ref lines, sent, out response);
        if (status == ReadStatus.NeedMore && input.Length >= maxBytes)
            status = lines.Refuse($"the handshake response exceeds {maxBytes} bytes");
        if (status == ReadStatus.Done)
            consumed = lines.Position;
        reason = lines.Reason;
        return status;
    }

    private static ReadStatus Read(ref HandshakeLineReader lines, HandshakeRequest sent, out HandshakeResponse? response)
    {
        response = null;
        var parsed = new HandshakeResponse(Host: null, Protocol: "", IsCshBBrain: false);
        var (accepted, nonce) = (false, "");
        var status = lines.ReadFirstLine();
        while (status == ReadStatus.Done)
        {
            status = lines.ReadProtocol([sent.Protocol], out var isProtocol, out var protocol);
            if (isProtocol && status == ReadStatus.Done)
                return accepted
                    ? Complete(parsed with { Protocol = protocol! }, sent, out response)
                    : lines.Refuse("there is no Accept line; it must precede Protocol");
            if (isProtocol)
                return status;

            status = lines.ReadHeader(out var name, out var value);
            if (status != ReadStatus.Done)
                return status;
            if (Ascii.EqualsIgnoreCase(name, "Error"u8))
                return lines.Refuse($"refused by the peer: {Wording.WithoutControls(Encoding.UTF8.GetString(value))}");
            if (Ascii.EqualsIgnoreCase(name, "Host"u8))
                parsed = parsed with { Host = Encoding.UTF8.GetString(value) };
            if (Ascii.EqualsIgnoreCase(name, "Nonce"u8))
                nonce = Encoding.UTF8.GetString(value);
            if (Ascii.EqualsIgnoreCase(name, "Proof"u8))
                parsed = parsed with { Challenge = new AccessChallenge(nonce, Encoding.UTF8.GetString(value)) };
            if (Ascii.EqualsIgnoreCase(name, "SecondProof"u8) && parsed.Challenge is { } challenge)
                parsed = parsed with { Challenge = challenge with { SecondProof = Encoding.UTF8.GetString(value) } };
            if (!Ascii.EqualsIgnoreCase(name, "Accept"u8))
                continue;
            accepted = HandshakeKey.IsAcceptFor(sent.Key, value);
            if (!accepted)
                return lines.Refuse($"Accept {Wording.Quote(value)} does not match the key that was sent");
        }

        return status;
    }

    private static ReadStatus Complete(HandshakeResponse parsed, HandshakeRequest sent, out HandshakeResponse response)
    {
        response = parsed with { IsCshBBrain = parsed.Protocol != sent.Protocol && !parsed.Protocol.Any(char.IsAsciiLetterUpper) };
        return ReadStatus.Done;
    }
}

/// <summary>A verified response to a <see cref="HandshakeRequest"/> (PROTOCOL.md section 1).</summary>
/// <param name="Host">Our own address as the listener echoed it; <see langword="null"/> when it left the line out.</param>
/// <param name="Protocol">Our protocol name as the listener echoed it.</param>
/// <param name="IsCshBBrain">Whether the listener lower-cased the protocol name, which identifies a CshBBrain manager
/// (PROTOCOL.md section 5).</param>
internal sealed record HandshakeResponse(string? Host, string Protocol, bool IsCshBBrain)
{
    /// <summary>The listener's authentication challenge (section 6), or <see langword="null"/>.</summary>
    public AccessChallenge? Challenge { get; init; }
}
