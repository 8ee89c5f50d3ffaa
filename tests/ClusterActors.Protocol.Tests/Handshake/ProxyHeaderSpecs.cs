using System.Net;
using ClusterActors.Protocol.Handshake;

namespace ClusterActors.Protocol.Tests.Handshake;

/// <summary>What load balancers say about whom they pass on (PROTOCOL.md section 7.2).</summary>
public class ProxyHeaderSpecs
{
    private const string Signature = "0D0A0D0A 000D0A51 5549540A";
    private const string Addresses6 = "20010DB8000000000000000000000001 20010DB8000000000000000000000002 1F90 01BB";
    private static readonly string Unix = new('0', 216 * 2);

    /// <summary>Headers, and the client that each names.</summary>
    public static TheoryData<byte[], string?> Good { get; } = new()
    {
        { Bytes.Of("PROXY TCP4 203.0.113.7 10.0.0.2 56324 443\r\n"), "203.0.113.7:56324" },
        { Bytes.Of("PROXY TCP6 2001:db8::1 2001:db8::2 8080 443\r\n"), "[2001:db8::1]:8080" },
        { Bytes.Of("PROXY TCP6 ::ffff:203.0.113.7 ::ffff:10.0.0.2 1 2\r\n"), "203.0.113.7:1" }, // IPv4 in the form of IPv6
        { Bytes.Of("PROXY UNKNOWN\r\n"), null },
        { Bytes.Of("PROXY UNKNOWN ffff:f...f:ffff ffff:f...f:ffff 65535 65535\r\n"), null }, // what stands behind it is not looked at
        { Bytes.Of("PROXY UNKNOWN " + new string('f', 107 - 16) + "\r\n"), null }, // the longest
        { Bytes.Hex($"{Signature} 21 11 000C CB007107 0A000002 DC04 01BB"), "203.0.113.7:56324" },
        { Bytes.Hex($"{Signature} 21 11 0013 CB007107 0A000002 DC04 01BB 04 0004 00000000"), "203.0.113.7:56324" }, // with more behind the addresses
        { Bytes.Hex($"{Signature} 21 21 0024 {Addresses6}"), "[2001:db8::1]:8080" },
        { Bytes.Hex($"{Signature} 21 31 00D8 {Unix}"), null }, // addresses of UNIX
        { Bytes.Hex($"{Signature} 21 12 000C CB007107 0A000002 DC04 01BB"), null }, // datagrams
        { Bytes.Hex($"{Signature} 21 00 0000"), null }, // of no kind
        { Bytes.Hex($"{Signature} 20 00 0000"), null }, // LOCAL: a health check
        { Bytes.Hex($"{Signature} 20 11 000C CB007107 0A000002 DC04 01BB"), null }, // LOCAL, with addresses that do not count
    };

    public static TheoryData<byte[], string> Bad { get; } = new()
    {
        { Bytes.Of("PROXY TCP4 203.0.113.7 10.0.0.2 56324\r\n"), "is not PROXY TCP4 or TCP6" },
        { Bytes.Of("PROXY TCP4 203.0.113.7 10.0.0.2 56324 443 1\r\n"), "is not PROXY TCP4 or TCP6" },
        { Bytes.Of("PROXY TCP4 203.0.113.7  10.0.0.2 56324 443\r\n"), "is not PROXY TCP4 or TCP6" }, // two blanks
        { Bytes.Of("PROXY TCP4 2001:db8::1 2001:db8::2 1 2\r\n"), "is not PROXY TCP4 or TCP6" }, // of the other family
        { Bytes.Of("PROXY TCP6 203.0.113.7 10.0.0.2 1 2\r\n"), "is not PROXY TCP4 or TCP6" },
        { Bytes.Of("PROXY TCP4 7 10.0.0.2 1 2\r\n"), "is not PROXY TCP4 or TCP6" }, // for .NET an address
        { Bytes.Of("PROXY TCP4 010.0.0.1 10.0.0.2 1 2\r\n"), "is not PROXY TCP4 or TCP6" },
        { Bytes.Of("PROXY TCP4 203.0.113.7 10.0.0.2 65536 443\r\n"), "is not PROXY TCP4 or TCP6" },
        { Bytes.Of("PROXY TCP4 203.0.113.7 10.0.0.2 -1 443\r\n"), "is not PROXY TCP4 or TCP6" },
        { Bytes.Of("PROXY TCP4 203.0.113.7 10.0.0.2 080 443\r\n"), "is not PROXY TCP4 or TCP6" },
        { Bytes.Of("PROXY TCP4 203.0.113.7 10.0.0.2 80 443\n\r\n"), "is not PROXY TCP4 or TCP6" },
        { Bytes.Of("PROXY UDP4 203.0.113.7 10.0.0.2 1 2\r\n"), "is not PROXY TCP4 or TCP6" },
        { Bytes.Of("PROXY \r\n"), "is not PROXY TCP4 or TCP6" },
        { Bytes.Of("PROXY UNKNOWN " + new string('f', 107 - 15) + "\r\n"), "does not end within 107 bytes" },
        { Bytes.Of("PROXY TCP4 " + new string('1', 5000)), "does not end within 107 bytes" },
        { Bytes.Hex($"{Signature} 11 11 000C CB007107 0A000002 DC04 01BB"), "has version 1 with command 1" },
        { Bytes.Hex($"{Signature} 22 11 000C CB007107 0A000002 DC04 01BB"), "has version 2 with command 2" },
        { Bytes.Hex($"{Signature} 21 11 000B CB007107 0A000002 DC04 01"), "11 bytes for addresses that need 12" },
        { Bytes.Hex($"{Signature} 21 21 000C CB007107 0A000002 DC04 01BB"), "12 bytes for addresses that need 36" },
        { Bytes.Hex($"{Signature} 21 41 0000"), "unknown address family 41" },
        { Bytes.Hex($"{Signature} 21 13 000C CB007107 0A000002 DC04 01BB"), "unknown address family 13" },
        { Bytes.Hex($"{Signature} 21 11 FFFF"), "has 65551 bytes; the limit is 16384" }, // known before any of it has come
    };

