using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.FleetTests.PostgreSql;

/// <summary>Bids 1, 2, 3 and so on for lots of its own. As the sample's page does, it repeats a call that has no reply.</summary>
internal sealed class Bidder(AuctionInstances instances, string user, int firstLot) : IAsyncDisposable
{
    private const int BidsPerLot = 40;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private HubConnection? _connection;
    private int _total;

    /// <summary>The number of acknowledged bids for each lot.</summary>
    public ConcurrentDictionary<int, int> Acknowledged { get; } = [];

    public int Total => Volatile.Read(ref _total);

    public string? LastFailure { get; private set; }

    public async Task BidAsync(CancellationToken stop)
    {
        for (var (lot, amount) = (firstLot, 1); !stop.IsCancellationRequested;)
        {
            object[] arguments = [lot, amount, Guid.NewGuid().ToString()];

            // A lot is sold to the last bidder if the fleet takes very long to recover.
            var refusal = await CallAsync(hub => hub.InvokeCoreAsync<string?>("Bid", arguments, CancellationToken.None));
            Assert.True(refusal is null or "This lot is sold.", refusal);
            if (refusal is null)
                (Acknowledged[lot], _total) = (amount, _total + 1);
            (lot, amount) = refusal is null && amount < BidsPerLot ? (lot, amount + 1) : (lot + 1, 1);
            await Task.Delay(Pause, CancellationToken.None);
        }
    }

    /// <summary>Returns the saved state of a lot. A watch streams a snapshot first.</summary>
    public async Task<JsonElement> LookAsync(int lot) =>
        (await CallAsync(hub => hub.StreamAsync<JsonElement>("Watch", lot).FirstAsync().AsTask()))[0].GetProperty("value").GetProperty("lot");

    public ValueTask DisposeAsync() => _connection?.DisposeAsync() ?? default;

    private async Task<T> CallAsync<T>(Func<HubConnection, Task<T>> call)
    {
        T result = default!;
        await Eventually.HoldsAsync(
            async () =>
            {
                try
                {
                    if (_connection?.State != HubConnectionState.Connected)
                        await ConnectAsync();
                    result = await call(_connection!);
                    return true;
                }
                catch (Exception failure)
                {
                    LastFailure = failure.Message;
                    return false;
                }
            },
            () => $"{user} gets a reply: {LastFailure}\n{instances.Context()}");
        return result;
    }

    private async Task ConnectAsync()
    {
        await DisposeAsync();
        var ready = instances.Ready;
        _connection = new HubConnectionBuilder()
            .WithUrl($"http://127.0.0.1:{ready[firstLot % ready.Count].BusinessPorts[0]}/auction", HttpTransportType.WebSockets, options =>
            {
                options.SkipNegotiation = true;
                options.AccessTokenProvider = () => Task.FromResult<string?>(instances.TokenOf(user));
            })
            .Build();
        await _connection.StartAsync();
    }
}
