using System.Net;
using System.Net.WebSockets;
using System.Text;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Nodes;

/// <summary>The page of handler <c>chat</c> in a real browser.</summary>
public class ChatSpecs
{
    private const string Markup = "<img src=x onerror=document.title=1>";

    [SkippableFact]
    public async Task Browsers_on_two_workers_chat_and_continue_when_one_worker_is_killed()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        await using var manager = await NodeProcess.RunManagerAsync();
        string[] chat = ["worker.handler=chat", "worker.page=on", $"worker.pageManagers=[\"127.0.0.1:{manager.BusinessPorts[0]}\"]"];
        await using var first = await NodeProcess.RunWorkerAsync("first", [manager.ClusterPort], chat);
        await using var second = await NodeProcess.RunWorkerAsync("second", [manager.ClusterPort], chat);
        await Fleet.SeesAsync(manager.Manager, "first", ServerState.Up);
        await Fleet.SeesAsync(manager.Manager, "second", ServerState.Up);
        await using var browser = Browser.Start();

        using var ann = await EnterAsync(browser, first, "Ann");
        using var bo = await EnterAsync(browser, second, "Bo");
        Assert.Equal(("first", "second"), (await ann.RunAsync("document.getElementById('state').dataset.node"), await bo.RunAsync("document.getElementById('state').dataset.node")));

        await SayAsync(ann, Markup);
        await ShowsAsync(bo, Markup);
        await SayAsync(bo, "I see what you wrote");
        await ShowsAsync(ann, "I see what you wrote");

        first.Send(Signal.Kill);
        await SayAsync(bo, "are you there?");
        await ann.HoldsAsync("document.getElementById('state').dataset.node === 'second'");
        await ShowsAsync(ann, "are you there?");
        await SayAsync(ann, "yes");
        await ShowsAsync(bo, "yes");
        Assert.Equal("lobby", await bo.RunAsync("document.title"));

        using var typed = await browser.OpenAsync($"http://127.0.0.1:{second.BusinessPorts[0]}/#100%");
        Assert.Equal("100%", await typed.RunAsync("document.getElementById('room').value"));

        await AsksACshBBrainManagerAsync(bo, second.BusinessPorts[0]);
    }

    private static async Task AsksACshBBrainManagerAsync(BrowserTab tab, int worker)
    {
        var port = FreePort.Next();
        using var manager = new HttpListener { Prefixes = { $"http://127.0.0.1:{port}/" } };
        manager.Start();
        await tab.RunAsync($"(window.other = new FleetClient({{ managers: ['127.0.0.1:{port}'] }}), other.onstate = state => other.state = state)");

        using var socket = (await (await manager.GetContextAsync().WaitAsync(Eventually.Limit)).AcceptWebSocketAsync(null)).WebSocket;
        var asked = new byte[100];
        var length = (await socket.ReceiveAsync(asked, CancellationToken.None)).Count;
        Assert.Equal("action=0", Encoding.UTF8.GetString(asked, 0, length));
        await socket.SendAsync(Encoding.UTF8.GetBytes($"{{ip:'127.0.0.1',port:{worker}}}"), WebSocketMessageType.Text, true, CancellationToken.None);

        await tab.HoldsAsync($"other.state?.name === 'connected' && other.state.address === '127.0.0.1:{worker}'");
    }

    private static async Task<BrowserTab> EnterAsync(Browser browser, NodeProcess worker, string name)
    {
        var tab = await browser.OpenAsync($"http://127.0.0.1:{worker.BusinessPorts[0]}/");
        await tab.RunAsync($"(document.getElementById('name').value = '{name}', document.getElementById('enter').requestSubmit())");
        await tab.HoldsAsync("document.getElementById('state').dataset.node !== undefined");
        return tab;
    }

    private static Task<string> SayAsync(BrowserTab tab, string text) =>
        tab.RunAsync($"(document.getElementById('text').value = '{text}', document.getElementById('talk').requestSubmit())");

    // What is still pale was not said yet.
    private static Task ShowsAsync(BrowserTab tab, string text) =>
        tab.HoldsAsync($"[...document.querySelectorAll('#lines li:not(.open)')].some(line => line.textContent.endsWith('{text}'))");
}
