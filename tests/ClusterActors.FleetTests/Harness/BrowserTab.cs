using System.Net.Http.Json;
using System.Net.WebSockets;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ClusterActors.FleetTests.Harness;

/// <summary>A tab of a real browser, driven over the Chrome DevTools protocol.</summary>
public sealed class BrowserTab : IDisposable
{
    private readonly ClientWebSocket _tools = new();
    private int _asked;

    private BrowserTab()
    {
    }

    /// <summary>Opens a page in a new tab.</summary>
    /// <param name="toolsPort">Port on which the browser is driven.</param>
    /// <param name="page">Address of the page.</param>
    public static async Task<BrowserTab> OpenAsync(int toolsPort, string page)
    {
        using var http = new HttpClient();
        using var limit = new CancellationTokenSource(Eventually.Limit);
        using var answer = await http.PutAsync(new Uri($"http://127.0.0.1:{toolsPort}/json/new?{Uri.EscapeDataString(page)}"), null, limit.Token);
        var target = await answer.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>(limit.Token);
        var tab = new BrowserTab();
        await tab._tools.ConnectAsync(new Uri((string)target!["webSocketDebuggerUrl"]!), limit.Token);
        await tab.HoldsAsync("location.href !== 'about:blank' && document.readyState === 'complete'");
        if (await tab.RunAsync("location.protocol") == "chrome-error:")
            Assert.Fail($"The browser could not load {page}: {await tab.RunAsync("document.body.innerText")}");
        return tab;
    }

    /// <summary>Runs a line of JavaScript and brings back what it comes to, as text.</summary>
    public async Task<string> RunAsync(string script)
    {
        var said = await SendAsync("Runtime.evaluate", new { expression = $"String({script})", returnByValue = true });
        return (string?)said["result"]?["result"]?["value"] ?? throw new InvalidOperationException($"{script}: {said}");
    }

    /// <summary>Sends a command of the DevTools protocol, and returns its reply.</summary>
    public async Task<JsonNode> SendAsync(string method, object parameters)
    {
        using var limit = new CancellationTokenSource(Eventually.Limit);
        var id = ++_asked;
        await _tools.SendAsync(JsonSerializer.SerializeToUtf8Bytes(new { id, method, @params = parameters }), WebSocketMessageType.Text, true, limit.Token);
        while (true)
        {
            var said = await ReadAsync(limit.Token);
            if ((int?)said["id"] == id)
                return said;
        }
    }

    /// <summary>Waits until an element is visible and enabled, and clicks it with the mouse.</summary>
    /// <param name="selector">The element.</param>
    /// <param name="count">2 for the second click of a double click.</param>
    /// <param name="whilePressed">Runs before the mouse button is released.</param>
    public async Task ClickAsync(string selector, int count = 1, Func<Task>? whilePressed = null)
    {
        var element = $"document.querySelector('{selector}')";
        await SendAsync("Page.bringToFront", new { });
        await HoldsAsync($"{element}?.checkVisibility() && !{element}.disabled");
        var center = JsonSerializer.Deserialize<double[]>(await RunAsync(
            $"({element}.scrollIntoView(), (box => `[${{box.x + box.width / 2}}, ${{box.y + box.height / 2}}]`)({element}.getBoundingClientRect()))"))!;
        await SendAsync("Input.dispatchMouseEvent", new { type = "mousePressed", x = center[0], y = center[1], button = "left", clickCount = count });
        await (whilePressed?.Invoke() ?? Task.CompletedTask);
        await SendAsync("Input.dispatchMouseEvent", new { type = "mouseReleased", x = center[0], y = center[1], button = "left", clickCount = count });
    }

    /// <summary>Holds back what the page sends on its WebSockets, as a silent network does, until <see cref="ReleaseMessagesAsync"/>.</summary>
    public Task HoldMessagesAsync() => RunAsync(
        "(window.held = [], window.realSend ??= WebSocket.prototype.send, WebSocket.prototype.send = function (data) { held.push([this, data]); })");

    public Task ReleaseMessagesAsync() => RunAsync("(WebSocket.prototype.send = realSend, held.forEach(([socket, data]) => socket.send(data)))");

    /// <summary>Reloads the page, and waits for the new one.</summary>
    public async Task ReloadAsync()
    {
        await RunAsync("(window.isReplaced = true, setTimeout(() => location.reload()))");
        await HoldsAcrossLoadsAsync("!window.isReplaced && document.readyState === 'complete'");
    }

    /// <summary>Waits for a script to be true. A script fails if its page is replaced meanwhile.</summary>
    public Task HoldsAcrossLoadsAsync(string script) => Eventually.HoldsAsync(
        async () =>
        {
            try
            {
                return await RunAsync(script) == "true";
            }
            catch (InvalidOperationException)
            {
                return false;
            }
        },
        () => script);

    /// <summary>Waits until a line of JavaScript is true.</summary>
    public Task HoldsAsync(string script) => Eventually.HoldsAsync(async () => await RunAsync(script) == "true", () => script);

    /// <summary>Waits until a button whose label begins with a text is enabled, and clicks it.</summary>
    public Task PressAsync(string selector, string text) => HoldsAsync(
        $"[...document.querySelectorAll('{selector}')].some(button => button.textContent.startsWith('{text}') && !button.disabled && !button.click())");

    public void Dispose() => _tools.Dispose();

    private async Task<JsonNode> ReadAsync(CancellationToken limit)
    {
        using var message = new MemoryStream();
        var buffer = new byte[8192];
        ValueWebSocketReceiveResult part;
        do
        {
            part = await _tools.ReceiveAsync(buffer.AsMemory(), limit);
            message.Write(buffer, 0, part.Count);
        }
        while (!part.EndOfMessage);
        return JsonNode.Parse(message.ToArray())!;
    }
}
