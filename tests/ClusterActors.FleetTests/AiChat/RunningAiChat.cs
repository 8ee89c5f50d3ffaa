using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Text.Json;
using ClusterActors.Protocol.Messages;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Yarp.ReverseProxy.Forwarder;

namespace ClusterActors.FleetTests.AiChat;

/// <summary>Three instances of the sample AiChat, a round-robin proxy without affinity, and an OpenAI-compatible model that waits for the test.</summary>
internal sealed class RunningAiChat : IAsyncDisposable
{
    public const string Beginning = "<b>Tides</b> follow ";
    public const string Ending = "the Moon.";

    private readonly TemporaryFiles _files = new();
    private readonly HttpMessageInvoker _http = new(new SocketsHttpHandler { UseProxy = false, UseCookies = false });
    private readonly int[] _ports = [FreePort.Next(), FreePort.Next(), FreePort.Next()];
    private readonly List<NodeProcess> _instances = [];
    private readonly TaskCompletionSource _finish = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private WebApplication? _front;
    private volatile int[] _alive = [0, 1, 2];
    private volatile int _connected;
    private int _hubRequests;
    private bool _breaksOff;

    public string Address => _front!.Urls.Single();

    /// <summary>The instance that got the last WebSocket.</summary>
    public int Connected => _connected;

    /// <summary>The requests to the model, each with the instance that sent it.</summary>
    public ConcurrentQueue<(int Instance, JsonElement Body)> Requests { get; } = new();

    public string Context => string.Join("\n\n", _instances.Select(node => string.Join('\n', node.Output.Split('\n').TakeLast(40))));

    /// <param name="database">The connection string; null for the embedded store.</param>
    public async Task StartAsync(string? database)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddHttpForwarder();
        _front = builder.Build();
        _front.Run(http => http.Request.Path.StartsWithSegments("/model", StringComparison.Ordinal) ? AnswerAsync(http) : ForwardAsync(http));
        await _front.StartAsync();

        var folder = Path.Combine(Repository.Root, "samples/AiChat");
        var program = Programs.Published("AiChat");
        var secret = _files.Write("fleet.secret", Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)));
        int[] cluster = [FreePort.Next(), FreePort.Next(), FreePort.Next()];
        foreach (var index in _alive)
        {
            string[] settings = database is null
                ? [$"node=app-{index}", $"clustersServer={string.Join(',', cluster.Select(port => $"127.0.0.1:{port}"))}", $"dataDirectory={_files.Root}"]
                : [$"security.secretFile={secret}"];
            _instances.Add(NodeProcess.StartTool(
                "dotnet",
                folder,
                [
                    program, $"--Urls=http://127.0.0.1:{_ports[index]}", "--Model:Name=mock", $"--Model:Url={Address}/model", $"--Model:Key={index}",
                    .. database is null ? [] : new[] { $"--ConnectionStrings:Fleet={database}" },
                    .. settings.Concat(["host=127.0.0.1", $"clustersPort={cluster[index]}", "akkaPort=0"]).Select(NodeProcess.OfHost),
                ]));
        }

        await Eventually.HoldsAsync(
            () => Task.FromResult(_instances.All(node => node.Output.Contains("Now listening", StringComparison.Ordinal))), () => $"all instances listen\n{Context}");
        if (database is null)
        {
            foreach (var index in _alive)
                await Fleet.SeesAsync(new("127.0.0.1", cluster[0]), $"app-{index}", ServerState.Up);
        }
    }

    /// <summary>Kills an instance as <c>kill -9</c> does, and takes it out of the proxy.</summary>
    public async Task KillAsync(int instance)
    {
        _instances[instance].Send(Signal.Kill);
        await _instances[instance].EndAsync();
        _alive = [.. _alive.Where(other => other != instance)];
    }

    /// <summary>Lets the model write the rest of its answers.</summary>
    public void Finish() => _finish.SetResult();

    /// <summary>Lets the next answer end after its beginning, without an error.</summary>
    public void BreakOffOnce() => Volatile.Write(ref _breaksOff, true);

    public async ValueTask DisposeAsync()
    {
        foreach (var instance in _instances)
            await instance.DisposeAsync();
        if (_front is not null)
            await _front.DisposeAsync();
        _http.Dispose();
        _files.Dispose();
    }

    // Only the hub's requests take turns. A negotiation and its WebSocket thus reach different instances, whatever the browser has cached.
    private async Task ForwardAsync(HttpContext http)
    {
        var alive = _alive;
        var instance = alive[http.Request.Path.StartsWithSegments("/chat", StringComparison.Ordinal) ? Interlocked.Increment(ref _hubRequests) % alive.Length : 0];
        if (http.Request.Headers.Upgrade.Count > 0)
            _connected = instance;
        await http.RequestServices.GetRequiredService<IHttpForwarder>()
            .SendAsync(http, $"http://127.0.0.1:{_ports[instance]}", _http, new ForwarderRequestConfig { Version = HttpVersion.Version11 });
    }

    private async Task AnswerAsync(HttpContext http)
    {
        // Each instance has its number as the API key.
        Requests.Enqueue((http.Request.Headers.Authorization.ToString()[^1] - '0', await http.Request.ReadFromJsonAsync<JsonElement>()));
        http.Response.ContentType = "text/event-stream";
        await WriteAsync(Beginning);
        await _finish.Task.WaitAsync(http.RequestAborted);
        if (Interlocked.Exchange(ref _breaksOff, false))
            return;
        await WriteAsync(Ending, "stop");
        await http.Response.WriteAsync("data: [DONE]\n\n");

        Task WriteAsync(string content, string? reason = null)
        {
            var choice = new { index = 0, delta = new { content }, finish_reason = reason };
            return http.Response.WriteAsync($"data: {JsonSerializer.Serialize(new { id = "1", choices = new[] { choice } })}\n\n");
        }
    }
}
