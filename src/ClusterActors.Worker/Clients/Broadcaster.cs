using System.Collections.Concurrent;
using System.Collections.Immutable;
using ClusterActors.Core.Telemetry;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Frames;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Worker.Clients;

/// <summary>The open clients of all lanes. Broadcasts a message with one visit per lane.</summary>
internal sealed class Broadcaster(LoopGroup loops)
{
    private sealed class LaneFanOut(SharedOutput frames, int lanes, Action done)
    {
        private int _left = lanes;

        public SharedOutput Frames => frames;

        public void LaneDone(int count)
        {
            if (Interlocked.Add(ref _left, -count) != 0)
                return;
            frames.Release();
            done();
        }
    }

    private readonly ConcurrentDictionary<int, ClientSet> _sets = new();
    private volatile bool _hasEncoders;

    /// <summary>Whether any client has had an encoder.</summary>
    public bool HasEncoders => _hasEncoders;

    /// <summary>Records that a client is about to get an encoder.</summary>
    public void NoteEncoder() => _hasEncoders = true;

    /// <summary>The clients of one lane.</summary>
    public ClientSet Of(int lane) => _sets.GetOrAdd(lane, _ => new ClientSet(loops));

    /// <summary>Sums a counter over all lanes. Thread-safe.</summary>
    public long Total(ClientCount what)
    {
        var total = 0L;
        foreach (var (_, clients) in _sets)
            total += clients.Counters[what];
        return total;
    }

    /// <summary>Writes frames to every open client.</summary>
    /// <param name="frames">The frames. The buffer is emptied.</param>
    /// <param name="done">Called on an event loop after every connection has tried to send the frames.</param>
    public void Publish(OutputBuffer frames, Action done)
    {
        if (frames.Length == 0)
        {
            done();
            return;
        }

        var (messages, bytes) = Count(frames.Pending);
        var copy = loops.Share(frames.Length);
        copy.Write(frames.Pending);
        frames.Dispose();

        // Count down from int.MaxValue, because the number of lanes is known only afterwards.
        var visit = new LaneFanOut(copy, int.MaxValue, done);
        var asked = loops.RunOnEachLane(lane =>
        {
            var clients = Of(lane);
            clients.CountSent(messages, bytes);
            clients.Send(visit.Frames, () => visit.LaneDone(1));
        });
        visit.LaneDone(int.MaxValue - asked);
    }

    /// <summary>Writes one message to the members of a group.</summary>
    /// <param name="frames">Its frame. The buffer is emptied.</param>
    /// <param name="lanes">The members by lane. Must not be empty.</param>
    /// <param name="bytes">The size of the payload.</param>
    /// <param name="done">Called after every connection has tried to send the frame.</param>
    public void Publish(OutputBuffer frames, ImmutableArray<LaneMembers> lanes, int bytes, Action done)
    {
        var copy = loops.Share(frames.Length);
        copy.Write(frames.Pending);
        frames.Dispose();
        var visit = new LaneFanOut(copy, lanes.Length, done);
        foreach (var members in lanes)
        {
            var isThere = loops.RunOnLane(members.Lane, lane =>
            {
                var clients = Of(lane);
                clients.Counters.Sent(members.Clients.Length, (long)bytes * members.Clients.Length);
                clients.Send(members.Clients, visit.Frames, () => visit.LaneDone(1));
            });
            if (!isThere)
                visit.LaneDone(1);
        }
    }

    /// <summary>Closes the clients that were connected when a lost broadcast of this age was sent. Broadcasts skip those with an encoder.</summary>
    public void CloseAfterGap(TimeSpan age) => loops.RunOnEachLane(lane =>
    {
        List<ClientActor> affected = [];
        Of(lane).Scan(int.MaxValue, int.MaxValue, client =>
        {
            if (client.Client.Encoder is null && client.Age >= age)
                affected.Add(client);
        });
        foreach (var client in affected)
            client.Client.Dismiss(GroupLanes.GapCloseRequest);
    });

    private static (int Messages, long Bytes) Count(ReadOnlySpan<byte> frames)
    {
        var (messages, bytes) = (0, 0L);
        while (FrameHeaderReader.TryRead(frames, out var header, out _, out _) == ReadStatus.Done)
        {
            messages++;
            bytes += header.PayloadLength;
            frames = frames[(header.Length + (int)header.PayloadLength)..];
        }

        return (messages, bytes);
    }
}
