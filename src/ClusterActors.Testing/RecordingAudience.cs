using System.Collections.Concurrent;
using System.Text;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Worker;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Records;

namespace ClusterActors.Testing;

/// <summary>Records what one room publishes, and what each of its subscribers receives. Thread-safe.</summary>
internal sealed class RecordingAudience(RoomKey tested) : IRoomAudience
{
    private const string NoClients = "A TestRoom has no clients. Use its SubscribeAsync or Published, or use a TestWorker.";

    private readonly ConcurrentDictionary<string, bool> _members = new(StringComparer.Ordinal);

    /// <summary>The messages for all subscribers.</summary>
    public ConcurrentQueue<string> Texts { get; } = new();

    /// <summary>The messages that subscribers have received.</summary>
    public ConcurrentQueue<(string ConnectionId, string Text)> Received { get; } = new();

    public bool HasSubscribers => !_members.IsEmpty;

    // The limit of a node with the default settings.
    public int MaxBytes => 1024 * 1024;

    public ISubscriberGroups Groups => throw new NotSupportedException(NoClients);

    public ValueTask<bool> PublishAsync(RoomKey room, Publication message)
    {
        if (room != tested)
            return new(true);
        var text = message.Kind == MessageKind.Text ? Encoding.UTF8.GetString(message.Payload) : Convert.ToBase64String(message.Payload);
        if (message.Recipient is null)
            Texts.Enqueue(text);
        foreach (var member in _members.Keys.Where(member => (message.Recipient ?? member) == member && message.Readers?.Contains(member) != false))
            Received.Enqueue((member, text));
        return new(true);
    }

    public Task AddAsync(RoomKey room, string connectionId) => Task.FromResult(_members.TryAdd(connectionId, true));

    public void Remove(RoomKey room, string connectionId) => _members.TryRemove(connectionId, out _);

    public Task<(IReadOnlyList<Subscription> Gone, bool IsComplete)> FindGoneAsync(RoomKey room, IReadOnlyList<Subscription> subscriptions) =>
        Task.FromResult<(IReadOnlyList<Subscription>, bool)>(([.. subscriptions.Where(each => !_members.ContainsKey(each.ConnectionId))], true));

    public Task SubscribeAsync(RoomKey room, IClient client) => throw new NotSupportedException(NoClients);

    public void Unsubscribe(RoomKey room, IClient client) => throw new NotSupportedException(NoClients);

    public Task<IReadOnlyList<RoomKey>> ListSubscribedAsync() => Task.FromResult<IReadOnlyList<RoomKey>>([]);

    public Task ReportGapAsync(RoomKey room, TimeSpan age) => Task.CompletedTask;
}
