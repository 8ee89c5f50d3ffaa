using System.Collections.Immutable;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Connections;
using ClusterActors.Worker.Clients;
using ClusterActors.Worker.Groups;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Has one list of the present users for each room whose presence a page of this instance watches, through any hub. Thread-safe.</summary>
/// <remarks>Each room has a group of the fleet for that, which is watched as in <see cref="IHubPresence{THub}.WatchAsync"/>.</remarks>
internal sealed class PresenceLists
{
    /// <summary>One stream's place in a list. Its user is present until it is disposed of, or the list has ended.</summary>
    public sealed class Stay(PresenceLists lists, RoomList list, IHubSession session, string? user) : IDisposable
    {
        /// <summary>Returns the users, if they are known yet, and a task that completes at their next change; null once the node has stopped.</summary>
        /// <remarks>The task fails if the group cannot be watched.</remarks>
        public (PresentUsers? Users, Task Changed)? Look()
        {
            lock (lists._lock)
                return list.Changed.Task.IsCompletedSuccessfully ? null : (list.Current, list.Changed.Task);
        }

        public void Dispose() => lists.Leave(list, session, user);
    }

    /// <summary>The state of one room. The lock guards it.</summary>
    public sealed class RoomList(string group)
    {
        // A user counts once for each connection in the group, and for each local stream. So a page lists its own user from the first item on.
        private readonly Dictionary<string, int> _counts = new(StringComparer.Ordinal);
        private ImmutableHashSet<string> _users = [];

        public string Group => group;

        /// <summary>The number of streams of each member. A page can have several, as when one replaces another.</summary>
        public Dictionary<IHubSession, int> Members { get; } = [];

        /// <summary>The number of streams, including those of anonymous users, who are no members.</summary>
        public int Streams { get; set; }

        public PresentUsers? Current { get; private set; }

        /// <summary>Is replaced with each change. The end of the list completes the last one.</summary>
        public TaskCompletionSource Changed { get; private set; } = NewSignal();

        public TaskCompletionSource Ended { get; } = NewSignal();

        public void Count(string? user, int change)
        {
            if (user is null)
                return;
            if ((_counts[user] = _counts.GetValueOrDefault(user) + change) == 0)
                _counts.Remove(user);
            _users = _counts.ContainsKey(user) ? _users.Add(user) : _users.Remove(user);
        }

        /// <summary>Wakes the streams if the users have changed.</summary>
        public void Publish()
        {
            if (Current?.Users == _users || Ended.Task.IsCompleted)
                return;
            Current = new PresentUsers(_users);
            Changed.SetResult();
            Changed = NewSignal();
        }

        private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private readonly Lock _lock = new();
    private readonly Dictionary<string, RoomList> _lists = new(StringComparer.Ordinal);

    /// <summary>Makes a connection's user present. An anonymous user only watches.</summary>
    /// <exception cref="RoomException">The room or the connection is at a limit.</exception>
    public Stay Join(string group, IHubSession session, string? user)
    {
        lock (_lock)
        {
            var list = _lists.GetValueOrDefault(group) ?? new RoomList(group);
            if (user is not null)
                AddMember(list, session);
            list.Streams++;
            Count(list, user, 1);
            if (_lists.TryAdd(group, list))
                _ = WatchAsync(list, session.Hub.Groups);
            return new Stay(this, list, session, user);
        }
    }

    private static RoomException TooMany(string limit) => RoomHub.Refusal($"The presence is over a limit. {limit}", "too-many");

    private static void AddMember(RoomList list, IHubSession session)
    {
        var streams = list.Members.GetValueOrDefault(session);

        // A census lists only so many members of a worker, and one more would end the watches of the group on all instances.
        if (streams == 0 && list.Members.Count >= GroupLanes.MaxListed)
            throw TooMany($"{GroupLanes.MaxListed} pages are present in this room through one server.");
        try
        {
            if (streams == 0)
                session.Hub.Groups.Add(session.Client, list.Group);
        }
        catch (InvalidOperationException limit)
        {
            throw TooMany(limit.Message);
        }

        list.Members[session] = streams + 1;
    }

    private static void Count(RoomList list, string? user, int change)
    {
        list.Count(user, change);
        if (list.Current is not null)
            list.Publish();
    }

    private void Leave(RoomList list, IHubSession session, string? user)
    {
        lock (_lock)
        {
            if (list.Ended.Task.IsCompleted)
                return;
            if (user is not null && --list.Members[session] == 0 && list.Members.Remove(session))
                session.Hub.Groups.Remove(session.Client, list.Group);
            Count(list, user, -1);
            if (--list.Streams == 0)
                End(list, failure: null);
        }
    }

    /// <summary>Removes a list and its members at once, so that none of them can later leave the list that replaces it.</summary>
    private void End(RoomList list, Exception? failure)
    {
        lock (_lock)
        {
            if (!list.Ended.TrySetResult())
                return;
            if (failure is null)
                list.Changed.SetResult();
            else
                list.Changed.SetException(failure);
            _lists.Remove(list.Group);
            foreach (var member in list.Members.Keys)
                member.Hub.Groups.Remove(member.Client, list.Group);
        }
    }

    private async Task WatchAsync(RoomList list, GroupService groups)
    {
        using var stop = new CancellationTokenSource();
        var reading = ReadAsync(list, groups.WatchAsync(list.Group, stop.Token));
        await list.Ended.Task.ConfigureAwait(false);
        await stop.CancelAsync().ConfigureAwait(false);
        await reading.ConfigureAwait(false);
    }

    private async Task ReadAsync(RoomList list, IAsyncEnumerable<MemberChange> changes)
    {
        try
        {
            await foreach (var change in changes.ConfigureAwait(false))
            {
                lock (_lock)
                {
                    // Arrivals count first, so that a user whose one connection replaces another stays.
                    foreach (var member in change.Joined)
                        list.Count(member.User, 1);
                    foreach (var member in change.Left)
                        list.Count(member.User, -1);
                    list.Publish();
                }
            }

            End(list, failure: null);
        }
        catch (Exception failure)
        {
            End(list, failure is InvalidOperationException and not ObjectDisposedException ? TooMany(failure.Message) : failure);
        }
    }
}
