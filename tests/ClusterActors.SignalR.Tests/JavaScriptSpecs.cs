using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace ClusterActors.SignalR.Tests;

/// <summary>Microsoft's JavaScript client, installed from npm.</summary>
public sealed class JavaScriptClient : IAsyncLifetime, IDisposable
{
    public TemporaryFiles Files { get; } = new();

    /// <summary>Why the client is not available; null if it is.</summary>
    public string? Problem { get; private set; } = "needs Node.js and npm";

    public async Task InitializeAsync()
    {
        if (!Tools.Has("node") || !Tools.Has("npm"))
            return;
        var (exitCode, output) = await Tools.RunAsync(
            "npm", Files.Root, "install", "--prefix", Files.Root, "--no-audit", "--no-fund", "@microsoft/signalr@11", "@microsoft/signalr-protocol-msgpack@11");
        Problem = exitCode == 0 ? null : $"npm cannot install @microsoft/signalr: {output}";
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => Files.Dispose();
}

[Trait("Category", "Slow")]
public class JavaScriptSpecs(JavaScriptClient client) : IClassFixture<JavaScriptClient>
{
    [SkippableFact]
    public async Task The_JavaScript_client_passes_its_specs_in_Node()
    {
        Skip.If(client.Problem is not null, client.Problem);
        await using var fleet = await HubFleet.StartAsync();
        var script = client.Files.Write("hubs.specs.js", await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "hubs.specs.js")));

        var run = Tools.RunNodeAsync(client.Files.Root, script, fleet.Manager, fleet.Worker(0), fleet.Worker(1), HubFleet.TokenOf("ann"), HubFleet.TokenOf("bo"));
        if (await OrderAsync("drain ") is { } drained)
        {
            await fleet.DrainAsync(drained);
            if (await OrderAsync("kill ") is { } killed)
            {
                await fleet.DrainAsync(drained, on: false);
                await fleet.Fleet.Workers.Single(worker => worker.Name == killed).KillAsync();
            }
        }

        var (exitCode, output) = await run;
        Assert.True(exitCode == 0 && output.Contains("all specs passed", StringComparison.Ordinal), output);

        async Task<string?> OrderAsync(string verb)
        {
            await Eventually.HoldsAsync(() => run.IsCompleted || Find() is not null, $"the script sends the order {verb}");
            return Find();

            string? Find() => fleet.Events.All.FirstOrDefault(note => note.StartsWith(verb, StringComparison.Ordinal))?[verb.Length..];
        }
    }

    [SkippableFact]
    public async Task The_JavaScript_client_connects_and_reconnects_without_sticky_sessions()
    {
        Skip.If(client.Problem is not null, client.Problem);
        await using var fleet = new BalancedFleet();
        await fleet.InitializeAsync();
        using var proxy = new RoundRobinProxy(fleet.Worker(0), fleet.Worker(1));
        var script = client.Files.Write("balanced.js", """
            const { HubConnectionBuilder, HttpTransportType, LogLevel } = require("@microsoft/signalr");
            const [url, token] = process.argv.slice(2);
            async function connect(path, options) {
                const hub = new HubConnectionBuilder().withUrl(url + path, { accessTokenFactory: () => token, ...options })
                    .withAutomaticReconnect().configureLogging(LogLevel.None).build();
                hub.serverTimeoutInMilliseconds = 600000;
                await hub.start();
                return hub;
            }
            (async () => {
                const test = await connect("/base/test");
                const seen = [await test.invoke("Node")];
                const reconnected = new Promise(resolve => test.onreconnected(resolve));
                await test.send("Note", "cut");
                await reconnected;
                const secure = await connect("/secure");
                const direct = await connect("/test", { skipNegotiation: true, transport: HttpTransportType.WebSockets });
                console.log([...seen, await test.invoke("Node"), await secure.invoke("User"), await direct.invoke("Node")].join(" "));
                process.exit(0);
            })();
            """);

        var run = Tools.RunNodeAsync(client.Files.Root, script, proxy.Url, HubFleet.TokenOf("ann"));
        await Eventually.HoldsAsync(() => run.IsCompleted || fleet.Events.All.Contains("cut"), "the script has connected");
        proxy.Cut();

        var (_, output) = await run;
        Assert.Contains("worker-2 worker-2 ann worker-1", output, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task A_page_of_another_origin_connects_through_the_manager_with_a_token()
    {
        Skip.If(client.Problem is not null, client.Problem);
        Skip.IfNot(Tools.Has("chromium"), "needs Chromium");
        await using var fleet = await HubFleet.StartAsync();
        var library = await File.ReadAllTextAsync(Path.Combine(client.Files.Root, "node_modules/@microsoft/signalr/dist/browser/signalr.min.js"));
        var outcome = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using var site = builder.Build();
        site.Run(http =>
        {
            if (http.Request.Query.TryGetValue("outcome", out var text))
                outcome.TrySetResult(text);
            http.Response.ContentType = "text/html; charset=utf-8";
            return http.Response.WriteAsync($$"""
                <script>{{library}}
                </script>
                <script>
                const hub = new signalR.HubConnectionBuilder().withUrl("{{fleet.Manager}}/secure", { accessTokenFactory: () => "{{HubFleet.TokenOf("ann")}}" }).build();
                hub.start().then(() => hub.invoke("User")).catch(String).then(text => fetch("/?outcome=" + encodeURIComponent(text)));
                </script>
                """);
        });
        await site.StartAsync();

        using var browser = Tools.Start(
            "chromium", client.Files.Root, "--headless", "--no-sandbox", "--disable-gpu", "--no-first-run", "--disable-background-networking", "--disable-component-update",
            "--disable-sync", "--remote-debugging-port=0", $"--user-data-dir={Path.Combine(client.Files.Root, "profile")}", site.Urls.Single().Replace("127.0.0.1", "localhost", StringComparison.Ordinal));
        try
        {
            Assert.Equal("ann", await outcome.Task.WaitAsync(Eventually.Limit));
        }
        finally
        {
            browser.Kill(entireProcessTree: true);
            await browser.WaitForExitAsync();
        }
    }
}
