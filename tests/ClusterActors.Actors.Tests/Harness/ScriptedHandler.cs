using System.Collections.Concurrent;
using System.Text;
using ClusterActors.Abstractions.Handlers;
using ClusterActors.Actors.Worker;

namespace ClusterActors.Actors.Tests.Harness;

/// <summary>Business code whose calls the test writes; without a script it returns every message. Keeps a journal of all calls.</summary>
internal sealed class ScriptedHandler(bool neverBlocks) : IDeferringHandler
{
    private IBusinessHost? _host;

    public bool NeverBlocks => neverBlocks;

    public bool PostponesWhatBlocks { get; init; }

    public bool UsesData { get; init; }

    public IBusinessHost Host => _host!;

    public Action<IClient>? Connected { get; init; }

    /// <summary>Gets the client and the message as text.</summary>
    public Action<IClient, string>? Message { get; init; }

    public Action<IClient>? Settled { get; init; }

    public Action<IClient>? Disconnected { get; init; }

    public Action? RoundEnded { get; init; }

    /// <summary>Gets the sender and the content of another server; without a script it refuses.</summary>
    public Func<string, ExchangeMessage, ExchangeReply>? Exchange { get; init; }

    /// <summary>Every call in order, as <c>id call</c>.</summary>
    public ConcurrentQueue<string> Journal { get; } = new();

    /// <summary>The clients that have connected. Those of different threads can be in any order.</summary>
    public ConcurrentQueue<IClient> Clients { get; } = new();

    public IClient SenderOf(string text) => Clients.Single(client => JournalOf(client).Contains(text));

    public IReadOnlyList<string> JournalOf(IClient client) =>
        [.. Journal.Where(line => line.StartsWith($"{client.Id} ", StringComparison.Ordinal)).Select(line => line[$"{client.Id} ".Length..])];

    public void Start(IBusinessHost host) => _host = host;

    public void OnConnected(IClient client)
    {
        Journal.Enqueue($"{client.Id} connected");
        Clients.Enqueue(client);
        Connected?.Invoke(client);
    }

    public void OnMessage(IClient client, in ClientMessage message)
    {
        var text = Encoding.UTF8.GetString(message.Payload);
        Journal.Enqueue($"{client.Id} {text}");
        if (Message is null)
            client.Send(message.Kind, message.Payload);
        else
            Message(client, text);
    }

    public void OnSettled(IClient client)
    {
        Journal.Enqueue($"{client.Id} settled");
        Settled?.Invoke(client);
    }

    public void OnRoundEnd() => RoundEnded?.Invoke();

    public ExchangeReply OnExchange(string from, ExchangeMessage message) =>
        Exchange?.Invoke(from, message) ?? ExchangeReply.Refuse("not scripted");

    public void OnDisconnected(IClient client)
    {
        Journal.Enqueue($"{client.Id} disconnected");
        Disconnected?.Invoke(client);
    }
}
