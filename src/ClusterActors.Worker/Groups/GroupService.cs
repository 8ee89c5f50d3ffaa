using System.Runtime.CompilerServices;
using System.Text;
using System.Threading.Channels;
using Akka.Actor;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Worker;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Clients;
using ClusterActors.Worker.Exchange;

namespace ClusterActors.Worker.Groups;

/// <summary>
/// The handler's access to the <see cref="GroupsActor"/>. Limits the memory of messages in flight. Thread-safe.
/// </summary>
/// <remarks>The way of a group message is in docs/contribute/source-map.md, "Paths through the code".</remarks>
/// <param name="groups">The actor.</param>
/// <param name="settings">The actor's options.</param>
/// <param name="order">Keeps direct sends in order with group messages.</param>
internal sealed partial class GroupService(IActorRef groups, GroupsSettings settings, DeliveryOrder order) : IGroups, ISubscriberGroups, IStoreNotices
{
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Limits the messages that are in flight.</summary>
    public SendBudget Budget => settings.Budget;

    /// <summary>The clients of this worker, by connection id.</summary>
    public ConnectionTable Connections => settings.Connections;

    public bool Add(IClient client, string group)
    {
        var (name, handle) = (GroupName.OfGroup(group), OwnClient(client));
        if (handle.IsGone)
            return false;
        settings.Limit.Take(handle, name);
        handle.NoteGroup(name);
        groups.Tell(new GroupCommands.Add(name, handle, settings.Limit), ActorRefs.NoSender);
        return true;
    }

