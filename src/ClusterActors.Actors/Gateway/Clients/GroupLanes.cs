using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Frames;
using ClusterActors.Transport.Connections;
using ClusterActors.Transport.Loops;

namespace ClusterActors.Actors.Gateway.Clients;

/// <summary>
/// The members of groups, kept where their connections are: has the lanes add them, remove them, and send to them. What one thread asks for is done in that order.
/// </summary>
internal sealed class GroupLanes(LoopGroup loops, Broadcaster hubs)
{
    /// <summary>A client is not in a group any more, or was not added to it.</summary>
    /// <param name="Members">Where it was, or was to be.</param>
    public sealed record Left(LaneMembers Members) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    // Of each worker; a page of them fits into a message.
    private const int MostUsers = 1000;

    private static readonly FramedActor.SayGoodbye GapGoodbye = new(
        CloseCode.MessageGap, "Messages were lost between servers. Reconnect and catch up.", TimeSpan.FromSeconds(1));

    /// <summary>Adds a client. Where it is gone or a member already, <see cref="Left"/> takes it back.</summary>
    public void Add(LaneMembers members, ClientHandle client) => loops.RunOnLane(members.Lane, _ => members.Admit(client));

    /// <summary>Adds a client, and sends it messages in front of all that come to the group from then on.</summary>
    /// <param name="members">Where to.</param>
    /// <param name="client">The client. A member gets the messages too.</param>
    /// <param name="messages">They.</param>
    /// <param name="told">Gets, on any thread, whether the client is there.</param>
    public void Add(LaneMembers members, ClientHandle client, ImmutableArray<ExchangeMessage> messages, Action<bool> told)
    {
        var isRunning = loops.RunOnLane(members.Lane, _ =>
        {
            members.Admit(client);
            HistoryReplay.Start(client, messages);
            told(client.Present is not null);
        });
        if (!isRunning)
            told(false);
    }

    /// <summary>Removes a client, which is told by <see cref="Left"/>.</summary>
    public void Remove(LaneMembers members, ClientHandle client) => loops.RunOnLane(members.Lane, _ => client.Present?.Memberships.Remove(members));

    /// <summary>Disconnects the members of a group that have missed messages.</summary>
    /// <param name="lanes">Where they are.</param>
    public void CloseAfterGap(ImmutableArray<LaneMembers> lanes)
    {
        foreach (var members in lanes)
        {
            loops.RunOnLane(members.Lane, _ =>
            {
                // They leave first: the close waits for a running call, and a later message would hide the gap from the replay.
                foreach (var client in members.Clients.ToArray())
                {
                    client.Memberships.Remove(members);
                    client.Client.Tell(GapGoodbye);
                }
            });
        }
    }

    /// <summary>Sends a message to all members of a group.</summary>
    /// <param name="lanes">Where they are.</param>
    /// <param name="message">The message.</param>
    /// <param name="done">Called, on any thread, once it is on its way to all.</param>
    public void Send(ImmutableArray<LaneMembers> lanes, ExchangeMessage message, Action done)
    {
        if (lanes.IsEmpty)
        {
            done();
            return;
        }

        using var frames = new OutputBuffer();
        FrameWriter.Write(frames, ClientHandle.ToOpcode(message.Kind), message.Payload.Span);
        hubs.Publish(frames, lanes, message.Payload.Length, done);
    }

    /// <summary>Counts the members of a group.</summary>
    /// <param name="lanes">Where they are.</param>
    /// <param name="told">Gets how many there are, and who those of them are who are known; on any thread.</param>
    public void Count(ImmutableArray<LaneMembers> lanes, Action<int, IEnumerable<string>> told)
    {
        var roll = new RollOfMembers(lanes.Length, told);
        foreach (var members in lanes)
        {
            if (!loops.RunOnLane(members.Lane, _ => roll.Add(members.Clients)))
                roll.Add([]);
        }
    }

