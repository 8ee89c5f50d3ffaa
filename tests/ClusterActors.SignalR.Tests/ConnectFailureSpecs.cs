using System.Collections.Concurrent;
using System.Diagnostics;
using ClusterActors.SignalR.Connections;
using ClusterActors.SignalR.Kestrel;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR.Tests;

/// <summary>What a client learns when its hub's <c>OnConnectedAsync</c> throws, on both kinds of hub hosting.</summary>
[Trait("Category", "Slow")]
public class ConnectFailureSpecs
{
    public sealed class GateHub(ConcurrentQueue<string> calls) : Hub
    {
        public override Task OnConnectedAsync() => (string?)Context.GetHttpContext()!.Request.Query["fault"] switch
        {
            "ban" => throw new HubException("You are banned."),
            "rejects" or "stays" => BroadcastAsync(),
            _ => throw new InvalidOperationException("The secret database does not reply."),
        };

        public void Enter() => calls.Enqueue("enter");

        public override Task OnDisconnectedAsync(Exception? exception)
        {
            calls.Enqueue("disconnected");
            return Task.CompletedTask;
        }

        private async Task BroadcastAsync()
        {
            await Clients.All.SendAsync("on", "a secret broadcast");
            if (Context.GetHttpContext()!.Request.Query["fault"] == "stays")
                await Task.Delay(Timeout.Infinite, Context.ConnectionAborted);
            throw new FormatException("The key is malformed.");
        }
    }

    /// <summary>Runs the steps that its client's query lists, once the test lets it begin.</summary>
    public sealed class ScriptedHub(SemaphoreSlim begin, IHubUsers<ScriptedHub> users) : Hub
    {
        public override async Task OnConnectedAsync()
        {
            await begin.WaitAsync();
            foreach (var step in Context.GetHttpContext()!.Request.Query["steps"].ToString().Split(','))
            {
                await (step switch
                {
                    "all" => Clients.All.SendAsync(step),
                    "user" => Clients.User(Context.UserIdentifier!).SendAsync(step),
                    "id" => Clients.Clients([Context.ConnectionId]).SendAsync(step),
                    "caller" => Clients.Caller.SendAsync(step),
                    "abort" => Task.Run(Context.Abort),
                    "filter" => Task.CompletedTask,
                    "unawaited" => SendAndAbortAsync(step),
                    "disconnect" => Task.WhenAll(
                        users.DisconnectAsync(Context.UserIdentifier!, "Expired."), Task.Delay(Timeout.Infinite, Context.ConnectionAborted)),
                    "refuse" => throw new HubException("Expired."),
                    _ => throw new FormatException(),
                });
            }
        }

        private async Task SendAndAbortAsync(string target)
        {
            await Eventually.HoldsAsync(() => IHubSession.Find(Context.Features) is KestrelSession { MustDivert: false }, "the broadcast is held");
            var sending = Clients.Caller.SendAsync(target);
            Context.Abort();
            await sending;
        }
    }

    /// <summary>Aborts a connection after its steps, if its query asks for that.</summary>
    private sealed class AbortingFilter : IHubFilter
    {
        public async Task OnConnectedAsync(HubLifetimeContext context, Func<HubLifetimeContext, Task> next)
        {
            await next(context);
            if (context.Context.GetHttpContext()!.Request.Query["steps"].ToString().EndsWith(",filter", StringComparison.Ordinal))
                context.Context.Abort();
        }
    }

    private sealed class OneUser : IUserIdProvider
    {
        public string GetUserId(HubConnectionContext connection) => "ann";
    }

    private readonly ConcurrentQueue<string> _calls = new();

    [Fact]
    public async Task On_Kestrel_a_failure_allows_a_reconnect_and_a_refusal_does_not()
    {
        using var setup = new HubHost();
        using var files = new TemporaryFiles();
        var builder = WebFleet.CreateBuilder($"dataDirectory={files.Root}");
        builder.Logging.AddProvider(setup);
        builder.Services.AddSingleton(_calls).AddSignalR().AddClusterActors();
        await using var app = builder.Build();
        app.MapHub<GateHub>("/gate");
        await app.StartAsync();

        await CheckAsync(app, $"{app.Urls.Single()}/gate", setup);
    }

    [Fact]
    public async Task On_the_own_transport_a_failure_allows_a_reconnect_and_a_refusal_does_not()
    {
        using var setup = new HubHost();
        using var host = setup.Build(hubs => hubs.MapHub<GateHub>("/gate"), services => services.AddSingleton(_calls));
        await host.StartAsync();

        await CheckAsync(host, $"{setup.Url}/gate", setup);
    }

