using System.Threading.Channels;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Http.Connections.Client;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests.Harness;

/// <summary>Microsoft's .NET client. It records the calls of the client method <c>on</c>.</summary>
public sealed class HubClient : IAsyncDisposable
{
    /// <summary>A text that marks the end of what a test has sent.</summary>
    public const string End = "end";

    private readonly Channel<string> _received = Channel.CreateUnbounded<string>();
    private readonly TaskCompletionSource<Exception?> _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private HubClient(HubConnection connection)
    {
        Connection = connection;
        connection.ServerTimeout = connection.HandshakeTimeout = TimeSpan.FromMinutes(10);
        connection.On<string>("on", text => _received.Writer.TryWrite(text));
        connection.On("twice", (int number) => 2 * number);
        connection.Closed += failure => Task.FromResult(_closed.TrySetResult(failure));
    }

    public HubConnection Connection { get; }

    /// <summary>The id that the client got from negotiate.</summary>
    public string Id { get; private set; } = "";

    /// <summary>Completes when the client has given up the connection.</summary>
    public Task<Exception?> Closed => _closed.Task.WaitAsync(Eventually.Limit);

    public static async Task<HubClient> ConnectAsync(
        string url, string? token = null, bool messagePack = false, bool reconnects = false, Action<HttpConnectionOptions>? configure = null)
    {
        var builder = new HubConnectionBuilder().WithUrl(url, options =>
        {
            options.AccessTokenProvider = token is null ? null : () => Task.FromResult<string?>(token);
            configure?.Invoke(options);
        });
        if (messagePack)
            builder.AddMessagePackProtocol();
        if (reconnects)
            builder.WithAutomaticReconnect();
        var client = new HubClient(builder.Build());
        await client.Connection.StartAsync().WaitAsync(Eventually.Limit);
        client.Id = client.Connection.ConnectionId ?? "";
        return client;
    }

    /// <summary>Connects to a server in memory with a WebSocket.</summary>
    public static Task<HubClient> ConnectAsync(TestServer server, string path, string cookie = "none=") => ConnectAsync($"http://localhost{path}", configure: options =>
    {
        var sockets = server.CreateWebSocketClient();
        sockets.ConfigureRequest = request => request.Headers.Cookie = cookie;
        options.Headers["Cookie"] = cookie;
        options.HttpMessageHandlerFactory = _ => server.CreateHandler();
        options.WebSocketFactory = (context, cancel) => new(sockets.ConnectAsync(context.Uri, cancel));
    });

    public Task<T> CallAsync<T>(string method, params object?[] arguments) => Connection.InvokeCoreAsync<T>(method, arguments).WaitAsync(Eventually.Limit);

    public Task CallAsync(string method, params object?[] arguments) => Connection.InvokeCoreAsync(method, arguments).WaitAsync(Eventually.Limit);

    public Task<string> ReceiveAsync() => _received.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Limit);

    /// <summary>Returns what arrives before <see cref="End"/>.</summary>
    public async Task<List<string>> ReceiveUntilEndAsync()
    {
        var texts = new List<string>();
        while (await ReceiveAsync() is var text and not End)
            texts.Add(text);
        return texts;
    }

    public ValueTask DisposeAsync() => Connection.DisposeAsync();
}
