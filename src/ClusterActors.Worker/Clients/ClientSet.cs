using System.Runtime.InteropServices;
using ClusterActors.Core.Telemetry;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Worker.Clients;

/// <summary>The open clients of one lane. Used on the thread of that lane's loop only.</summary>
internal sealed class ClientSet(LoopGroup loops)
{
    private const int PackSize = 64 * 1024;

    // Frames up to this size are packed together with the broadcasts before and after them.
    private const int PackUpTo = 4 * 1024;

    // Longer than a first call with JIT compilation takes, and shorter than a user would notice.
    private const long LongMilliseconds = 250;

    private readonly List<ClientActor> _clients = [];
    private SharedOutput? _pack;
    private long _begun;

    /// <summary>The counters of the current and past clients.</summary>
    public ClientCounters Counters { get; } = new();

    /// <summary>When the handler started on the messages of one read; 0 if durations are not recorded.</summary>
    public long HandlingSince { get; private set; }

    /// <summary>Notes that the handler starts on the messages of one read, and sets <see cref="HandlingSince"/>.</summary>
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

    /// <summary>Notes that the synchronous part of the handler has returned.</summary>
    /// <returns>How long it blocked the event loop, if that was too long.</returns>
    public TimeSpan? EndHandling()
    {
        var held = Environment.TickCount64 - _begun;
        return held > LongMilliseconds ? TimeSpan.FromMilliseconds(held) : null;
    }

    public void Add(ClientActor client)
    {
        client.SetIndex = _clients.Count;
        _clients.Add(client);
    }

    public void Remove(ClientActor client)
    {
        if (client.SetIndex < 0)
            return;
        var last = _clients[^1];
        _clients[client.SetIndex] = last;
        last.SetIndex = client.SetIndex;
        _clients.RemoveAt(_clients.Count - 1);
        client.SetIndex = -1;
        if (_clients.Count > 0)
            return;
        _pack?.Release();
        _pack = null;
    }

    /// <summary>Counts messages that are sent to every client.</summary>
    public void CountSent(int messages, long bytes) => Counters.Sent((long)messages * _clients.Count, bytes * _clients.Count);

    /// <summary>
    /// Visits a batch of clients below index <paramref name="from"/>. The visitor must not add or remove clients.
    /// </summary>
    /// <remarks>It goes downward, so changes between two calls cannot hide a client that stays connected.</remarks>
    /// <returns>The index for the next call; 0 at the end.</returns>
    public int Scan(int from, int maxCount, Action<ClientActor> to)
    {
        var next = Math.Min(from, _clients.Count);
        for (var end = Math.Max(0, next - maxCount); next > end;)
            to(_clients[--next]);
        return next;
    }

    /// <summary>Sends frames to all clients without an encoder. Calls <paramref name="done"/> after each has tried to send them.</summary>
    public void Send(SharedOutput frames, Action done) => Send(CollectionsMarshal.AsSpan(_clients), frames, done, skipsEncoded: true);

    /// <summary>Sends frames to some clients. Calls <paramref name="done"/> after each has tried to send them.</summary>
    public void Send(ReadOnlySpan<ClientActor> clients, SharedOutput frames, Action done, bool skipsEncoded = false)
    {
        Write(clients, frames, skipsEncoded);
        if (clients.IsEmpty)
            done();
        else
            clients[^1].AfterOutput(done);
    }

    /// <summary>Adds frames to the output of some clients. Those that cannot accept them yet share one buffer.</summary>
    public void Write(ReadOnlySpan<ClientActor> clients, SharedOutput frames, bool skipsEncoded = false)
    {
        var start = -1;
        foreach (var client in clients)
        {
            if (skipsEncoded && client.Client.Encoder is not null)
                continue;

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
    }

    // A slow reader has many small messages pending. Packed into one buffer, they have no overhead per message.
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
