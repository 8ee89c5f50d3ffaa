namespace ClusterActors.Protocol.Messages;

/// <summary>Reads actions 6 and 71 (PROTOCOL.md section 4.6).</summary>
internal static class AuthorityReader
{
    // The maximum length of a DNS name.
    private const int MaxHostLength = 253;

    public static Message? ReadMove(ref RequestReader given)
    {
        var move = new AuthorityMove
        {
            Node = given.Name("node"),
            Ip = given.Text("ip", "an IP address or a host name", IsHost),
            Port = given.Int32("port", 1, 65535),
            Epoch = given.Int64("epoch"),
            By = given.Name("by"),
        };
        var isOrder = move is { Node: not null, Ip: null, Port: null, Epoch: null };
        var isAnnouncement = move is { Node: null, Ip: not null, Port: not null, Epoch: not null };
        return isOrder || isAnnouncement ? move : given.Refuse("action 6 needs either node (the next leader) or ip, port and epoch (the current leader)");
    }

    public static Message? ReadForce(ref RequestReader given)
    {
        var by = given.Name("by");
        var allowed = $"1-{ForceAuthorityRequest.MaxVoters} different addresses separated by commas, each {ClusterAddress.Form}";
        if (given.Text("voters", allowed, AreVoters) is not { } voters)
            return given.Refuse("action 71 needs voters");
        return given.Text("confirm", notUtf8: null) == "1"
            ? new ForceAuthorityRequest(voters.Split(',')) { By = by }
            : given.Refuse("confirm must be 1 to confirm that every voter not listed in voters is stopped");
    }

    private static bool IsHost(string host) => host.Length is > 0 and <= MaxHostLength && Uri.CheckHostName(host) != UriHostNameType.Unknown;

    private static bool AreVoters(string text) =>
        text.Split(',', ForceAuthorityRequest.MaxVoters + 1) is { Length: <= ForceAuthorityRequest.MaxVoters } voters
        && voters.All(ClusterAddress.IsValid)
        && voters.Distinct(StringComparer.OrdinalIgnoreCase).Count() == voters.Length;
}
