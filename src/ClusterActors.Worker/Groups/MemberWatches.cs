using System.Text;
using System.Threading.Channels;
using Akka.Actor;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Worker.Groups;

/// <summary>Reports who joins and leaves the groups that this worker watches (PROTOCOL.md section 4.13). Used by one actor.</summary>
/// <remarks>
/// Each worker announces the changes of its own members to the workers that watch. A regular <see cref="Census"/> finds what is
/// never announced, such as the members of a dead worker. All watchers of a group on this worker share both.
/// </remarks>
internal sealed class MemberWatches(Interest interest, GroupFleet fleet, InterestPublisher publisher, Func<TimeSpan> now, IActorRef self)
{
    private sealed class Watch(string group)
    {
        public string Group => group;

        public HashSet<ChannelWriter<MemberChange>> Watchers { get; } = [];

        /// <summary>The members; <see langword="null"/> until the first census has ended.</summary>
        public WatchedMembers? State { get; set; }

        /// <summary>The announcements that wait for the first census.</summary>
        public Queue<(GroupMember Member, bool HasJoined)> Early { get; } = [];

        /// <summary>When the next census is due; <see langword="null"/> while one is running.</summary>
        public TimeSpan? CensusAt { get; set; }
    }

    /// <summary>The number of changes that a watcher may leave unread.</summary>
    public const int MaxUnread = 10_000;

    private const int MaxGroups = 10_000;

    private static readonly TimeSpan CensusInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CensusTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan DoubtInterval = TimeSpan.FromSeconds(1);

    // By the name under which their changes are announced.
    private readonly Dictionary<string, Watch> _watches = new(StringComparer.Ordinal);

    public void Add(string group, ChannelWriter<MemberChange> watcher)
    {
        var name = GroupName.OfChanges(group);
        if (_watches.TryGetValue(name, out var watch))
        {
            watch.Watchers.Add(watcher);
            if (watch.State is { } state)
                watcher.TryWrite(state.Everyone);
        }
        else if (_watches.Count >= MaxGroups)
        {
            watcher.TryComplete(new InvalidOperationException(
                $"This worker already watches {MaxGroups} groups, which is the limit. Cancel the watches that you no longer need."));
        }
        else
        {
            _watches[name] = watch = new Watch(group) { Watchers = { watcher } };
            interest.Add(name);
            publisher.TurnOn();
            publisher.WhenPublished(new LocalGroup(name, interest.Version, now()), () => StartCensus(watch));
        }
    }

    public void Remove(string group, ChannelWriter<MemberChange> watcher)
    {
        var name = GroupName.OfChanges(group);
        if (!_watches.TryGetValue(name, out var watch) || !watch.Watchers.Remove(watcher) || watch.Watchers.Count > 0)
            return;
        _watches.Remove(name);
        interest.Remove(name);
        publisher.Publish();
    }

    /// <summary>Reports a change of a member on this worker to the watchers on all workers.</summary>
    public void Announce(string group, IClient client, bool hasJoined)
    {
        var name = GroupName.OfChanges(group);
        if (_watches.TryGetValue(name, out var watch))
            Apply(watch, new GroupMember(client.ConnectionId, client.Admission.User), hasJoined);
        var hash = GroupCodec.Hash(name);
        foreach (var peer in fleet.Peers)
        {
            if (peer.HasAskedFor(hash))
                fleet.SendTo(
                    peer.Node,
                    new GroupMessage(name, true, Encoding.UTF8.GetBytes($"{(hasJoined ? '+' : '-')}\n{client.ConnectionId}\n{client.Admission.User}")),
                    null,
                    now());
        }
    }

    /// <summary>Applies a message of another worker, if it is the announcement of a watched group.</summary>
    public void Receive(GroupMessage message)
    {
        if (_watches.Count > 0 && _watches.TryGetValue(message.Group, out var watch)
            && Encoding.UTF8.GetString(message.Payload.Span).Split('\n', 3) is [var sign, var id, var user])
            Apply(watch, new GroupMember(id, user.Length == 0 ? null : user), hasJoined: sign == "+");
    }

    /// <summary>Starts the censuses that are due.</summary>
    /// <param name="hasLostLink">Whether a worker may just have died. Groups without doubts then do not wait for their turn.</param>
    public void Check(bool hasLostLink)
    {
        var time = now();
        foreach (var watch in _watches.Values)
        {
            if (watch.CensusAt is { } due && (due <= time || (hasLostLink && watch.State is { Doubted.IsEmpty: true })))
                StartCensus(watch);
        }
    }

    public void Stop()
    {
        foreach (var watcher in _watches.Values.SelectMany(watch => watch.Watchers))
            watcher.TryComplete();
    }

    private static void Apply(Watch watch, GroupMember member, bool hasJoined)
    {
        if (watch.State is { } state)
            Report(watch, state.Apply(member, hasJoined));
        else
            watch.Early.Enqueue((member, hasJoined));
    }

    private static void Report(Watch watch, (WatchedMembers State, MemberChange? Change) result)
    {
        watch.State = result.State;
        if (result.Change is not { } change)
            return;
        foreach (var watcher in watch.Watchers)
        {
            if (!watcher.TryWrite(change))
                watcher.TryComplete(
                    new InvalidOperationException($"The watcher of a group has not read {MaxUnread} changes. Watch the group again, and read faster."));
        }
    }

    private void StartCensus(Watch watch)
    {
        watch.CensusAt = null;
        self.Tell(new GroupCommands.Count(watch.Group, CensusTimeout, members => self.Tell(new GroupCommands.RunInOrder(() => EndCensus(watch, members)))));
    }

    private void EndCensus(Watch watch, GroupMembers members)
    {
        if (members.Connections.Count < members.Count)
        {
            foreach (var watcher in watch.Watchers.ToList())
            {
                watcher.TryComplete(
                    new InvalidOperationException($"The group has {members.Count} members, and a watch supports 1,000 per worker. Count them instead."));
                Remove(watch.Group, watcher);
            }

            return;
        }

        var state = watch.State ?? WatchedMembers.Of(members.Connections);
        Report(watch, watch.State is null ? (state, state.Everyone) : state.Compare(members.Connections));
        while (watch.Early.TryDequeue(out var early))
            Apply(watch, early.Member, early.HasJoined);
        watch.CensusAt = now() + (watch.State!.Doubted.IsEmpty ? CensusInterval : DoubtInterval);
    }
}
