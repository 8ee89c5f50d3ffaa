using ClusterActors.Core.Configuration;

namespace ClusterActors.FleetTests.Life;

/// <summary>Clients that are saved to the fleet store and to a room when they disconnect, as the players of a game are.</summary>
internal sealed class LifePlayers(LifeFleet fleet, LifeJournal journal) : IAsyncDisposable
{
    private const int PlayersPerWorker = 8;
    private const int SlowSaveMilliseconds = 3000;

    private readonly List<LifeClient> _clients = [];
    private readonly List<string> _names = [];

    /// <summary>Connects players to nodes that are about to stop. The first worker saves slowly, so that the others could leave before it.</summary>
    public async Task JoinAsync(IEnumerable<LifeRun> nodes)
    {
        foreach (var (position, node) in nodes.Where(node => node.Role != NodeRole.Manager).Index())
        {
            for (var number = 0; number < PlayersPerWorker; number++)
            {
                _names.Add($"player-{fleet.Runs.Count}-{node.Name}-{number}");
                var client = await ConnectAsync(node);
                Assert.Equal(["ok"], await client.RunAsync($"play {_names[^1]} {(position == 0 ? SlowSaveMilliseconds : 0)}"));
            }
        }
    }

    public async Task AssertSavedOnceAsync()
    {
        var client = await ConnectAsync(fleet.Workers.First());
        var wrong = new List<string>();
        foreach (var counter in _names.SelectMany(name => new[] { $"store {name}", $"room {name}" }))
        {
            string[] reply = [];
            await journal.UntilAsync(async () => (reply = await client.RunAsync($"{counter} 0"))[0] == "ok" ? null : $"{counter}: {string.Join(' ', reply)}");
            if (reply[1] != "1")
                wrong.Add($"{counter} = {reply[1]}");
        }

        Assert.True(wrong.Count == 0, $"{wrong.Count} of {2 * _names.Count} last saves are lost or doubled: {string.Join(", ", wrong)}");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var client in _clients)
            await client.DisposeAsync();
    }

    private async Task<LifeClient> ConnectAsync(LifeRun node)
    {
        await journal.UntilAsync(async () =>
        {
            _clients.Add(new LifeClient(fleet.Plan.HasHubs, CancellationToken.None));
            return await _clients[^1].TryConnectAsync(node) ? null : $"{node.Name} refuses a client";
        });
        return _clients[^1];
    }
}
