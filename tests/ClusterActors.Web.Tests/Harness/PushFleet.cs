using System.Net.WebSockets;
using System.Text;
using ClusterActors.Actors.Worker;
using ClusterActors.Client;
using ClusterActors.TestSupport;

namespace ClusterActors.Web.Tests.Harness;

/// <summary>A manager without a worker, and two workers, with secrets. Only the manager knows that of the operators.</summary>
public sealed class PushFleet : IAsyncLifetime
{
    public const string PushSecret = "secret-of-the-backends";
    public const string ViewerSecret = "secret-of-the-viewers";
    public const string FleetSecret = "secret-of-the-servers";

    internal List<WebNode> Nodes { get; } = [];

    internal WebNode Manager => Nodes[0];

    public async Task InitializeAsync()
    {
        var port = FreePort.Next();
        foreach (var name in new[] { "manager", "w-1", "w-2" })
        {
            Nodes.Add(await WebNode.StartAsync(
                files =>
                [
                    $"security.secretFile=\"{files.Write("fleet", FleetSecret)}\"",
                    $"security.viewerSecretFile=\"{files.Write("viewer", ViewerSecret)}\"",
                    $"security.operatorSecretFile=\"{(name == "manager" ? files.Write("operator", "secret-of-the-operators") : "")}\"",
                    $"security.pushSecretFile=\"{files.Write("push", PushSecret + "\n")}\"",
                ],
                [
                    $"node={name}", $"clustersServer=127.0.0.1:{port}", "host=127.0.0.1", "worker.readerWriters=1",
                    $"worker.handler=\"{typeof(PushedHandler).FullName}, {typeof(PushedHandler).Assembly.GetName().Name}\"",
                    $"clustersRole={(name == "manager" ? 2 : 1)}", $"clustersPort={(name == "manager" ? port : 0)}",
                ]));
        }

        using var limit = new CancellationTokenSource(Eventually.Limit);
        using var viewer = new HttpClient { BaseAddress = Manager.Client.BaseAddress, DefaultRequestHeaders = { Authorization = new("Bearer", ViewerSecret) } };
        while (await (await viewer.GetAsync(new Uri("/api/v1/fleet", UriKind.Relative), limit.Token)).Content.ReadAsStringAsync(limit.Token) is var view
            && !(view.Contains("\"w-1\"", StringComparison.Ordinal) && view.Contains("\"w-2\"", StringComparison.Ordinal) && view.Contains("\"authority\"", StringComparison.Ordinal)))
            await Task.Delay(20, limit.Token);

        // On a loaded machine the first links take longer than a join waits for them.
        using PushedClient first = await ConnectAsync(1, "first", "warm"), second = await ConnectAsync(2, "second", "warm");
        foreach (var worker in new[] { 1, 2 })
        {
            using var publisher = Publisher(worker);
            while (await publisher.WhoIsOnlineAsync(PushTarget.Group("warm"), cancellation: limit.Token) is not { Count: 2, Unanswered: [] })
                await Task.Delay(20, limit.Token);
        }
    }

    public async Task DisposeAsync()
    {
        foreach (var node in Enumerable.Reverse(Nodes))
            await node.DisposeAsync();
    }

    internal FleetPublisher Publisher(int node = 0, string? secret = PushSecret) => new(new() { Urls = [Nodes[node].Client.BaseAddress!], Secret = secret });

    internal async Task<PushedClient> ConnectAsync(int worker, string user, string group)
    {
        var client = new PushedClient();
        await client.Socket.ConnectAsync(new Uri($"ws://127.0.0.1:{await Nodes[worker].BusinessPortAsync()}/?user={Uri.EscapeDataString(user)}&group={group}"), default);
        client.Id = await client.ReadAsync();
        return client;
    }
}

/// <summary>Adds a client to the group in its URL, and then sends it its connection id.</summary>
public sealed class PushedHandler(IBusinessHost host) : IAsyncBusinessHandler, IClientGate
{
    public ValueTask<ClientAdmission> AdmitAsync(ClientRequest request, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(request);
        return new(ClientAdmission.Accept(request.Query["user"]) with { State = request.Query["group"] });
    }

    public async ValueTask OnConnectedAsync(IClient client, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(client);
        await host.Groups.AddAsync(client.ConnectionId, (string)client.State!, cancellation);
        client.Send(client.ConnectionId);
    }

    public ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation) => default;
}

internal sealed class PushedClient : IDisposable
{
    public ClientWebSocket Socket { get; } = new();

    public string Id { get; set; } = "";

    /// <summary>Returns a text as it is, a binary message in hexadecimal, and a close as its code and reason.</summary>
    public async Task<string> ReadAsync()
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        using var content = new MemoryStream();
        var buffer = new byte[16 * 1024];
        WebSocketReceiveResult part;
        do
        {
            part = await Socket.ReceiveAsync(new ArraySegment<byte>(buffer), limit.Token);
            content.Write(buffer, 0, part.Count);
        }
        while (!part.EndOfMessage);
        return part.MessageType switch
        {
            WebSocketMessageType.Text => Encoding.UTF8.GetString(content.ToArray()),
            WebSocketMessageType.Binary => Convert.ToHexString(content.ToArray()),
            _ => $"{(int?)part.CloseStatus} {part.CloseStatusDescription}",
        };
    }

    public async Task ExpectAsync(params string[] messages)
    {
        foreach (var message in messages)
            Assert.Equal(message, await ReadAsync());
    }

    public void Dispose() => Socket.Dispose();
}