    private sealed class RollOfMembers(int lanes, Action<int, IEnumerable<string>> told)
    {
        private ImmutableSortedSet<string> _users = ImmutableSortedSet.Create<string>(StringComparer.Ordinal);
        private int _count;
        private int _left = lanes;

        public void Add(ReadOnlySpan<ClientActor> clients)
        {
            var users = ImmutableArray.CreateBuilder<string>();
            foreach (var client in clients)
            {
                if (client.Client.Admission.User is { } user && users.Count < MostUsers)
                    users.Add(user);
            }

            var some = users.DrainToImmutable();
            ImmutableInterlocked.Update(ref _users, static (all, some) => all.Union(some), some);
            Interlocked.Add(ref _count, clients.Length);
            if (Interlocked.Decrement(ref _left) == 0)
                told(_count, _users.Take(MostUsers));
        }
    }
}

/// <summary>The clients of one lane that are in one group. Changed and read on the thread of that lane's loop only.</summary>
/// <param name="lane">Number of the lane.</param>
/// <param name="group">The group, as its owner knows it.</param>
/// <param name="owner">Hears when one of them leaves.</param>
/// <param name="places">Where memberships are counted; <see langword="null"/>: these are not.</param>
internal sealed class LaneMembers(int lane, object group, IActorRef owner, MembershipLimit? places)
{
    private ClientActor[] _clients = new ClientActor[1];
    private int _count;

    /// <summary>Number of the lane.</summary>
    public int Lane => lane;

    /// <summary>The group, as its owner knows it. May be read on any thread.</summary>
    public object Group => group;

    /// <summary>They.</summary>
    public ReadOnlySpan<ClientActor> Clients => _clients.AsSpan(0, _count);

    /// <summary>Where memberships are counted; <see langword="null"/> if these are not.</summary>
    public MembershipLimit? Places => places;

    /// <summary>Makes a client a member, unless it is one or has disconnected.</summary>
    public void Admit(ClientHandle client)
    {
        if (client.Present is null)
            places?.FreeAll(client);
        if (client.Present?.Memberships.Add(this) != true)
            Leave();
    }

    /// <summary>Takes a client.</summary>
    /// <returns>Its place.</returns>
    public int Add(ClientActor client)
    {
        if (_count == _clients.Length)
            Array.Resize(ref _clients, _count * 2);
        _clients[_count] = client;
        return _count++;
    }

    /// <summary>Frees a place.</summary>
    /// <returns>The client that has it now; <see langword="null"/>: none.</returns>
    public ClientActor? Free(int place)
    {
        var last = _clients[--_count];
        _clients[place] = last;
        _clients[_count] = null!;
        if (_count < _clients.Length / 4)
            Array.Resize(ref _clients, _clients.Length / 2);
        return place == _count ? null : last;
    }

    /// <summary>A client is not a member any more, or was not made one.</summary>
    public void Leave() => owner.Tell(new GroupLanes.Left(this), ActorRefs.NoSender);
}

/// <summary>The groups that a client is in, and its place in each. Used on the thread of its loop only.</summary>
internal sealed class ClientMemberships(ClientActor client)
{
    private readonly List<(LaneMembers Members, int Place)> _all = [];
    private MembershipLimit? _places;

    /// <summary>Makes the client a member.</summary>
    /// <returns>False when it is one.</returns>
    public bool Add(LaneMembers members)
    {
        if (Find(members) >= 0)
            return false;
        _all.Add((members, members.Add(client)));
        _places ??= members.Places;
        return true;
    }

    /// <summary>Ends a membership, if there is one.</summary>
    public void Remove(LaneMembers members)
    {
        if (Find(members) is var index && index >= 0)
            RemoveAt(index);
    }

    /// <summary>The client is gone.</summary>
    public void RemoveAll()
    {
        _places?.FreeAll(client.Client);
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
        var (members, place) = _all[index];
        _all[index] = _all[^1];
        _all.RemoveAt(_all.Count - 1);
        members.Free(place)?.Memberships.Move(members, place);
        members.Leave();
    }

    private void Move(LaneMembers members, int place) => _all[Find(members)] = (members, place);
}
