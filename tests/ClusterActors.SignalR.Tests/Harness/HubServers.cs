using ClusterActors.Client;
using ClusterActors.Protocol.Messages;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests.Harness;

/// <summary>Two servers with the test hubs. The same tests run on each way to host them.</summary>
public abstract class HubServers : IAsyncLifetime, IAsyncDisposable
{
    public HubEvents Events { get; } = new();

    /// <summary>The URL for a client that may get any server.</summary>
    public abstract string Manager { get; }

    /// <summary>The cluster port of the manager.</summary>
    public abstract int ManagerPort { get; }

    public abstract string Worker(int index);

    public abstract IServiceProvider ServicesOf(int worker);

    public IHubContext<TestHub> ContextOf(int worker) => ServicesOf(worker).GetRequiredService<IHubContext<TestHub>>();

    public IHubPresence<TestHub> PresenceOf(int worker) => ServicesOf(worker).GetRequiredService<IHubPresence<TestHub>>();

    /// <summary>Connects to <see cref="TestHub"/> on one worker.</summary>
    public Task<HubClient> ConnectAsync(int worker, string? user = null, bool messagePack = false) =>
        HubClient.ConnectAsync($"{Worker(worker)}/test", user is null ? null : HubFleet.TokenOf(user), messagePack);

    public ManagerClient ConnectToManager() => new([new ServerAddress("127.0.0.1", ManagerPort)]);

    public async Task DrainAsync(string node, bool on = true)
    {
        await using var manager = ConnectToManager();
        using var limit = new CancellationTokenSource(Eventually.Limit);
        while (!await TryCommandAsync(manager, node, new ServerCommand.Drain(on)))
            await Task.Delay(10, limit.Token);
        while ((await manager.ViewAsync(limit.Token)).Nodes.Single(server => server.Node == node).State != (on ? ServerState.Draining : ServerState.Up))
            await Task.Delay(10, limit.Token);
    }

    public abstract Task InitializeAsync();

    public abstract Task DisposeAsync();

    async ValueTask IAsyncDisposable.DisposeAsync()
    {
        await DisposeAsync();
        GC.SuppressFinalize(this);
    }

    // A worker is listed as up before it has acknowledged the leader, and a command waits only 3 s for that.
    private static async Task<bool> TryCommandAsync(ManagerClient manager, string node, ServerCommand command)
    {
        try
        {
            await manager.CommandAsync(node, command);
            return true;
        }
        catch (RequestRefusedException refusal) when (refusal.Message.Contains("has not acknowledged this leader", StringComparison.Ordinal))
        {
            return false;
        }
    }
}
