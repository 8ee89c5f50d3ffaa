using ClusterActors.Actors.Worker;

namespace ClusterActors.FleetTests.Nodes;

/// <summary>Business code that asks other workers: a client says <c>NODE TEXT</c> and gets what that worker's answers.</summary>
public sealed class AskingHandler : IBusinessHandler
{
    private IBusinessHost? _host;

    /// <summary>What <c>worker.handler</c> calls it.</summary>
    public static string Setting { get; } = $"worker.handler=\"{typeof(AskingHandler).FullName}, {typeof(AskingHandler).Assembly.Location}\"";

    public void Start(IBusinessHost host) => _host = host;

    public void OnMessage(IClient client, in ClientMessage message)
    {
        var words = message.Text.Split(' ', 2);
        var reply = _host!.ExchangeAsync(words[0], words[1]).GetAwaiter().GetResult();
        client.Send(reply.IsAnswered ? reply.Text : reply.Code!);
    }

    public ExchangeReply OnExchange(string from, ExchangeMessage message) => $"{_host!.Node} has {message.Text} of {from}";
}
