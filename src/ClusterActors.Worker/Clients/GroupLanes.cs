using System.Collections.Concurrent;
using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Frames;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Actors.Gateway.Clients;

/// <summary>Adds, removes and sends to group members on their own lanes. Calls from one thread run in order.</summary>
internal sealed class GroupLanes(LoopGroup loops, Broadcaster broadcaster)
{
    /// <summary>A client has left a group, or could not be added.</summary>
    public sealed record MemberRemoved(LaneMembers Members) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    // Per worker, so that a list of members fits into one message.
    private const int MaxListed = 1000;

    private static readonly TimeSpan CloseGrace = TimeSpan.FromSeconds(1);

    /// <summary>Closes a client that has missed messages.</summary>
    public static FramedActor.CloseRequest GapCloseRequest { get; } = new(
        CloseCode.MessageGap, "Messages were lost between servers. Reconnect and catch up.", CloseGrace);

    /// <summary>Closes a client on the request of a backend.</summary>
    public static FramedActor.CloseRequest CreateCloseRequest(string reason) => new(CloseCode.PolicyViolation, reason, CloseGrace);

    /// <summary>Adds a client. If it has disconnected or is already a member, <see cref="MemberRemoved"/> undoes the addition.</summary>
    public void Add(LaneMembers members, ClientHandle client) => loops.RunOnLane(members.Lane, _ => members.Admit(client));

    /// <summary>
    /// Adds a client and replays messages to it before any later group message, even if it is already a member.
    /// </summary>
    /// <remarks><paramref name="report"/> is called on any thread with whether the client is still connected.</remarks>
    public void Add(LaneMembers members, ClientHandle client, string group, ImmutableArray<ExchangeMessage> messages, Action<bool> report)
    {
        var isRunning = loops.RunOnLane(members.Lane, _ =>
        {
            members.Admit(client);
            HistoryReplay.Start(client, group, messages);
            report(client.Present is not null);
        });
        if (!isRunning)
            report(false);
    }

    /// <summary>Removes a client. <see cref="MemberRemoved"/> confirms it.</summary>
    public void Remove(LaneMembers members, ClientHandle client) => loops.RunOnLane(members.Lane, _ => client.Present?.Memberships.Remove(members));

    /// <summary>Disconnects the members of a group.</summary>
    public void Close(ImmutableArray<LaneMembers> lanes, FramedActor.CloseRequest goodbye)
    {
        foreach (var members in lanes)
        {
            loops.RunOnLane(members.Lane, _ =>
            {
                // They leave first: the close waits for a running call, and a later message would hide a gap from the replay.
                foreach (var client in members.Clients.ToArray())
                {
                    client.Memberships.Remove(members);
                    Close(goodbye, client.Client);
                }
            });
        }
    }

    /// <summary>Disconnects one client.</summary>
    public void Close(ClientHandle client, FramedActor.CloseRequest goodbye) => loops.RunOnLane(client.Lane, _ => Close(goodbye, client));

    /// <summary>Sends a message to one client, then calls <paramref name="done"/> on any thread.</summary>
    public void Send(ClientHandle client, ExchangeMessage message, Action done)
    {
        var isRunning = loops.RunOnLane(client.Lane, _ =>
        {
            client.Deliver(message);
            client.Connection.AfterOutput(done);
        });
        if (!isRunning)
            done();
    }

    /// <summary>Sends a message to all members but the excluded ones, then calls <paramref name="done"/> on any thread.</summary>
    public void Send(ImmutableArray<LaneMembers> lanes, ExchangeMessage message, string? group, HashSet<ClientHandle>? except, Action done)
    {
        if (lanes.IsEmpty)
        {
            done();
            return;
        }

        if (except is not null || broadcaster.HasEncoders)
        {
            SendSelectively(lanes, new SelectiveFanOut(loops, message, group, except, lanes.Length, done));
            return;
        }

        using var frames = new OutputBuffer();
        FrameWriter.Write(frames, ClientHandle.ToOpcode(message.Kind), message.Payload.Span);
        broadcaster.Publish(frames, lanes, message.Payload.Length, done);
    }

    /// <summary>Passes the members to <paramref name="report"/>, on any thread.</summary>
    public void Count(ImmutableArray<LaneMembers> lanes, bool isCountOnly, Action<GroupRoster> report)
    {
        if (lanes.IsEmpty)
            report(GroupRoster.Empty);
        var tally = new MemberTally(lanes.Length, isCountOnly, report);
        foreach (var members in lanes)
        {
            if (!loops.RunOnLane(members.Lane, _ => tally.Add(members.Clients)))
                tally.Add([]);
        }
    }

    private static void Close(FramedActor.CloseRequest goodbye, ClientHandle client)
    {
        if (goodbye == GapCloseRequest)
            client.Tell(goodbye);
        else
            client.Expel(goodbye);
    }

