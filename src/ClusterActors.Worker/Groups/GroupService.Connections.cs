using System.Collections.Immutable;
using System.Text;
using Akka.Actor;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Worker;
using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Clients;
using ClusterActors.Worker.Exchange;

namespace ClusterActors.Worker.Groups;

// The operations that address a connection by its id.
internal sealed partial class GroupService
{
    public Task<bool> AddAsync(string connectionId, string group, CancellationToken cancellation = default)
    {
        var name = GroupName.OfGroup(group);
        if (cancellation.IsCancellationRequested)
            return Task.FromCanceled<bool>(cancellation);
        if (!IsLocal(connectionId, out var client))
            return ChangeAsync(GroupOperation.Add, connectionId, name, cancellation);
        if (client is null)
            return Task.FromResult(false);
        settings.Limit.Take(client, name);
        client.NoteGroup(name);
        var published = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        groups.Tell(new GroupCommands.Add(name, client, settings.Limit, () => published.SetResult(true)), ActorRefs.NoSender);
        return ResultAsync(published.Task, cancellation);
    }

    public Task<bool> RemoveAsync(string connectionId, string group, CancellationToken cancellation = default)
    {
        var name = GroupName.OfGroup(group);
        if (cancellation.IsCancellationRequested)
            return Task.FromCanceled<bool>(cancellation);
        if (!IsLocal(connectionId, out var client))
            return ChangeAsync(GroupOperation.Remove, connectionId, name, cancellation);
        if (client is not null)
            Remove(client, group);
        return Task.FromResult(client is not null);
    }

    /// <summary>Sends a message to a connection on any worker.</summary>
    /// <returns>False if the message was refused.</returns>
    public bool SendToConnection(string connectionId, MessageKind kind, ReadOnlySpan<byte> payload, Func<Action>? owe)
    {
        CheckSize(payload);
        if (!IsLocal(connectionId, out var client))
            return Post(new GroupMessage("", kind == MessageKind.Text, payload.ToArray()) { Connection = connectionId }, owe);
        if (client?.Encoder is not { } encoder)
            client?.Send(kind, payload);
        else if (client.Encode(encoder, new ExchangeMessage(kind, payload.ToArray()), null, isDirect: true) is { } encoded)
            client.Send(encoded.Kind, encoded.Payload.Span);
        return true;
    }

    public ValueTask<bool> SendToMemberAsync(string name, string connectionId, MessageKind kind, byte[] payload) =>
        Budget.SendAsync(() => Post(new GroupMessage(name, kind == MessageKind.Text, payload) { Connection = connectionId }, null), CancellationToken.None);

    public Task<GroupMembers> MembersOnAsync(string name, IReadOnlyList<string> nodes)
    {
        var answer = new TaskCompletionSource<GroupMembers>(TaskCreationOptions.RunContinuationsAsynchronously);
        groups.Tell(new GroupCommands.Count(name, DefaultTimeout, answer.SetResult) { Nodes = settings.IsAlone ? [] : nodes }, ActorRefs.NoSender);
        return answer.Task;
    }

    public bool Contains(IClient client, string name) => settings.Limit.Contains(client, name);

    public bool IsGone(IClient client) => OwnClient(client).IsGone;

    public void CheckLimits(IClient client, string name)
    {
        if (IsGone(client) || Contains(client, name))
            return;
        settings.Limit.Take(client, name);
        settings.Limit.Free(client, name);
    }

    /// <summary>Sends a message to the members of a group, except for some connections.</summary>
    /// <returns>False if the message was refused.</returns>
    public bool SendExcept(string name, IReadOnlyCollection<string> except, MessageKind kind, ReadOnlySpan<byte> payload, Func<Action>? owe)
    {
        ArgumentNullException.ThrowIfNull(except);
        CheckSize(payload);
        ImmutableArray<string> ids = [.. except.Where(id => ConnectionIds.TryGetNode(id, out _))];
        if (payload.Length + ids.Sum(id => (long)Encoding.UTF8.GetByteCount(id) + sizeof(ushort)) is var bytes && bytes > settings.MaxBytes)
        {
            throw new ArgumentException(
                $"The message and its {ids.Length} excluded connections have {bytes} bytes; "
                    + $"the limit is {settings.MaxBytes} (connection.maxMessageBytes less the header).",
                nameof(except));
        }

        return Post(new GroupMessage(name, kind == MessageKind.Text, payload.ToArray()) { Except = ids }, owe);
    }

