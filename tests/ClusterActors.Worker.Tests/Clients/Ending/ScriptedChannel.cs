using System.Buffers;
using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;
using ClusterActors.Protocol.Frames;
using ClusterActors.Transport.Polling;

namespace ClusterActors.Worker.Tests.Clients.Ending;

/// <summary>The socket of a scripted client. It notes what the server does with it.</summary>
internal sealed class ScriptedChannel(ScriptedLoop loop, bool isWebSocket, Action<string> note) : IChannel
{
    private readonly ArrayBufferWriter<byte> _input = new();
    private int _read;
    private bool _isAccepted;

    public bool IsInputEnded { get; private set; }

    public bool FailsSends { get; set; }

    public bool IsClosed { get; private set; }

    public int Unread => _input.WrittenCount - _read;

    public void WriteHandshake() => Write(isWebSocket
        ? "GET / HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"u8
            + "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n\r\n"u8
        : "CshBBrain\r\nHost:127.0.0.1:9292\r\nKey:4tAjitqO9So2Wu8lkrsq3w==\r\nProtocol:Clusters\r\n"u8);

    /// <summary>Writes a frame of less than 64 KiB. A WebSocket masks it with zeros.</summary>
    public void WriteFrame(Opcode opcode, ReadOnlySpan<byte> payload)
    {
        var mask = isWebSocket ? 0x80 : 0;
        byte[] length = payload.Length < 126 ? [(byte)(mask | payload.Length)] : [(byte)(mask | 126), (byte)(payload.Length >> 8), (byte)payload.Length];
        Write([(byte)(0x80 | (int)opcode), .. length, .. new byte[isWebSocket ? 4 : 0]]);
        Write(payload);
    }

    public void EndInput()
    {
        IsInputEnded = true;
        loop.ReportReadable(ending: true);
    }

    public IoResult Receive(Span<byte> buffer)
    {
        if (Unread == 0 && !IsInputEnded)
            return IoResult.WouldBlock;
        var count = Math.Min(buffer.Length, Unread);
        _input.WrittenSpan.Slice(_read, count).CopyTo(buffer);
        _read += count;
        return new IoResult(count, SocketError.Success);
    }

    public IoResult Send(ReadOnlySpan<byte> bytes)
    {
        if (FailsSends)
        {
            note("send fails");
            return new IoResult(0, SocketError.ConnectionReset);
        }

        // The first send is the response to the handshake. All later frames are short.
        for (var rest = _isAccepted ? bytes : []; !rest.IsEmpty; rest = rest[(2 + rest[1])..])
        {
            var (opcode, length) = ((Opcode)(rest[0] & 0x0f), rest[1]);
            note(opcode == Opcode.Close
                ? $"sends Close {BinaryPrimitives.ReadUInt16BigEndian(rest[2..])} {Encoding.UTF8.GetString(rest.Slice(4, length - 2))}"
                : $"sends {opcode} {Encoding.UTF8.GetString(rest.Slice(2, length))}");
        }

        _isAccepted = true;
        return new IoResult(bytes.Length, SocketError.Success);
    }

    public void AwaitReadable()
    {
    }

    public void AwaitWritable(ReadOnlySpan<byte> pending) => throw new NotSupportedException();

    public void ShutdownSend() => note("sends FIN");

    public void Close(bool reset)
    {
        IsClosed = true;
        note(reset ? "resets the socket" : "closes the socket");
    }

    private void Write(ReadOnlySpan<byte> bytes)
    {
        _input.Write(bytes);
        loop.ReportReadable(ending: false);
    }
}