    private void SendSelectively(ImmutableArray<LaneMembers> lanes, SelectiveFanOut fanOut)
    {
        foreach (var members in lanes)
        {
            if (!loops.RunOnLane(members.Lane, lane => fanOut.Send(broadcaster.Of(lane), members.Clients)))
                fanOut.LaneDone();
        }
    }

    private sealed class MemberTally(int lanes, bool isCountOnly, Action<GroupRoster> report)
    {
        private readonly ConcurrentQueue<(string Id, string User)> _connections = [];
        private ImmutableSortedSet<string> _users = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);
        private int _count;
        private int _left = lanes;

        public void Add(ReadOnlySpan<ClientActor> clients)
        {
            var before = Interlocked.Add(ref _count, clients.Length) - clients.Length;
            if (!isCountOnly)
                List(clients, Math.Clamp(MaxListed - before, 0, clients.Length));
            if (Interlocked.Decrement(ref _left) == 0)
                report(new GroupRoster(_count, [.. _users.Take(MaxListed)], [.. _connections]));
        }

        private void List(ReadOnlySpan<ClientActor> clients, int connections)
        {
            var users = ImmutableArray.CreateBuilder<string>();
            foreach (var client in clients)
            {
                if (client.Client.Admission.User is { } user && users.Count < MaxListed)
                    users.Add(user);
            }

            ImmutableInterlocked.Update(ref _users, static (all, some) => all.Union(some), users.DrainToImmutable());
            foreach (var client in clients[..connections])
                _connections.Enqueue((client.Client.ConnectionId, client.Client.Admission.User ?? ""));
        }
    }
}

/// <summary>The clients of one lane that are in one group. Changed and read on the thread of that lane's loop only.</summary>
/// <param name="lane">Number of the lane.</param>
/// <param name="group">The state of the group in <paramref name="owner"/>.</param>
/// <param name="owner">Is notified when a member leaves.</param>
/// <param name="limit">Counts the memberships; null if they are not counted.</param>
internal sealed class LaneMembers(int lane, object group, IActorRef owner, MembershipLimit? limit)
{
    private ClientActor[] _clients = new ClientActor[1];
    private int _count;

    public int Lane => lane;

    /// <summary>The state of the group in the groups actor. May be read on any thread.</summary>
    public object Group => group;

    public ReadOnlySpan<ClientActor> Clients => _clients.AsSpan(0, _count);

    /// <summary>Where memberships are counted; <see langword="null"/> if these are not.</summary>
    public MembershipLimit? Limit => limit;

    /// <summary>Makes a client a member, unless it is one or has disconnected.</summary>
    public void Admit(ClientHandle client)
    {
        if (client.Present is null)
            limit?.FreeAll(client);
        if (client.Present?.Memberships.Add(this) != true)
            Leave();
    }

    /// <summary>Adds a client and returns its index.</summary>
    public int Add(ClientActor client)
    {
        if (_count == _clients.Length)
            Array.Resize(ref _clients, _count * 2);
        _clients[_count] = client;
        return _count++;
    }

    /// <summary>Removes the client at an index. Returns the client that moved to that index, if any.</summary>
    public ClientActor? Free(int slot)
    {
        var last = _clients[--_count];
        _clients[slot] = last;
        _clients[_count] = null!;
        if (_count < _clients.Length / 4)
            Array.Resize(ref _clients, _clients.Length / 2);
        return slot == _count ? null : last;
    }

    /// <summary>Reports that a client has left, or could not be added.</summary>
    public void Leave() => owner.Tell(new GroupLanes.MemberRemoved(this), ActorRefs.NoSender);
}

/// <summary>A client's groups and its index in each. On the client's event loop only.</summary>
internal sealed class ClientMemberships(ClientActor client)
{
    private readonly List<(LaneMembers Members, int Place)> _all = [];
    private MembershipLimit? _limit;

    /// <summary>Makes the client a member. Returns false if it already is one.</summary>
    public bool Add(LaneMembers members)
    {
        if (Find(members) >= 0)
            return false;
        _all.Add((members, members.Add(client)));
        _limit ??= members.Limit;
        return true;
    }

    /// <summary>Ends a membership, if there is one.</summary>
    public void Remove(LaneMembers members)
    {
        if (Find(members) is var index && index >= 0)
            RemoveAt(index);
    }

    /// <summary>Ends all memberships after the client has disconnected.</summary>
    public void RemoveAll()
    {
        _limit?.FreeAll(client.Client);
        for (var index = _all.Count - 1; index >= 0; index--)
            RemoveAt(index);
    }

    private int Find(LaneMembers members)
    {
        var index = _all.Count - 1;
        while (index >= 0 && _all[index].Members != members)
            index--;
        return index;
    }

    private void RemoveAt(int index)
    {
        var (members, slot) = _all[index];
        _all[index] = _all[^1];
        _all.RemoveAt(_all.Count - 1);
        members.Free(slot)?.Memberships.Move(members, slot);
        members.Leave();
    }

    private void Move(LaneMembers members, int slot) => _all[Find(members)] = (members, slot);
}
