using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace ClusterActors.Protocol.Messages;

/// <summary>Lists of Akka addresses in action 70 and its reply (PROTOCOL.md section 4.7): comma-separated, without blanks.</summary>
internal static class ClusterAddresses
{
    /// <summary>Reads action 70.</summary>
    public static Message? ReadQuery(ref RequestReader given)
    {
        if (!given.TryFind("cluster", out var value))
            return new ClusterQuery([]);
        if (PercentCoding.DecodeText(value) is not { } text)
            return given.Refuse($"cluster {Wording.Quote(value)} is not UTF-8");
        return Read(text, out var known) is { } wrong ? given.Refuse(wrong) : new ClusterQuery(known);
    }

    /// <summary>Writes the parameters of action 70 after action and seq.</summary>
    public static void WriteQuery(ParameterWriter parameters, ClusterQuery query)
    {
        if (query.Known.Count > 0)
            parameters.Add("cluster"u8, string.Join(',', query.Known.Take(ClusterQuery.MaxAddresses)));
    }

    /// <summary>Reads a list. Returns an error message if it is invalid.</summary>
    public static string? Read(string text, out IReadOnlyList<string> addresses)
    {
        addresses = [];
        var parts = text.Length == 0 ? [] : text.Split(',', ClusterQuery.MaxAddresses + 1);
        if (parts.Length > ClusterQuery.MaxAddresses)
            return $"cluster must have at most {ClusterQuery.MaxAddresses} addresses";
        foreach (var part in parts)
        {
            if (part.Length is 0 or > ClusterQuery.MaxAddressLength || part.Any(IsNoAddressCharacter))
                return $"cluster {Wording.Quote(part[..Math.Min(part.Length, ClusterQuery.MaxAddressLength)])} must be addresses "
                    + "like akka.tcp://name@host:port, comma-separated";
        }

        addresses = parts;
        return null;
    }

    private static bool IsNoAddressCharacter(char character) => char.IsControl(character) || char.IsWhiteSpace(character);
}

/// <summary>The address of a cluster port as servers name each other: <c>10.0.0.7:9292</c>, <c>[::1]:9292</c>.</summary>
internal static class ClusterAddress
{
    /// <summary>The valid format, to follow "must be" in error messages.</summary>
    public const string Form = "host:port, as in 10.0.0.7:9292 or [::1]:9292";

    private const int MaxHostLength = 253;

    /// <summary>Validates an address. The port must not have leading zeros, so that each address has one spelling.</summary>
    public static bool IsValid(string text)
    {
        var colon = text.LastIndexOf(':');
        if (colon < 1 || colon > MaxHostLength
            || !int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            || port is < 1 or > 65535
            || text[colon + 1] == '0')
            return false;
        var host = text[..colon];
        return host is ['[', .., ']']
            ? IPAddress.TryParse(host[1..^1], out var address) && address.AddressFamily == AddressFamily.InterNetworkV6
            : !host.Contains(':', StringComparison.Ordinal) && Uri.CheckHostName(host) is UriHostNameType.Dns or UriHostNameType.IPv4;
    }
}

/// <summary>The running Akka cluster: the successful reply to action 70 (PROTOCOL.md section 4.7).</summary>
/// <param name="Members">Akka addresses of members to join through, up members first; empty if none is known. Parameter
/// <c>cluster</c>.</param>
/// <param name="Forming">Whether the replying node is about to form a cluster. Parameter <c>forming</c>, 0 or 1.</param>
internal sealed record ClusterAnswer(IReadOnlyList<string> Members, bool Forming)
{
    /// <summary>No cluster is known and none is about to be formed.</summary>
    public static ClusterAnswer None { get; } = new([], false);

    /// <summary>Converts this value to a reply.</summary>
    /// <param name="seq">The request id.</param>
    public Reply ToReply(string? seq = null) => Reply.Done(
        new Parameter("cluster", string.Join(',', Members.Take(ClusterQuery.MaxAddresses))),
        new Parameter("forming", Forming ? "1" : "0")) with
    { Seq = seq };

    /// <summary>Parses a reply to action 70.</summary>
    /// <param name="reply">A successful reply.</param>
    /// <param name="answer">The result, on success.</param>
    /// <param name="reason">The error, on failure.</param>
    public static bool TryRead(Reply reply, out ClusterAnswer? answer, out string? reason)
    {
        ArgumentNullException.ThrowIfNull(reply);
        answer = null;
        var values = new ReplyReader(reply);
        var forming = values.Whole("forming", 0, 1);
        reason = values.Reason;
        IReadOnlyList<string> members = [];
        if (reason is null)
            reason = ClusterAddresses.Read(reply.Find("cluster") ?? "", out members);
        if (reason is null)
            answer = new ClusterAnswer(members, forming == 1);
        return reason is null;
    }
}

/// <summary>
/// Action 70: a node queries the running Akka cluster and reports the one it knows (PROTOCOL.md section 4.7). The reply is
/// <see cref="ClusterAnswer"/>.
/// </summary>
/// <param name="Known">
/// Akka addresses of members of the cluster the node belongs to, its own among them; empty while it belongs to none. At most
/// <see cref="MaxAddresses"/> of at most <see cref="MaxAddressLength"/> characters. Parameter <c>cluster</c>.
/// </param>
internal sealed record ClusterQuery(IReadOnlyList<string> Known) : Message
{
    /// <summary>The maximum number of addresses in a message.</summary>
    public const int MaxAddresses = 1024;

    /// <summary>The maximum address length in characters. A DNS name has at most 253.</summary>
    public const int MaxAddressLength = 384;
}

/// <summary>
/// Action 73 (extension): a node requests the live workers from the leader, to choose its replicas (PROTOCOL.md section
/// 4.9).
/// </summary>
/// <param name="Origin">Parameter <c>origin</c>: the local store; see <see cref="CommandRequest.IsName"/>. If not all
/// workers fit in the reply, it lists those that rank highest for this store.</param>
internal sealed record WorkersRequest(string Origin) : Message;
