using Akka.Actor;
using ClusterActors.Actors.Worker;

namespace ClusterActors.Worker.Clients;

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

    /// <summary><see cref="Clients"/> as the handler sees them.</summary>
    public IEnumerable<IClient> Handles => _clients.Take(_count).Select(client => client.Client);

    /// <summary>The members if this is the lane of the <see cref="HostedClients"/>; otherwise null.</summary>
    public HashSet<HostedClient>? Hosted { get; } = lane == HostedClients.Lane ? [] : null;

    /// <summary>Where memberships are counted; <see langword="null"/> if these are not.</summary>
    public MembershipLimit? Limit => limit;

    /// <summary>Makes a client a member, unless it is one or has disconnected.</summary>
    public void Admit(ClientHandle client)
    {
        if (client.Present is null)
            limit?.FreeAll(client);
        if (client.Present?.Memberships.Add(this) == true)
            Enter(client);
        else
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

    /// <summary>Reports that a client has become a member.</summary>
    public void Enter(IClient member) => owner.Tell(new GroupLanes.MemberAdded(this, member), ActorRefs.NoSender);

    /// <summary>Reports that a member has left or, without one, that a client could not be added.</summary>
    public void Leave(IClient? member = null) => owner.Tell(new GroupLanes.MemberRemoved(this, member), ActorRefs.NoSender);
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
        members.Leave(client.Client);
    }

    private void Move(LaneMembers members, int slot) => _all[Find(members)] = (members, slot);
}