    [Fact]
    public async Task On_Kestrel_a_broadcast_during_a_connect_skips_a_rejected_client_and_reaches_one_whose_hub_stays_there()
    {
        await using var app = await new Deployment<GateHub>(Hosting.Kestrel) { Before = services => services.AddSingleton(_calls) }.StartAsync();

        using var staying = await RawHubClient.ConnectAsync($"{app.FirstHub}?fault=stays");
        Assert.Contains("secret", (await staying.ReceiveAsync()).GetRawText(), StringComparison.Ordinal);

        using var rejected = await RawHubClient.ConnectAsync($"{app.FirstHub}?fault=rejects");
        Assert.DoesNotContain("secret", await rejected.ReadToEndAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("user,all,abort", "user")]
    [InlineData("id,all,abort", "id")]
    [InlineData("all,user,all,refuse", "user")]
    [InlineData("user,all,user,fail", "user,user")]
    [InlineData("all,user,disconnect", "user")]
    [InlineData("user,all,user,caller,refuse", "user,user,caller")]
    [InlineData("all,caller,all,fail", "caller")]
    [InlineData("all,caller,abort", "caller")]
    [InlineData("all,unawaited", "unawaited")]
    [InlineData("all,caller,filter", "caller")]
    [InlineData("all,user,caller,abort", "user,caller")]
    public async Task On_Kestrel_a_rejection_drops_only_held_broadcasts_and_no_message_overtakes_another(string steps, string expected)
    {
        using var begin = new SemaphoreSlim(0);
        await using var app = await new Deployment<ScriptedHub>(Hosting.Kestrel)
        {
            Before = services => services.AddSingleton(begin).AddSingleton<IUserIdProvider>(new OneUser())
                .Configure<HubOptions>(options => options.AddFilter(new AbortingFilter())),
        }.StartAsync();
        List<string?> received = [];

        await Eventually.HoldsAsync(TryRunInTimeAsync, () => $"an attempt that receives {expected}, and not {string.Join(',', received)}");

        Assert.Equal(expected, string.Join(',', received));

        // A broadcast is held for only one second. On a busy machine the steps can take longer, and that attempt proves nothing.
        async Task<bool> TryRunInTimeAsync()
        {
            using var client = await RawHubClient.ConnectAsync($"{app.FirstHub}?steps={steps}");
            var watch = Stopwatch.StartNew();
            begin.Release();
            received.Clear();
            while ((await client.ReceiveAsync()).TryGetProperty("target", out var target))
                received.Add(target.GetString());
            return !received.Contains("all") || watch.Elapsed < TimeSpan.FromSeconds(0.9);
        }
    }

    [Fact]
    public async Task On_Kestrel_an_accepted_client_gets_the_messages_of_its_connect_in_order()
    {
        string[] steps = ["caller", "all", "caller", "user", "all", "caller"];
        using var begin = new SemaphoreSlim(1);
        await using var app = await new Deployment<ScriptedHub>(Hosting.Kestrel)
        {
            Before = services => services.AddSingleton(begin).AddSingleton<IUserIdProvider>(new OneUser()),
        }.StartAsync();

        using var client = await RawHubClient.ConnectAsync($"{app.FirstHub}?steps={string.Join(',', steps)}");

        foreach (var step in steps)
            Assert.Equal(step, (await client.ReceiveAsync()).GetProperty("target").GetString());
    }

    private async Task CheckAsync(IHost host, string url, HubHost setup)
    {
        using var failed = await RawHubClient.ConnectAsync(url);
        await failed.SendAsync(new { type = 1, target = "Enter", arguments = Array.Empty<object>() });
        await Eventually.HoldsAsync(
            () => setup.Warnings.Any(warning => warning.StartsWith("OnConnectedAsync of GateHub", StringComparison.Ordinal)), "the hub has failed");
        await host.Services.GetRequiredService<IHubContext<GateHub>>().Clients.All.SendAsync("on", "a secret broadcast");
        var received = await failed.ReadToEndAsync();
        var closes = received.Split('\x1e').Where(message => message.Contains("\"type\":7", StringComparison.Ordinal)).ToList();
        await using var banned = await HubClient.ConnectAsync($"{url}?fault=ban", reconnects: true);

        Assert.Contains("could not accept the connection", closes[0], StringComparison.Ordinal);
        Assert.All(closes, close => Assert.Contains("\"allowReconnect\":true", close, StringComparison.Ordinal));
        Assert.DoesNotContain("secret", received, StringComparison.Ordinal);
        Assert.EndsWith("You are banned.", (await banned.Closed)!.Message, StringComparison.Ordinal);
        await host.StopAsync();
        Assert.Empty(_calls);
    }
}
