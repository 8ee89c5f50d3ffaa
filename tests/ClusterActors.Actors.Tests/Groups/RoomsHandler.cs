using System.Collections.Concurrent;
using ClusterActors.Actors.Worker;

namespace ClusterActors.Actors.Tests.Groups;

/// <summary>Business code that does with groups what its clients say: <c>join G</c>, <c>leave G</c>, <c>to G TEXT</c>, <c>user U TEXT</c>, <c>who G</c>. A client is who its URL says: <c>/?user=U</c>.</summary>
internal sealed class RoomsHandler : IBusinessHandler, IClientGate
{
    public bool NeverBlocks => true;

    public IBusinessHost Host { get; private set; } = null!;

    public ConcurrentQueue<IClient> Clients { get; } = new();

    /// <summary>What other workers have told this one.</summary>
    public ConcurrentQueue<string> Told { get; } = new();

    public ConcurrentQueue<MessageGap> Gaps { get; } = new();

    public void OnMessageGap(MessageGap gap) => Gaps.Enqueue(gap);

    public ExchangeReply OnExchange(string from, ExchangeMessage message)
    {
        Told.Enqueue(message.Text);
        return "";
    }

    public void Start(IBusinessHost host) => Host = host;

    public ValueTask<ClientAdmission> AdmitAsync(ClientRequest request, CancellationToken cancellation) =>
        ValueTask.FromResult(ClientAdmission.Accept(request.Query.GetValueOrDefault("user")) with { State = request });

    public void OnConnected(IClient client) => Clients.Enqueue(client);

    public void OnMessage(IClient client, in ClientMessage message)
    {
        var words = message.Text.Split(' ', 3);
        switch (words[0])
        {
            case "join":
                Host.Groups.Add(client, words[1]);
                Host.SendToGroup(words[1], $"{words[1]} has one more");
                break;
            case "leave":
                Host.Groups.Remove(client, words[1]);
                client.Send("left");
                break;
            case "to":
                Host.SendToGroup(words[1], words[2]);
                break;
            case "user":
                Host.SendToUser(words[1], words[2]);
                break;
            default:
                client.Send(message.Kind, message.Payload);
                break;
        }
    }
}
