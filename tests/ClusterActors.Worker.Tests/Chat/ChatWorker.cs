using System.Text;
using Akka.Event;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Worker;
using ClusterActors.ActorTestKit;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Worker.Tests.Chat;

/// <summary>A worker that chats, without a server around it. Its groups span the others that it knows.</summary>
internal sealed class ChatWorker : IBusinessHost, IGroups, ILocalGroups
{
    private readonly ChatHandler _handler = new(new FakeTimeProvider(DateTimeOffset.FromUnixTimeMilliseconds(1000)));
    private readonly List<(string Group, IClient Client)> _members = [];
    private readonly List<(string Group, string Text)> _kept = [];
    private long _clients;

    public ChatWorker(string node)
    {
        Node = node;
        _handler.Start(this);
    }

    public string Node { get; }

    /// <summary>The other workers of the fleet.</summary>
    public List<ChatWorker> Others { get; } = [];

    /// <summary>Whether more is on its way to them than is allowed.</summary>
    public bool IsOverloaded { get; set; }

    public int ClientCount => 0;

    public ILoggingAdapter Log => NoLogger.Instance;

    public CancellationToken Stopping => CancellationToken.None;

    public IDataStore Data => throw new NotSupportedException();

    public IGroups Groups => this;

    public ChatClient Enter(string room, string name)
    {
        var client = new ChatClient(++_clients);
        Take(client, $"op=enter&room={room}&name={name}");
        return client;
    }

    public void Take(ChatClient client, string message) => Assert.True(_handler.OnMessageAsync(client, new ReceivedMessage(message), default).AsTask().IsCompletedSuccessfully);

    public void Lose(ChatClient client) => _members.RemoveAll(member => member.Client == client);

    public ExchangeReply Hand(string from, string message) => _handler.OnExchange(from, message);

    public bool SendToGroup(string group, MessageKind kind, ReadOnlySpan<byte> payload, string? keepAs = null)
    {
        if (IsOverloaded)
            return false;
        foreach (var worker in Others.Append(this))
            worker.SendToGroupHere(group, Encoding.UTF8.GetString(payload), keepAs ?? "", Node);
        return true;
    }

    public ValueTask<bool> SendToGroupAsync(
        string group, MessageKind kind, ReadOnlyMemory<byte> payload, string? keepAs = null, CancellationToken cancellation = default) =>
        new(SendToGroup(group, kind, payload.Span, keepAs));

    public void SendToGroupHere(string group, string text, string id, string from)
    {
        if (id.Length > 0)
            _kept.Add((group, text));
        foreach (var member in _members.Where(member => member.Group == group).ToList())
            member.Client.Send(text);
    }

    public bool Add(IClient client, string group)
    {
        _members.Add((group, client));
        return true;
    }

    public Task<bool> AddAsync(IClient client, string group, string? after = null, int most = int.MaxValue)
    {
        foreach (var (_, text) in _kept.Where(kept => kept.Group == group).TakeLast(most))
            client.Send(text);
        return Task.FromResult(Add(client, group));
    }

    public void Remove(IClient client, string group) => _members.Remove((group, client));

    public Task<GroupMembers> WhoIsInAsync(string group, TimeSpan? timeout = null) => throw new NotSupportedException();

    public Task<bool> AddAsync(string connectionId, string group, CancellationToken cancellation = default) => throw new NotSupportedException();

    public Task<bool> RemoveAsync(string connectionId, string group, CancellationToken cancellation = default) => throw new NotSupportedException();

    public Task<GroupMembers> CountAsync(string group, TimeSpan? timeout = null) => throw new NotSupportedException();

    public ValueTask<bool> SendToFleetAsync(ExchangeMessage message, CancellationToken cancellation = default) => throw new NotSupportedException();

    public ValueTask<bool> TellWorkersAsync(ExchangeMessage message, CancellationToken cancellation = default) => throw new NotSupportedException();

    public bool SendToGroupExcept(string group, IReadOnlyCollection<string> except, MessageKind kind, ReadOnlySpan<byte> payload) =>
        throw new NotSupportedException();

    public ValueTask<bool> SendToGroupExceptAsync(
        string group, IReadOnlyCollection<string> except, MessageKind kind, ReadOnlyMemory<byte> payload, CancellationToken cancellation = default) =>
        throw new NotSupportedException();

    public bool SendToConnection(string connectionId, MessageKind kind, ReadOnlySpan<byte> payload) => throw new NotSupportedException();

    public ValueTask<bool> SendToConnectionAsync(string connectionId, MessageKind kind, ReadOnlyMemory<byte> payload, CancellationToken cancellation = default) =>
        throw new NotSupportedException();

    public bool SendToUser(string user, MessageKind kind, ReadOnlySpan<byte> payload) => throw new NotSupportedException();

    public ValueTask<bool> SendToUserAsync(string user, MessageKind kind, ReadOnlyMemory<byte> payload, CancellationToken cancellation = default) =>
        throw new NotSupportedException();

    public bool TellWorkers(ExchangeMessage message) => throw new NotSupportedException();

    public bool SendToAll(MessageKind kind, ReadOnlySpan<byte> payload) => throw new NotSupportedException();

    public bool SendToFleet(ExchangeMessage message) => throw new NotSupportedException();

    public Task<ExchangeReply> ExchangeAsync(string to, ExchangeMessage message, TimeSpan? timeout = null) => throw new NotSupportedException();
}
