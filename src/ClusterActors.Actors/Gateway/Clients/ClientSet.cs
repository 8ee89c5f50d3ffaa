using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ClusterActors.Actors.Telemetry;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Frames;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Actors.Gateway.Clients;

/// <summary>The open clients of one lane. Used on the thread of that lane's loop only.</summary>
internal sealed class ClientSet(LoopGroup loops)
{
    private const int PackSize = 64 * 1024;

    // Up to so much goes into one piece with what is sent to all before and after it.
    private const int PackUpTo = 4 * 1024;

    // Longer than code takes that is compiled first, and shorter than a person waits without noticing.
    private const long LongMilliseconds = 250;

    private readonly List<ClientActor> _clients = [];
    private SharedOutput? _pack;
    private long _begun;

    /// <summary>What they have done, and those before them.</summary>
    public ClientCounters Counters { get; } = new();

    /// <summary>Since when business code handles the messages of one read; 0 while nobody wants to know.</summary>
    public long HandlingSince { get; private set; }

    /// <summary>Business code begins with the messages of one read.</summary>
    /// <param name="since">When; 0 while nobody wants to know.</param>
    public void BeginHandling(long since)
    {
        HandlingSince = since;
        _begun = Environment.TickCount64;
    }

    /// <summary>Returns <see cref="HandlingSince"/> to a call that awaits and records the duration itself.</summary>
    public long TakeHandlingSince()
    {
        var since = HandlingSince;
        HandlingSince = 0;
        return since;
    }

    /// <summary>It has done what it does at once.</summary>
    /// <returns>How long it has held the loop, where that was long.</returns>
    public TimeSpan? EndHandling()
    {
        var held = Environment.TickCount64 - _begun;
        return held > LongMilliseconds ? TimeSpan.FromMilliseconds(held) : null;
    }

    public void Add(ClientActor client)
    {
        client.HubSlot = _clients.Count;
        _clients.Add(client);
    }

    public void Remove(ClientActor client)
    {
        if (client.HubSlot < 0)
            return;
        var last = _clients[^1];
        _clients[client.HubSlot] = last;
        last.HubSlot = client.HubSlot;
        _clients.RemoveAt(_clients.Count - 1);
        client.HubSlot = -1;
        if (_clients.Count > 0)
            return;
        _pack?.Release();
        _pack = null;
    }

    /// <summary>Each of them is sent so many messages.</summary>
    public void CountSent(int messages, long bytes) => Counters.Sent((long)messages * _clients.Count, bytes * _clients.Count);

    /// <summary>Shows some of them, from the last place down: so nobody is missed who stays, while others come and go between two calls.</summary>
    /// <param name="from">The place below which to begin.</param>
    /// <param name="most">How many to show.</param>
    /// <param name="to">Sees each; nobody comes or goes during the call.</param>
    /// <returns>Where to go on; 0 when there are no more.</returns>
    public int Show(int from, int most, Action<ClientActor> to)
    {
        var next = Math.Min(from, _clients.Count);
        for (var end = Math.Max(0, next - most); next > end;)
            to(_clients[--next]);
        return next;
    }

    /// <summary>Sends frames to all of them.</summary>
    /// <param name="frames">What to send.</param>
    /// <param name="done">Called once each has had its turn.</param>
    public void Send(SharedOutput frames, Action done) => Send(CollectionsMarshal.AsSpan(_clients), frames, done);

    /// <summary>Sends frames to some of them. Whoever cannot take them now waits for the same bytes as all the others.</summary>
    /// <param name="clients">To whom.</param>
    /// <param name="frames">What to send.</param>
    /// <param name="done">Called once each has had its turn.</param>
    public void Send(ReadOnlySpan<ClientActor> clients, SharedOutput frames, Action done)
    {
        if (clients.IsEmpty)
        {
            done();
            return;
        }

        var start = -1;
        foreach (var client in clients)
        {
            // What was pushed to the client earlier goes first.
            client.Client.WritePushes();
            if (frames.Length > PackUpTo || !client.IsStuck)
            {
                client.Deliver(frames, 0, frames.Length);
                continue;
            }

            if (start < 0)
                start = Pack(frames);
            client.Deliver(_pack!, start, _pack!.Length);
        }

        clients[^1].AfterOutput(done);
    }

    // Who reads slowly waits for many small messages: as one piece they take no more room than their bytes.
    private int Pack(SharedOutput frames)
    {
        if (_pack?.HasRoom(frames.Length) != true)
        {
            _pack?.Release();
            _pack = loops.Share(PackSize);
        }

        var start = _pack.Length;
        _pack.Write(frames.Slice(0, frames.Length));
        return start;
    }
}

/// <summary>The open clients of all lanes: carries one message to all of them, one visit per lane.</summary>
internal sealed class Broadcaster(LoopGroup loops)
{
    private sealed class Visit(SharedOutput frames, int lanes, Action done)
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

    private readonly ConcurrentDictionary<int, ClientSet> _hubs = new();

    /// <summary>The clients of one lane.</summary>
    public ClientSet Of(int lane) => _hubs.GetOrAdd(lane, _ => new ClientSet(loops));

    /// <summary>Adds up what the clients of all lanes have done. May be called on any thread.</summary>
    public long Total(ClientCount what)
    {
        var total = 0L;
        foreach (var (_, clients) in _hubs)
            total += clients.Counters[what];
        return total;
    }

    /// <summary>Writes frames to every open client.</summary>
    /// <param name="frames">What to write; emptied.</param>
    /// <param name="done">Called, on some loop's thread, once every client's connection has it and has had its turn to send it.</param>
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

        // Counted from above: how many lanes there are is known only after they were asked.
        var visit = new Visit(copy, int.MaxValue, done);
        var asked = loops.RunOnEachLane(lane =>
        {
            var clients = Of(lane);
            clients.CountSent(messages, bytes);
            clients.Send(visit.Frames, () => visit.LaneDone(1));
        });
        visit.LaneDone(int.MaxValue - asked);
    }

    /// <summary>Writes one message to the members of a group.</summary>
    /// <param name="frames">Its frame; emptied.</param>
    /// <param name="lanes">Where they are, at least one.</param>
    /// <param name="bytes">Bytes of the message itself.</param>
    /// <param name="done">As above.</param>
    public void Publish(OutputBuffer frames, ImmutableArray<LaneMembers> lanes, int bytes, Action done)
    {
        var copy = loops.Share(frames.Length);
        copy.Write(frames.Pending);
        frames.Dispose();
        var visit = new Visit(copy, lanes.Length, done);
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
