using System.Buffers;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Gateway;

/// <summary>Writes typed messages as frames of a link.</summary>
internal static class FrameOutput
{
    // More than the fleet view needs for a worker without stored data.
    private const int BytesPerServer = 700;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _scratch;

    private static ReadOnlySpan<byte> PlainSuccessReply => "action=1000"u8;

    /// <summary>Writes a message in one text frame.</summary>
    public static void WriteMessage(this IBufferWriter<byte> output, Message message)
    {
        if (message is Reply { IsDone: true, Seq: null, Values.Count: 0 })
        {
            output.WriteDone(null);
            return;
        }

        var scratch = Scratch();
        MessageWriter.Write(scratch, message);
        FrameWriter.Write(output, Opcode.Text, scratch.WrittenSpan);
        Forget(scratch);
    }

    /// <summary>Writes the reply to action 9.</summary>
    public static void WriteView(this IBufferWriter<byte> output, ViewReply view, string? seq)
    {
        using var scratch = new OutputBuffer();
        _ = scratch.GetSpan(BytesPerServer * (view.Nodes.Count + 1));
        view.Write(scratch, seq);
        FrameWriter.Write(output, Opcode.Text, scratch.Pending);
    }

    /// <summary>Writes an <see cref="ExchangeRequest"/> or an <see cref="ExchangeAnswer"/> (PROTOCOL.md section 4.11).</summary>
    /// <returns>The size of the message. Nothing is written if it exceeds <paramref name="maxBytes"/>.</returns>
    public static int WriteExchange(this IBufferWriter<byte> output, Message message, int maxBytes)
    {
        var scratch = Scratch();
        var isBinary = message is ExchangeRequest request
            ? ExchangeCodec.Write(scratch, request)
            : ExchangeCodec.Write(scratch, (ExchangeAnswer)message);
        var count = scratch.WrittenCount;
        if (count <= maxBytes)
            FrameWriter.Write(output, isBinary ? Opcode.Binary : Opcode.Text, scratch.WrittenSpan);
        Forget(scratch);
        return count;
    }

    /// <summary>Writes a message to an existing CshBBrain server, within its limits (PROTOCOL.md section 5).</summary>
    public static void WriteCshBBrainMessage(this IBufferWriter<byte> output, Message message)
    {
        var scratch = Scratch();
        MessageWriter.Write(scratch, message);
        CshBBrainCompat.WritePadding(scratch, scratch.WrittenCount);
        FrameWriter.Write(output, Opcode.Text, scratch.WrittenSpan);
        Forget(scratch);
    }

    /// <summary>Writes <c>action=1000</c>, the reply to every valid report.</summary>
    public static void WriteDone(this IBufferWriter<byte> output, string? seq)
    {
        if (seq is null)
            FrameWriter.Write(output, Opcode.Text, PlainSuccessReply);
        else
            output.WriteMessage(Reply.Done() with { Seq = seq });
    }

    /// <summary>Writes a report; toward an existing CshBBrain manager within its limits (PROTOCOL.md section 5).</summary>
    public static void WriteReport(this IBufferWriter<byte> output, ServerReport report, bool toCshBBrain)
    {
        var scratch = Scratch();
        MessageWriter.WriteReport(scratch, report, seq: null, firstRowOnly: toCshBBrain);
        if (toCshBBrain)
            CshBBrainCompat.WritePadding(scratch, scratch.WrittenCount);
        FrameWriter.Write(output, Opcode.Text, scratch.WrittenSpan);
        Forget(scratch);
    }

    /// <summary>Writes an allocation in the form of existing CshBBrain servers.</summary>
    public static void WriteCshBBrainAllocation(this IBufferWriter<byte> output, string ip, int port)
    {
        var scratch = Scratch();
        CshBBrainCompat.WriteAllocation(scratch, ip, port);
        FrameWriter.Write(output, Opcode.Text, scratch.WrittenSpan);
        Forget(scratch);
    }

    private static ArrayBufferWriter<byte> Scratch() => _scratch ??= new ArrayBufferWriter<byte>(1024);

    private static void Forget(ArrayBufferWriter<byte> scratch)
    {
        // Do not retain a buffer that one large reply has grown.
        if (scratch.Capacity > 64 * 1024)
            _scratch = null;
        else
            scratch.ResetWrittenCount();
    }
}

/// <summary>Describes the end of a connection that neither side closed with a reason.</summary>
internal static class DisconnectDescription
{
    /// <returns>The description, which calls the peer <paramref name="peer"/>; null if there is none.</returns>
    public static string? Of(ConnectionEnd end, string peer) => end switch
    {
        ConnectionEnd.EndOfStream => $"{peer} closed the connection",
        ConnectionEnd.EndOfStreamInsideFrame => "the connection broke inside a message",
        ConnectionEnd.Evicted => $"{peer} read too slowly, and the pending output of all connections exceeded connection.totalOutputLimit",
        ConnectionEnd.SlowConsumer => $"{peer} reads nothing",
        _ => null,
    };
}
