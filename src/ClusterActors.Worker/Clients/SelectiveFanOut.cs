using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Frames;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Worker.Clients;

/// <summary>
/// Sends one group message when some members are excluded or have an <see cref="IMessageEncoder"/>. The lanes call it
/// concurrently, and share one frame per encoder.
/// </summary>
/// <param name="loops">The event loops.</param>
/// <param name="message">The message.</param>
/// <param name="group">The name of the group for the encoders.</param>
/// <param name="except">The members that do not get it, if any.</param>
/// <param name="lanes">The number of lanes with members.</param>
/// <param name="done">Called after every connection has tried to send the message.</param>
internal sealed class SelectiveFanOut(LoopGroup loops, ExchangeMessage message, string? group, HashSet<IWorkerClient>? except, int lanes, Action done)
{
    private sealed class Frame(IMessageEncoder? encoder, SharedOutput? output, int bytes)
    {
        public IMessageEncoder? Encoder => encoder;

        public SharedOutput? Output => output;

        public int Bytes => bytes;

        public Frame? Next { get; set; }
    }

    // Keeps the search short if every client has an encoder of its own.
    private const int MaxSearched = 16;

    private Frame? _frames;
    private int _left = lanes;

    /// <summary>Sends to the members of one lane, on its event loop.</summary>
    public void Send(ClientSet lane, ReadOnlySpan<ClientActor> members)
    {
        for (var start = 0; start < members.Length; start++)
        {
            var first = members[start].Client;
            if (IsExcluded(first))
                continue;
            var (encoder, end) = (first.Encoder, start + 1);
            while (end < members.Length && members[end].Client.Encoder == encoder && !IsExcluded(members[end].Client))
                end++;
            if (FrameFor(first, encoder) is { Output: { } output } frame)
            {
                lane.Counters.Sent(end - start, (long)frame.Bytes * (end - start));
                lane.Write(members[start..end], output);
            }

            start = end - 1;
        }

        if (members.IsEmpty)
            LaneDone();
        else
            members[^1].AfterOutput(LaneDone);
    }

    /// <summary>Records that a lane has finished, or no longer exists.</summary>
    public void LaneDone()
    {
        if (Interlocked.Decrement(ref _left) != 0)
            return;
        for (var frame = _frames; frame is not null; frame = frame.Next)
            frame.Output?.Release();
        done();
    }

    private bool IsExcluded(ClientHandle client) => except?.Contains(client) == true;

    private Frame FrameFor(ClientHandle client, IMessageEncoder? encoder)
    {
        var frame = Volatile.Read(ref _frames);
        for (var searched = 0; frame is not null && searched < MaxSearched; frame = frame.Next, searched++)
        {
            if (frame.Encoder == encoder)
                return frame;
        }

        // Two lanes may both get here. Each then uses its own frame.
        var encoded = client.Encode(encoder, message, group, isDirect: false);
        frame = new Frame(encoder, encoded is null ? null : Share(encoded), encoded?.Payload.Length ?? 0);
        do
        {
            frame.Next = Volatile.Read(ref _frames);
        }
        while (Interlocked.CompareExchange(ref _frames, frame, frame.Next) != frame.Next);
        return frame;
    }

    private SharedOutput Share(ExchangeMessage encoded)
    {
        using var buffer = new OutputBuffer();
        FrameWriter.Write(buffer, ClientHandle.ToOpcode(encoded.Kind), encoded.Payload.Span);
        var shared = loops.Share(buffer.Length);
        shared.Write(buffer.Pending);
        return shared;
    }
}
