using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Partitions;

/// <summary>
/// Action 74: a worker reports its partitions to the leader, which replies with the placement table (PROTOCOL.md section 4.14).
/// </summary>
/// <param name="Report">Parameter <c>report</c>, a JSON object.</param>
[EditorBrowsable(Never)]
public sealed record PlacementRequest(string Report) : Message
{
    internal const int Action = 74;

    /// <summary>Parses a well-formed payload. Returns the message or a human-readable error.</summary>
    internal static (Message? Message, string? Reason) Read(ReadOnlySpan<byte> payload)
    {
        var position = 0;
        while (ParameterReader.TrySplit(payload, ref position, out var name, out var value) == ReadStatus.Done)
        {
            if (name.SequenceEqual("report"u8) && PercentCoding.DecodeText(value) is { } report)
                return (new PlacementRequest(report), null);
        }

        return (null, "action 74 needs report (a JSON object in UTF-8)");
    }
}