    [Theory]
    [MemberData(nameof(Good))]
    public void A_valid_header_yields_the_client_address_however_the_input_is_split(byte[] header, string? client)
    {
        byte[] stream = [.. header, .. "GET /"u8];
        for (var length = 0; length <= stream.Length; length++)
        {
            var status = ProxyHeader.TryRead(stream.AsSpan(0, length), out var read, out var consumed, out var reason);

            Assert.Null(reason);
            Assert.Equal(length < header.Length ? ReadStatus.NeedMore : ReadStatus.Done, status);
            Assert.Equal(length < header.Length ? 0 : header.Length, consumed);
            Assert.Equal(length < header.Length ? null : client, read?.Source?.ToString());
        }

        Assert.True(ProxyHeader.IsBegun(header));
    }

    [Theory]
    [MemberData(nameof(Bad))]
    public void An_invalid_header_is_rejected_with_a_reason(byte[] header, string part)
    {
        Assert.Equal(ReadStatus.Violation, ProxyHeader.TryRead(header, out var read, out _, out var reason));

        Assert.Null(read);
        Assert.Contains(part, reason, StringComparison.Ordinal);
        Assert.True(ProxyHeader.IsBegun(header));
    }

    [Theory]
    [InlineData("GET / HTTP/1.1\r\n")]
    [InlineData("CshBBrain\r\n")]
    [InlineData("\r\n\r\nGET / HTTP/1.1\r\n")]
    [InlineData("PROXYTCP4 ")]
    [InlineData("\u0016\u0003\u0001")]
    public void Input_without_a_PROXY_header_is_not_consumed(string opening)
    {
        Assert.Equal(ReadStatus.Done, ProxyHeader.TryRead(Bytes.Of(opening), out var read, out var consumed, out _));

        Assert.Null(read);
        Assert.Equal(0, consumed);
        Assert.False(ProxyHeader.IsBegun(Bytes.Of(opening)));
    }

    public class Forwarded_requests
    {
        private static readonly IPEndPoint Proxy = new(IPAddress.Parse("10.0.0.1"), 555);

        [Theory]
        [InlineData("X-Forwarded-For: 203.0.113.7", "203.0.113.7:0")]
        [InlineData("x-forwarded-for: 203.0.113.7:99", "203.0.113.7:99")]
        [InlineData("X-Forwarded-For: 2001:db8::1", "[2001:db8::1]:0")]
        [InlineData("X-Forwarded-For: [2001:db8::1]:99", "[2001:db8::1]:99")]
        [InlineData("X-Forwarded-For: 1.1.1.1, 203.0.113.7, 10.0.0.9", "203.0.113.7:0")] // the client has made up the first one
        [InlineData("X-Forwarded-For: 1.1.1.1\r\nX-Forwarded-For: 203.0.113.7", "203.0.113.7:0")]
        [InlineData("X-Forwarded-For: 10.0.0.7, 10.0.0.9", "10.0.0.7:0")] // a client of the same network
        [InlineData("X-Forwarded-For: 1.1.1.1, unknown, 10.0.0.9", "10.0.0.9:0")] // nobody knows who wrote what is in front of it
        [InlineData("X-Forwarded-For: 1", "10.0.0.1:555")]
        [InlineData("X-Forwarded-For: 203.0.113.7:x", "10.0.0.1:555")]
        [InlineData("X-Forwarded-For:", "10.0.0.1:555")]
        [InlineData("Accept: */*", "10.0.0.1:555")]
        [InlineData("Forwarded: for=203.0.113.7;proto=https", "203.0.113.7:0")]
        [InlineData("Forwarded: for=1.1.1.1, proto=https; For=\"[2001:db8::1]:99\"", "[2001:db8::1]:99")]
        [InlineData("Forwarded: for=_hidden", "10.0.0.1:555")]
        [InlineData("Forwarded: for=1.1.1.1\r\nX-Forwarded-For: 203.0.113.7", "203.0.113.7:0")]
        [InlineData("X-Forwarded-For: 203.0.113.7\r\nForwarded: for=1.1.1.1", "203.0.113.7:0")]
        public void The_client_is_the_last_forwarded_address_that_is_not_a_trusted_proxy(string headers, string client) =>
            Assert.Equal(client, Find($"GET / HTTP/1.1\r\nHost: x\r\n{headers}\r\n\r\n", Proxy).ToString());

        [Theory]
        [InlineData("GET / HTTP/1.1\r\nX-Forwarded-For: 203.0.113.7\r\n", "10.0.0.1")] // not complete
        [InlineData("GET / HTTP/1.1\r\nX-Forwarded-For: 203.0.113.7\r\n\r\n", "192.0.2.1")] // not from a proxy of ours
        public void Forwarded_addresses_are_ignored_from_an_untrusted_peer_or_an_incomplete_request(string opening, string from)
        {
            var remote = new IPEndPoint(IPAddress.Parse(from), 1);

            Assert.Equal(remote, Find(opening, remote));
        }

        private static IPEndPoint Find(string opening, IPEndPoint from) =>
            ForwardedFor.Find(Bytes.Of(opening), from, IsTrusted, IsTrusted) ?? from;

        private static bool IsTrusted(IPAddress address) => address.ToString().StartsWith("10.", StringComparison.Ordinal);
    }
}
