using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Partitions;

/// <summary>
/// Action 74: a worker reports its partitions to the leader, which replies with the placement table (PROTOCOL.md section 4.14).
/// </summary>
/// <param name="Report">Parameter <c>report</c>, a JSON object.</param>
internal sealed record PlacementRequest(string Report) : Message
{
    internal const int Action = 74;

    internal static Message? Read(ref RequestReader given) =>
        given.Text("report", notUtf8: null) is { } report ? new PlacementRequest(report) : given.Refuse("action 74 needs report (a JSON object in UTF-8)");
}