    public Task<bool> AddAsync(IClient client, string group, string? after = null, int most = int.MaxValue)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(most);
        var (name, handle) = (GroupName.OfGroup(group), OwnClient(client));
        if (handle.IsGone)
            return Task.FromResult(false);
        settings.Limit.Take(handle, name);
        var answer = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        handle.NoteGroup(name);
        groups.Tell(new GroupCommands.Join(name, handle, settings.Limit, after, most, answer.SetResult), ActorRefs.NoSender);
        return answer.Task;
    }

    // A handler may pass on any name that its client has sent. Only rooms and hubs choose the members of their own groups.
    bool IGroups.Add(IClient client, string group) => Add(client, GroupName.Unreserved(group));

    Task<bool> IGroups.AddAsync(IClient client, string group, string? after, int most) => AddAsync(client, GroupName.Unreserved(group), after, most);

    Task<bool> IGroups.AddAsync(string connectionId, string group, CancellationToken cancellation) =>
        AddAsync(connectionId, GroupName.Unreserved(group), cancellation);

    public void Remove(IClient client, string group)
    {
        var (name, handle) = (GroupName.OfGroup(group), OwnClient(client));
        settings.Limit.Free(handle, name);
        groups.Tell(new GroupCommands.Remove(name, handle), ActorRefs.NoSender);
    }

    public Task<GroupMembers> WhoIsInAsync(string group, TimeSpan? timeout = null) => MembersAsync(GroupName.OfGroup(group), timeout, isCountOnly: false);

    public Task<GroupMembers> CountAsync(string group, TimeSpan? timeout = null) => MembersAsync(GroupName.OfGroup(group), timeout, isCountOnly: true);

    /// <summary>Asks all workers for the members of the group with a <see cref="GroupName"/>.</summary>
    public Task<GroupMembers> MembersAsync(string name, TimeSpan? timeout, bool isCountOnly)
    {
        var effectiveTimeout = timeout ?? DefaultTimeout;
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(effectiveTimeout, TimeSpan.Zero, nameof(timeout));
        var answer = new TaskCompletionSource<GroupMembers>(TaskCreationOptions.RunContinuationsAsynchronously);
        groups.Tell(new GroupCommands.Count(name, effectiveTimeout, answer.SetResult) { IsCountOnly = isCountOnly }, ActorRefs.NoSender);
        return answer.Task;
    }

    /// <summary>Returns the members of a group and then each change, until the node stops.</summary>
    /// <exception cref="InvalidOperationException">A limit of <see cref="MemberWatches"/> is exceeded.</exception>
    public async IAsyncEnumerable<MemberChange> WatchAsync(string group, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var changes = Channel.CreateBounded<MemberChange>(MemberWatches.MaxUnread);
        groups.Tell(new GroupCommands.Watch(GroupName.OfGroup(group), changes.Writer), ActorRefs.NoSender);
        try
        {
            if (!await ResultAsync(changes.Reader.WaitToReadAsync(CancellationToken.None).AsTask(), cancellation).ConfigureAwait(false))
                yield break;
            await foreach (var change in changes.Reader.ReadAllAsync(cancellation).ConfigureAwait(false))
                yield return change;
        }
        finally
        {
            groups.Tell(new GroupCommands.Unwatch(group, changes.Writer), ActorRefs.NoSender);
        }
    }

    public void Listen(Func<Task>? listener) => groups.Tell(new GroupCommands.ListenToStore(listener), ActorRefs.NoSender);

    public void Announce(bool isWatched) => groups.Tell(new GroupCommands.AnnounceStoreChange(isWatched), ActorRefs.NoSender);

    /// <summary>Adds an authenticated client to its user's group.</summary>
    /// <returns>
    /// A task that completes when the other workers know of the user. It waits at most two seconds for a worker, and not at
    /// all for one that has already failed to answer. It never fails.
    /// </returns>
    public Task AddToOwnAsync(IWorkerClient client)
    {
        if (client.Admission.User is not { } user || !GroupName.IsUser(user))
            return Task.CompletedTask;
        var published = settings.IsAlone || Budget.Closed.IsCompleted ? null : new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var name = GroupName.OfUser(user);
        client.NoteGroup(name);
        groups.Tell(new GroupCommands.Add(name, client, null, published is null ? null : published.SetResult), ActorRefs.NoSender);
        return published?.Task ?? Task.CompletedTask;
    }

    /// <summary>
    /// Waits until every other worker has confirmed the group messages, user messages and broadcasts accepted so far. It
    /// does not wait for a worker that cannot be reached or has confirmed nothing for five seconds. The task never fails.
    /// </summary>
    public Task FlushAsync() => AskBothAsync(done => new ExchangeCommands.Flush(done));

    /// <summary>Like <see cref="FlushAsync"/> for group messages, but returns the running workers that lack some. The task never fails.</summary>
    public async Task<IReadOnlyList<string>> ListUnconfirmedAsync()
    {
        var answer = new TaskCompletionSource<IReadOnlyList<string>>(TaskCreationOptions.RunContinuationsAsynchronously);
        groups.Tell(new ExchangeCommands.Confirm(answer.SetResult), ActorRefs.NoSender);
        return await Task.WhenAny(answer.Task, Budget.Closed).ConfigureAwait(false) == answer.Task ? await answer.Task.ConfigureAwait(false) : [];
    }

    /// <summary>Updates the list of workers while the managers can still be asked. The task never fails.</summary>
    public Task RefreshWorkersAsync() => AskBothAsync(done => new ExchangeCommands.RefreshWorkers(done));

    /// <summary>Sends a message to a group.</summary>
    /// <param name="name">Its <see cref="GroupName"/>.</param>
    /// <param name="kind">Text or binary.</param>
    /// <param name="payload">The message.</param>
    /// <param name="keepAs">The id under which it is kept; <see langword="null"/> if it is not.</param>
    /// <param name="owe">
    /// Pauses the client whose message is being handled, and returns the callback that resumes it. The client is resumed
    /// when the local members have the message or, if the budget is congested, when the other workers have it too.
    /// </param>
    /// <returns>False if the message was refused.</returns>
    public bool Send(string name, MessageKind kind, ReadOnlySpan<byte> payload, string? keepAs, Func<Action>? owe)
    {
        CheckSize(payload);
        if (keepAs is not null && !CommandRequest.IsName(keepAs))
            throw new ArgumentException(
                $"The id {Wording.Quote(keepAs)} must have 1-{CommandRequest.MaxNameBytes} bytes of UTF-8 without control characters.", nameof(keepAs));
        return Post(new GroupMessage(name, kind == MessageKind.Text, payload.ToArray()) { Id = keepAs ?? "" }, owe);
    }

    /// <summary>Sends another server's text to the local members only.</summary>
    public void SendHere(string name, string text, string id, string from) => groups.Tell(
        new GroupCommands.Send(new GroupMessage(name, true, Encoding.UTF8.GetBytes(text)) { Id = id }, static () => { }) { Origin = from }, ActorRefs.NoSender);

    /// <summary>Reports a gap to a group on all workers, after the messages sent before.</summary>
    /// <param name="name">Its <see cref="GroupName"/>.</param>
    /// <param name="age">The age of the newest message that may be lost. A worker whose first member joined later is not affected.</param>
    /// <remarks>It travels as a close, which is the form that version 0.17 sends and reads.</remarks>
    public async Task ReportGapAsync(string name, TimeSpan age)
    {
        var message = new GroupMessage(name, true, "Messages were lost. Reconnect and catch up."u8.ToArray())
        {
            Operation = GroupOperation.Close,
            GapAgeMs = Math.Max(WireAge.Of(age), 1),
        };
        await Budget.SendAsync(() => Post(message, null), CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>Lists the groups with a prefix that have members on this worker. The task never fails.</summary>
    public async Task<IReadOnlyList<string>> ListLocalAsync(string prefix)
    {
        var answer = new TaskCompletionSource<IReadOnlyList<string>>(TaskCreationOptions.RunContinuationsAsynchronously);
        groups.Tell(new GroupCommands.ListLocal(prefix, answer.SetResult), ActorRefs.NoSender);
        return await Task.WhenAny(answer.Task, Budget.Closed).ConfigureAwait(false) == answer.Task ? await answer.Task.ConfigureAwait(false) : [];
    }

    /// <summary>Throws if a message does not fit into a request between workers.</summary>
    public void CheckSize(ReadOnlySpan<byte> payload)
    {
        if (payload.Length > settings.MaxBytes)
            throw new ArgumentException(
                $"The message has {payload.Length} bytes; the limit for a group or a user is {settings.MaxBytes} (connection.maxMessageBytes less the header).",
                nameof(payload));
    }

    /// <summary>Waits until other workers have confirmed what was just sent. The task never fails.</summary>
    /// <param name="message">The operation; <see langword="null"/> for <see cref="IBusinessHost.SendToFleet"/>.</param>
    /// <returns>The workers that have not confirmed it.</returns>
    public async Task<IReadOnlyList<string>> ConfirmAsync(GroupMessage? message)
    {
        var answer = new TaskCompletionSource<IReadOnlyList<string>>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (message is null)
            settings.Exchange.Tell(new ExchangeCommands.Confirm(answer.SetResult), ActorRefs.NoSender);
        else
            groups.Tell(new GroupCommands.Confirm(message, answer.SetResult), ActorRefs.NoSender);
        await Task.WhenAny(answer.Task, Budget.Closed).ConfigureAwait(false);
        return answer.Task.IsCompleted ? await answer.Task.ConfigureAwait(false) : [WorkerLinks.UnknownWorkers];
    }

    private bool Post(GroupMessage message, Func<Action>? owe)
    {
        var weight = SendBudget.WeightOf(message.Payload.Length + GroupBatch.SizeOfIds(message));
        if (!Budget.TryTake(weight))
        {
            settings.Counters.Add(DeliveryCount.Refused);
            return false;
        }

        var ticket = order.BeginGroupSend(message.Group);
        var resume = owe?.Invoke();
        var (afterLocal, afterAll) = Budget.IsCongested ? (null, resume) : (resume, (Action?)null);
        var delivery = new Delivery(Budget, weight, afterAll);
        groups.Tell(new GroupCommands.Send(message, Done) { Delivery = delivery }, ActorRefs.NoSender);
        return true;

        void Done()
        {
            order.End(ticket);
            delivery.Release();
            afterLocal?.Invoke();
        }
    }

    private Task<Task> AskBothAsync(Func<Action, object> command)
    {
        return Task.WhenAny(Task.WhenAll(Ask(groups), Ask(settings.Exchange)), Budget.Closed);

        Task Ask(IActorRef actor)
        {
            var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            actor.Tell(command(done.SetResult), ActorRefs.NoSender);
            return done.Task;
        }
    }

    private static IWorkerClient OwnClient(IClient client)
    {
        ArgumentNullException.ThrowIfNull(client);
        return client as IWorkerClient
            ?? throw new ArgumentException($"A {client.GetType().Name} is not a client of this worker and cannot be in a group.", nameof(client));
    }
}

/// <summary>
/// Internal group names. A user's group starts with a control character, which ordinary names cannot contain. A client
/// therefore cannot get a user's messages by joining a group of the same name.
/// </summary>
internal static class GroupName
{
    public const int MaxUserBytes = 1024;

    /// <summary>The name under which a worker asks for <see cref="StoreNotices"/>.</summary>
    public const string Store = "\u0004";

    private const char UserMark = '\u0001';
    private const char ConnectionMark = '\u0002';
    private const char ChangesMark = '\u0003';

    /// <summary>Returns the internal name of an ordinary group.</summary>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public static string OfGroup(string group) => CommandRequest.IsName(group)
        ? group
        : throw new ArgumentException(
            $"The group {Wording.Quote(group ?? "")} must have 1-{CommandRequest.MaxNameBytes} bytes of UTF-8 without control characters.", nameof(group));

    /// <summary>Whether rooms or hubs keep their clients in an ordinary group of this name.</summary>
    public static bool IsReserved(string group) => group.StartsWith("$rooms/", StringComparison.Ordinal) || group.StartsWith("$hubs", StringComparison.Ordinal);

    /// <summary>Returns the internal name of a group to which a handler may add a client.</summary>
    /// <exception cref="ArgumentException">The name is invalid or reserved.</exception>
    public static string Unreserved(string group) => IsReserved(OfGroup(group))
        ? throw new ArgumentException(
            $"The group {Wording.Quote(group)} belongs to a room or a hub. Subscribe with IRoomRef.SubscribeAsync, or choose a name that does not "
            + "begin with $rooms/ or $hubs.",
            nameof(group))
        : group;

    /// <summary>Returns the internal name of a user's group.</summary>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public static string OfUser(string user) => IsUser(user)
        ? UserMark + user
        : throw new ArgumentException($"The user {Wording.Quote(user ?? "")} must have 1-{MaxUserBytes} bytes of UTF-8.", nameof(user));

    /// <summary>Returns the name that stands for a connection in a gap notice.</summary>
    public static string OfConnection(string connectionId) => ConnectionMark + connectionId;

    /// <summary>Returns the name under which the joins and leaves of a group are announced.</summary>
    public static string OfChanges(string name) => ChangesMark + name;

    /// <summary>Whether this is the name of a user's group.</summary>
    public static bool IsUserGroup(string name) => name is [UserMark, ..];

    /// <summary>The user whose group has this name; <see langword="null"/> if it is an ordinary group.</summary>
    public static string? ToUser(string name) => name is [UserMark, .. var user] ? user : null;

    /// <summary>Whether a user name is valid.</summary>
    public static bool IsUser(string? user) => user is { Length: > 0 } && Encoding.UTF8.GetByteCount(user) <= MaxUserBytes;
}
