using System.Buffers;
using ClusterActors.Protocol.Frames;
using ClusterActors.Worker.Clients;

namespace ClusterActors.Worker.Tests.Clients;

public sealed class PushSpecs
{
    private readonly PushWriter _writer = new();

    [Fact]
    public void Frames_of_any_length_are_merged_into_pushes_in_order_and_counted()
    {
        var random = new Random(1);
        var (expected, pushes, content) = (new ArrayBufferWriter<byte>(), new List<Push>(), 0);
        for (var i = 0; i < 2000; i++)
        {
            var payload = new byte[random.Next(i % 50 == 0 ? 3000 : 200)];
            random.NextBytes(payload);
            FrameWriter.Write(expected, Opcode.Binary, payload);
            content += payload.Length;
            var frame = _writer.Frame(Opcode.Binary, payload);
            if (pushes.Count == 0 || !pushes[^1].TryExtend(frame, payload.Length))
                pushes.Add(new Push(frame, messages: 1, payload.Length));
        }

        var taken = pushes.Select(push => (Frames: push.Take(out var messages, out var bytes).ToArray(), messages, bytes)).ToArray();

        Assert.Equal(expected.WrittenSpan.ToArray(), taken.SelectMany(part => part.Frames));
        Assert.Equal((2000, content), (taken.Sum(part => part.messages), taken.Sum(part => part.bytes)));
        Assert.InRange(pushes.Count, 2, 200);
    }

    [Fact]
    public void A_push_cannot_be_extended_after_the_loop_has_dequeued_it()
    {
        var push = new Push(_writer.Frame(Opcode.Text, "a"u8), messages: 1, content: 1);
        push.Take(out _, out _);

        Assert.False(push.TryExtend(_writer.Frame(Opcode.Text, "b"u8), 1));
    }

    [Fact]
    public void A_push_cannot_be_extended_after_a_frame_for_another_client()
    {
        var push = new Push(_writer.Frame(Opcode.Text, "a"u8), messages: 1, content: 1);
        _writer.Frame(Opcode.Text, "for another"u8);

        Assert.False(push.TryExtend(_writer.Frame(Opcode.Text, "b"u8), 1));
    }
}
