using System.Collections.Concurrent;
using Xunit.Abstractions;

namespace ClusterActors.FleetTests.Data.FleetStore;

/// <summary>Values so large that a few of them fill the windows of the links and the segments of the log.</summary>
public sealed class LargeValueSpecs(ITestOutputHelper output)
{
    private const int Clients = 24;
    private const int ValueBytes = 256 * 1024;
    private const int WritesPerPhase = 150;

    private readonly ConcurrentDictionary<string, int> _acknowledged = new();
    private int _writes;

    [Fact]
    public async Task A_worker_that_stops_reading_its_links_under_load_catches_up_and_loses_nothing()
    {
        await using var fleet = StoreFleet.OfWorkers(output, workers: 3, voters: 3);
        await fleet.StartWholeAsync();
        using var stop = new CancellationTokenSource();
        var clients = Task.WhenAll(Enumerable.Range(0, Clients).Select(number => WriteAsync(fleet.PlaceOf(fleet[number % 2]), $"large-{number}", stop.Token)));

        await WritesContinueAsync();
        await fleet[2].PauseAsync();
        await WritesContinueAsync();
        fleet[2].Send(Signal.Continue);
        await WritesContinueAsync();
        await stop.CancelAsync();
        await clients;

        await fleet.IsWholeAsync();
        await fleet.WriteAsync(fleet[2], "last");
        await using var reader = await DataClient.ConnectAsync(fleet.PlaceOf(fleet[2]));
        foreach (var (key, round) in _acknowledged)
            Assert.InRange(BitConverter.ToInt32((await reader.GetAsync(key)).Value.Span), round, int.MaxValue);

        Task WritesContinueAsync()
        {
            var wanted = Volatile.Read(ref _writes) + WritesPerPhase;
            return Eventually.HoldsAsync(
                () => Task.FromResult(Volatile.Read(ref _writes) >= wanted),
                () => $"{wanted} writes are acknowledged\n{fleet.Context()}");
        }
    }

    // A write with an unknown outcome may take effect after the next one, so the client then continues with another key.
    private async Task WriteAsync(DataPlace worker, string key, CancellationToken stop)
    {
        await using var client = await DataClient.ConnectAsync(worker);
        for (var round = 0; !stop.IsCancellationRequested; round++)
        {
            var value = new byte[ValueBytes];
            BitConverter.TryWriteBytes(value, round);
            if (!(await client.PutAsync(key, value)).IsOk)
            {
                key += "+";
                continue;
            }

            _acknowledged[key] = round;
            Interlocked.Increment(ref _writes);
        }
    }
}
