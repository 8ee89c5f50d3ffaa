using System.Net;
using System.Text;
using ClusterActors.Actors.Worker;

namespace ClusterActors.ActorTestKit;

/// <summary>A client without a connection: keeps what it is sent.</summary>
internal sealed class ChatClient(long id) : IClient
{
    private readonly List<string> _heard = [];

    public long Id { get; } = id;

    public IPEndPoint Remote { get; } = new(IPAddress.Loopback, 1);

    public ClientAdmission Admission { get; init; } = ClientAdmission.Anonymous;

    public string ConnectionId => throw new NotSupportedException();

    public IMessageEncoder? Encoder { get; set; }

    public bool MoveLast { get; set; }

    public IServiceProvider Services => throw new NotSupportedException();

    public object? State { get; set; }

    /// <summary>What it was sent since this was last asked.</summary>
    public string[] Heard()
    {
        string[] heard = [.. _heard];
        _heard.Clear();
        return heard;
    }

    public bool Send(MessageKind kind, ReadOnlySpan<byte> payload)
    {
        Assert.Equal(MessageKind.Text, kind);
        _heard.Add(Encoding.UTF8.GetString(payload));
        return true;
    }

    public ValueTask<bool> WaitToSendAsync(CancellationToken cancellation = default) => new(true);

    public void Close(string reason) => throw new NotSupportedException();
}