    /// <summary>Sends a message to a group. The task also waits until this worker's members have it.</summary>
    /// <returns>False if the node has stopped.</returns>
    public async ValueTask<bool> DeliverAsync(
        string group, IReadOnlyCollection<string>? except, MessageKind kind, byte[] payload, CancellationToken cancellation)
    {
        var (name, delivered) = (GroupName.OfGroup(group), new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        Func<Action> owe = () => () => delivered.TrySetResult();
        if (!await Budget.SendAsync(
            () => except is { Count: > 0 } ? SendExcept(name, except, kind, payload, owe) : Send(name, kind, payload, null, owe),
            cancellation).ConfigureAwait(false))
            return false;
        await Task.WhenAny(delivered.Task, Budget.Closed).ConfigureAwait(false);
        return true;
    }

    /// <summary>Sends a message to many groups, which share its payload. The task waits until this worker's members of all of them have it.</summary>
    /// <returns>False if the node has stopped.</returns>
    public async ValueTask<bool> DeliverAsync(IEnumerable<string> names, MessageKind kind, byte[] payload, CancellationToken cancellation)
    {
        CheckSize(payload);
        var delivered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var all = new Delivery(Budget, weight: 0, delivered.SetResult);
        Func<Action> owe = () =>
        {
            all.Hold();
            return all.Release;
        };
        foreach (var name in names)
        {
            var message = new GroupMessage(GroupName.OfGroup(name), kind == MessageKind.Text, payload);
            if (!await Budget.SendAsync(() => Post(message, owe), cancellation).ConfigureAwait(false))
                return false;
        }

        all.Release();
        await Task.WhenAny(delivered.Task, Budget.Closed).ConfigureAwait(false);
        return true;
    }

    /// <summary>Closes a connection, or the members of a group, on any worker and after the messages sent before.</summary>
    /// <param name="name">The <see cref="GroupName"/>; empty if a connection is named.</param>
    /// <param name="connectionId">The connection; empty if a group is named.</param>
    /// <param name="reason">The reason that the clients receive.</param>
    /// <param name="cancellation">Ends the wait while other workers lag. Nothing is closed then.</param>
    /// <returns>The workers that have not confirmed it; null if the node has stopped.</returns>
    public async Task<IReadOnlyList<string>?> CloseAsync(string name, string connectionId, string reason, CancellationToken cancellation)
    {
        var close = new GroupMessage(name, true, Encoding.UTF8.GetBytes(reason)) { Operation = GroupOperation.Close, Connection = connectionId };
        return await Budget.SendAsync(() => Post(close, null), cancellation).ConfigureAwait(false) ? await ConfirmAsync(close).ConfigureAwait(false) : null;
    }

    private bool IsLocal(string connectionId, out IWorkerClient? client)
    {
        ArgumentNullException.ThrowIfNull(connectionId);
        client = settings.Connections.Find(connectionId);
        return client is not null || ConnectionIds.NodeOf(connectionId) == settings.Node || settings.IsAlone;
    }

    private async Task<bool> ChangeAsync(GroupOperation operation, string connectionId, string name, CancellationToken cancellation)
    {
        var weight = SendBudget.WeightOf(0);
        var result = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        var message = new GroupMessage(name, true, default) { Operation = operation, Connection = connectionId };

        // It waits only if the budget is used up, so that a later send of the caller cannot overtake it.
        if (!Budget.TryTake(weight) && !await Budget.SendAsync(() => Budget.TryTake(weight), cancellation).ConfigureAwait(false))
            return false;
        groups.Tell(new GroupCommands.Change(message, new Delivery(Budget, weight, null), result), ActorRefs.NoSender);
        return await ResultAsync(result.Task, cancellation).ConfigureAwait(false);
    }

    // An actor that has stopped never replies.
    private async Task<bool> ResultAsync(Task<bool> result, CancellationToken cancellation) =>
        await Task.WhenAny(result, Budget.Closed).WaitAsync(cancellation).ConfigureAwait(false) == result && await result.ConfigureAwait(false);
}
