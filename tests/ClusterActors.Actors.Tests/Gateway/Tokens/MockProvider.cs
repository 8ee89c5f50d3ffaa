using System.Net;
using System.Net.Sockets;
using System.Text;

namespace ClusterActors.Actors.Tests.Gateway.Tokens;

/// <summary>An identity provider on loopback that serves a discovery document and a key set.</summary>
internal sealed class MockProvider : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private int _keyRequests;

    public MockProvider(string keys)
    {
        _listener.Start();
        Issuer = $"http://{_listener.LocalEndpoint}";
        (Keys, Discovery) = (keys, $$"""{"issuer":"{{Issuer}}","jwks_uri":"{{KeysUrl}}"}""");
        _ = AcceptAsync();
    }

    public string Issuer { get; }

    public string KeysUrl => $"{Issuer}/jwks.json";

    public string DiscoveryUrl => $"{Issuer}/.well-known/openid-configuration";

    public string Keys { get; set; }

    public string Discovery { get; set; }

    public int Status { get; set; } = 200;

    /// <summary>Replies wait for this task.</summary>
    public Task Delay { get; set; } = Task.CompletedTask;

    public int KeyRequests => Volatile.Read(ref _keyRequests);

    public void Dispose()
    {
        _stop.Cancel();
        _listener.Dispose();
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
                _ = ReplyAsync(await _listener.AcceptSocketAsync(_stop.Token));
        }
        catch (Exception) when (_stop.IsCancellationRequested)
        {
            // The test has ended.
        }
    }

    private async Task ReplyAsync(Socket socket)
    {
        await using var stream = new NetworkStream(socket, ownsSocket: true);
        using var reader = new StreamReader(stream);
        try
        {
            var isKeys = (await reader.ReadLineAsync(_stop.Token))?.Contains("/jwks.json", StringComparison.Ordinal) == true;
            while (await reader.ReadLineAsync(_stop.Token) is { Length: > 0 })
                continue;
            var delay = Delay;
            if (isKeys)
                Interlocked.Increment(ref _keyRequests);
            await delay.WaitAsync(_stop.Token);
            var body = Encoding.UTF8.GetBytes(isKeys ? Keys : Discovery);
            await stream.WriteAsync((byte[])[.. Encoding.ASCII.GetBytes($"HTTP/1.1 {Status} Mock\r\nConnection: close\r\nContent-Length: {body.Length}\r\n\r\n"), .. body]);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            // The node has given up, or the test has ended.
        }
    }
}
