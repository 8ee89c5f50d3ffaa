using System.Buffers.Binary;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;

namespace ClusterActors.Node.Dev.Touring;

/// <summary>Speaks to a cluster port byte by byte as the requirements say, without the node's own codec, so that the tour checks that codec.</summary>
internal sealed class RawLink : IDisposable
{
    private const byte TextFrame = 0x81;
    private const byte Masked = 0x80;

    private readonly TcpClient _client = new();

    /// <summary>The frame that closes a connection.</summary>
    public static byte[] CloseFrame => [0x88, 0x00];

    /// <summary>Returns a masked frame for a text of fewer than 126 bytes.</summary>
    public static byte[] Frame(string text)
    {
        var (payload, mask) = (Encoding.UTF8.GetBytes(text), RandomNumberGenerator.GetBytes(4));
        return [TextFrame, (byte)(Masked | payload.Length), .. mask, .. payload.Select((value, index) => (byte)(value ^ mask[index % 4]))];
    }

    public static string Hex(byte[] bytes) => BitConverter.ToString(bytes).Replace('-', ' ');

    /// <summary>Connects, sends a handshake and returns the response.</summary>
    public async Task<string> OpenAsync(int port, string request, CancellationToken cancellation)
    {
        await _client.ConnectAsync(DevLayout.Host, port, cancellation);
        await SendAsync(Encoding.ASCII.GetBytes(request), cancellation);
        var response = "";
        while (!response.EndsWith("Protocol:Clusters\r\n", StringComparison.Ordinal))
            response += (char)(await ReadAsync(1, cancellation))[0];
        return response;
    }

    public async Task SendAsync(byte[] bytes, CancellationToken cancellation) => await _client.GetStream().WriteAsync(bytes, cancellation);

    /// <summary>Reads a frame of fewer than 65,536 bytes.</summary>
    public async Task<(byte[] Head, byte[] Payload)> ReceiveAsync(CancellationToken cancellation)
    {
        var head = await ReadAsync(2, cancellation);
        TourSession.Check(head[1] <= 126, "the server's frame is short and not masked");
        if (head[1] == 126)
            head = [.. head, .. await ReadAsync(2, cancellation)];
        return (head, await ReadAsync(head.Length == 2 ? head[1] : BinaryPrimitives.ReadUInt16BigEndian(head.AsSpan(2)), cancellation));
    }

    public void Dispose() => _client.Dispose();

    private async Task<byte[]> ReadAsync(int count, CancellationToken cancellation)
    {
        var bytes = new byte[count];
        await _client.GetStream().ReadExactlyAsync(bytes, cancellation);
        return bytes;
    }
}
