using System.Text;
using System.Text.Unicode;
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
        var length = 0;
        for (var at = 0; at < bytes.Length; at++)
        {
            if (bytes[at] != '%')
            {
                bytes[length++] = bytes[at];
                continue;
            }

            if (at + 2 >= bytes.Length || !char.IsAsciiHexDigit((char)bytes[at + 1]) || !char.IsAsciiHexDigit((char)bytes[at + 2]))
                return null;
            bytes[length++] = (byte)Convert.ToInt32(Encoding.ASCII.GetString(bytes, at + 1, 2), 16);
            at += 2;
        }

        return Utf8.IsValid(bytes.AsSpan(0, length)) ? Encoding.UTF8.GetString(bytes, 0, length) : null;
    }
}
