using System.Buffers.Text;

namespace ClusterActors.Client;

/// <summary>Reads the status of a refused handshake (PROTOCOL.md section 7.3).</summary>
internal static class RefusalStatus
{
    /// <summary>Returns the status of an HTTP reply or a raw refusal, or <see langword="null"/> if it has none.</summary>
    /// <param name="reply">Everything that the server has sent.</param>
    public static int? Of(ReadOnlySpan<byte> reply)
    {
        var label = reply.StartsWith("HTTP/"u8) ? " "u8 : "\r\nStatus:"u8;
        return reply.IndexOf(label) is >= 0 and var at
            && Utf8Parser.TryParse(reply[(at + label.Length)..], out int status, out _)
            && status is >= 400 and <= 599
                ? status
                : null;
    }
}
