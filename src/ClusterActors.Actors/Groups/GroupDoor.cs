using System.Text;
using Akka.Actor;
using ClusterActors.Actors.Gateway.Clients;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Actors.Groups;

/// <summary>Business code's way to the <see cref="GroupsActor"/>. Bounds what is under way, so that nobody fills the memory. Safe to share.</summary>
/// <param name="groups">The actor.</param>
/// <param name="places">Counts memberships.</param>
/// <param name="mostBytes">Bytes that a message may have.</param>
/// <param name="order">Keeps direct sends behind group messages.</param>
internal sealed class GroupDoor(IActorRef groups, MembershipLimit places, int mostBytes, DeliveryOrder order) : IGroups
{
    private const long MostBytes = 64 * 1024 * 1024;

    // What a message weighs by itself.
    private const int Overhead = 512;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private long _bytes;

    public bool Add(IClient client, string group)
    {
        var (name, handle) = (GroupName.OfGroup(group), OwnClient(client));
        if (handle.IsGone)
            return false;
        places.Take(handle);
        handle.NoteGroup(name);
        groups.Tell(new GroupCommands.Add(name, handle, places), ActorRefs.NoSender);
        return true;
    }

    public Task<bool> AddAsync(IClient client, string group, string? after = null, int most = int.MaxValue)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(most);
        var (name, handle) = (GroupName.OfGroup(group), OwnClient(client));
        if (handle.IsGone)
            return Task.FromResult(false);
        places.Take(handle);
        var answer = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        handle.NoteGroup(name);
        groups.Tell(new GroupCommands.Join(name, handle, places, after, most, answer.SetResult), ActorRefs.NoSender);
        return answer.Task;
    }

    public void Remove(IClient client, string group) =>
        groups.Tell(new GroupCommands.Remove(GroupName.OfGroup(group), OwnClient(client)), ActorRefs.NoSender);

    public Task<GroupMembers> WhoIsInAsync(string group, TimeSpan? timeout = null)
    {
        var patience = timeout ?? Patience;
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(patience, TimeSpan.Zero, nameof(timeout));
        var answer = new TaskCompletionSource<GroupMembers>(TaskCreationOptions.RunContinuationsAsynchronously);
        groups.Tell(new GroupCommands.Count(GroupName.OfGroup(group), patience, answer.SetResult), ActorRefs.NoSender);
        return answer.Task;
    }

    /// <summary>Puts a client into the group of the person that it has proven to be, alone or with others.</summary>
    public Task AddToOwnAsync(ClientHandle client)
    {
        if (client.Admission.User is { } user && GroupName.IsUser(user))
        {
            client.NoteGroup(GroupName.OfUser(user));
            groups.Tell(new GroupCommands.Add(GroupName.OfUser(user), client, null), ActorRefs.NoSender);
        }

        return Task.CompletedTask;
    }

    /// <summary>Sends a message to a group.</summary>
    /// <param name="name">Its <see cref="GroupName"/>.</param>
    /// <param name="kind">Text or binary.</param>
    /// <param name="payload">The message.</param>
    /// <param name="keepAs">By what it is kept; <see langword="null"/>: it is not.</param>
    /// <param name="owe">Owes somebody that it is on its way, and returns what to call when it is; <see langword="null"/>: nobody.</param>
    /// <returns>False when too much is under way.</returns>
    public bool Send(string name, MessageKind kind, ReadOnlySpan<byte> payload, string? keepAs, Func<Action>? owe)
    {
        if (payload.Length > mostBytes)
            throw new ArgumentException($"The message has {payload.Length} bytes; one for a group or a person has at most {mostBytes} (connection.maxMessageBytes less what stands in front of it).", nameof(payload));
        if (keepAs is not null && !CommandRequest.IsName(keepAs))
            throw new ArgumentException($"The id {Wording.Quote(keepAs)} must have 1-{CommandRequest.MaxNameBytes} bytes of UTF-8 without control characters.", nameof(keepAs));
        var weight = payload.Length + Overhead;
        if (Interlocked.Add(ref _bytes, weight) > MostBytes)
        {
            Interlocked.Add(ref _bytes, -weight);
            return false;
        }

        var ticket = order.BeginGroupSend(name);
        var sent = owe?.Invoke();
        groups.Tell(new GroupCommands.Send(new GroupMessage(name, kind == MessageKind.Text, payload.ToArray()) { Id = keepAs ?? "" }, Done), ActorRefs.NoSender);
        return true;

        void Done()
        {
            Interlocked.Add(ref _bytes, -weight);
            order.End(ticket);
            sent?.Invoke();
        }
    }

    /// <summary>Sends a text that came from elsewhere to the members at this worker alone.</summary>
    public void SendHere(string name, string text, string id, string from) => groups.Tell(
        new GroupCommands.Send(new GroupMessage(name, true, Encoding.UTF8.GetBytes(text)) { Id = id }, static () => { }) { Origin = from }, ActorRefs.NoSender);

    private static ClientHandle OwnClient(IClient client)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client as ClientHandle ?? throw new ArgumentException($"A {client.GetType().Name} is no client of this worker, and in no group.", nameof(client));
    }
}

/// <summary>
/// Names of groups as workers know them. That of a person begins with a control character, which no other has: so nobody gets what is for a person by being put into
/// a group that is called alike.
/// </summary>
internal static class GroupName
{
    /// <summary>Most bytes that the name of a person has.</summary>
    public const int MaxUserBytes = 1024;

    private const char UserMark = '\u0001';

    /// <summary>The name of a group that business code has named.</summary>
    /// <exception cref="ArgumentException">It is no name.</exception>
    public static string OfGroup(string group) => CommandRequest.IsName(group)
        ? group
        : throw new ArgumentException($"The group {Wording.Quote(group ?? "")} must have 1-{CommandRequest.MaxNameBytes} bytes of UTF-8 without control characters.", nameof(group));

    /// <summary>The name of a person's own group.</summary>
    /// <exception cref="ArgumentException">It is no name.</exception>
    public static string OfUser(string user) => IsUser(user)
        ? UserMark + user
        : throw new ArgumentException($"The user {Wording.Quote(user ?? "")} must have 1-{MaxUserBytes} bytes of UTF-8.", nameof(user));

    /// <summary>Whether a person can be called so.</summary>
    public static bool IsUser(string? user) => user is { Length: > 0 } && Encoding.UTF8.GetByteCount(user) <= MaxUserBytes;
}
