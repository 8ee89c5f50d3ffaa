using System.Text;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Gateway.Links;

/// <summary>Items of the lists in link messages. The separators <c>% , =</c> are escaped as <c>%XX</c>, so split first, then decode.</summary>
internal static class ListItems
{
    /// <summary>Decodes a list item that must be a name (<see cref="CommandRequest.IsName"/>).</summary>
    public static string? ReadName(string text) => Decode(text) is { } name && CommandRequest.IsName(name) ? name : null;

    /// <summary>Escapes a list item.</summary>
    public static string Encode(string text) => text
        .Replace("%", "%25", StringComparison.Ordinal)
        .Replace(",", "%2C", StringComparison.Ordinal)
        .Replace("=", "%3D", StringComparison.Ordinal);

    /// <summary>Unescapes a list item. Returns null if it is malformed.</summary>
    public static string? Decode(string text)
    {
        if (!text.Contains('%', StringComparison.Ordinal))
            return text;
        var bytes = Encoding.UTF8.GetBytes(text);
        return PercentCoding.IsWellFormed(bytes) ? PercentCoding.DecodeText(bytes) : null;
    }
}
