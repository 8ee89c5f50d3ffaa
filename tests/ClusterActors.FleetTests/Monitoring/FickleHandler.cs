using ClusterActors.Actors.Data;
using ClusterActors.Actors.Worker;

namespace ClusterActors.FleetTests.Monitoring;

/// <summary>Writes each message to the local store on a worker thread, and throws at the text <c>throw</c>.</summary>
public sealed class FickleHandler : IBusinessHandler
{
    private IDataStore _data = null!;

    /// <summary>What <c>worker.handler</c> calls it.</summary>
    public static string Setting { get; } = $"worker.handler=\"{typeof(FickleHandler).FullName}, {typeof(FickleHandler).Assembly.Location}\"";

    public bool UsesData => true;

    public void Start(IBusinessHost host) => _data = (host ?? throw new ArgumentNullException(nameof(host))).Data;

    public void OnMessage(IClient client, in ClientMessage message)
    {
        ArgumentNullException.ThrowIfNull(client);
        if (message.Text == "throw")
            throw new InvalidOperationException("The client has asked for it.");
        _ = _data.PutAsync("last", message.Text);
        client.Send(message.Kind, message.Payload);
    }
}
