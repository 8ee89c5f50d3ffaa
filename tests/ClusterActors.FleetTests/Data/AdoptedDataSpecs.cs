using ClusterActors.Client;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.FleetTests.Data;

/// <summary>What becomes of the data of a worker that is lost for good, as its clients and an operator see it.</summary>
public sealed class AdoptedDataSpecs
{
    private const int Entries = 1200;

    private static readonly string[] Settings = ["worker.handler=data", "worker.threads=2", "store.reserve=1MiB"];

    [Fact]
    public async Task The_store_of_a_lost_worker_is_adopted_served_under_its_name_exported_and_imported()
    {
        using var folder = new ScratchFolder();
        var file = Path.Combine(folder.Path, "worker-1.entries");
        await using var manager = await NodeProcess.RunManagerAsync();
        var workers = await Task.WhenAll(Enumerable.Range(1, 2).Select(i => NodeProcess.RunWorkerAsync($"worker-{i}", [manager.ClusterPort], Settings)));
        await using var heir = workers[1];
        await using (workers[0])
            await FillAsync(manager);

        var refused = await Assert.ThrowsAsync<RequestRefusedException>(() => ConnectAsync(manager, "worker-9"));
        Assert.Equal(FailureCode.NoCapacity, refused.Code);
        await OrderAsync(manager, "backup", "adopt", "worker-1", "--by", "worker-2");
        await HasAllAsync(manager, "worker-1", "worker-2");

        Assert.Contains("worker-2  export of worker-1: done, 1,202 entries", await OrderAsync(manager, "backup", "export", file, "--origin", "worker-1"), StringComparison.Ordinal);
        await using var fresh = await NodeProcess.RunWorkerAsync("worker-3", [manager.ClusterPort], Settings);
        await Fleet.SeesAsync(manager.Manager, "worker-3", ServerState.Up);
        Assert.Contains("worker-3  import into the data of worker-3: done, 1,202 entries written", await OrderAsync(manager, "backup", "import", file, "--origin", "worker-3"), StringComparison.Ordinal);
        await HasAllAsync(manager, "worker-3", "worker-3");

        // Done again it changes nothing, and may leave alone what is there.
        await using (var data = await ConnectAsync(manager, "worker-3"))
            await data.PutAsync("key-7", "newer");
        var again = await OrderAsync(manager, "backup", "import", file, "--origin", "worker-3", "--missing-only");
        Assert.Contains("done, no entry written, 1,202 already present", again, StringComparison.Ordinal);
        await using (var data = await ConnectAsync(manager, "worker-3"))
            Assert.Equal("newer", (await ReadAsync(() => data.GetAsync("key-7")))?.Text);
    }

    /// <summary>Writes to <c>worker-1</c> what its copy is to have.</summary>
    private static async Task FillAsync(NodeProcess manager)
    {
        await Eventually.HoldsAsync(() => IsAllocatedAsync(manager, "worker-1"), () => "the manager knows the store of worker-1");
        await using var data = await ConnectAsync(manager, "worker-1");
        await Eventually.HoldsAsync(async () => (await data.PutAsync("bytes", new byte[] { 0, 255, 10 })).Acks == AckLevel.One, () => "a write has a copy");
        await data.PutAsync("ends", "later", lifetime: TimeSpan.FromHours(1));

        // The primary continues alone while its replica is silent for 30 % of a lease.
        await Eventually.HoldsAsync(
            async () => (await Task.WhenAll(Enumerable.Range(0, Entries).Select(i => data.PutAsync($"key-{i}", $"value-{i}"))))
                .All(write => write.Acks == AckLevel.One),
            () => "all writes have a copy");
    }

    /// <summary>A worker is ready before the manager has its first report, and until then the manager refuses clients for its store.</summary>
    private static async Task<bool> IsAllocatedAsync(NodeProcess manager, string origin)
    {
        try
        {
            await using var data = await ConnectAsync(manager, origin);
            return true;
        }
        catch (RequestRefusedException refused) when (refused.Code == FailureCode.NoCapacity)
        {
            return false;
        }
    }

    private static async Task HasAllAsync(NodeProcess manager, string origin, string owner)
    {
        await using var managers = new ManagerClient([manager.Manager]);
        var connection = await new FleetClient(managers).ConnectAsync(origin: origin);
        Assert.Equal(owner, connection.Allocation.Node);
        await using var data = new ClusterActors.Client.DataClient(connection);
        var read = await ReadAsync(() => Task.WhenAll(Enumerable.Range(0, Entries).Select(i => data.GetAsync($"key-{i}"))));
        Assert.Equal(Enumerable.Range(0, Entries).Select(i => $"value-{i}"), read.Select(entry => entry?.Text));
        Assert.Equal([0, 255, 10], (await ReadAsync(() => data.GetAsync("bytes")))?.Value.ToArray());
        Assert.Equal("later", (await ReadAsync(() => data.GetAsync("ends")))?.Text);
    }

    /// <summary>Repeats a read that the primary refuses because its replica is late with the read lease.</summary>
    private static async Task<T> ReadAsync<T>(Func<Task<T>> read)
    {
        T result = default!;
        await Eventually.HoldsAsync(
            async () =>
            {
                try
                {
                    result = await read();
                    return true;
                }
                catch (DataRefusedException refused) when (refused.Code == DataCode.NotReady)
                {
                    return false;
                }
            },
            () => "the store serves reads");
        return result;
    }

    private static async Task<ClusterActors.Client.DataClient> ConnectAsync(NodeProcess manager, string origin)
    {
        await using var managers = new ManagerClient([manager.Manager]);
        return new ClusterActors.Client.DataClient(await new FleetClient(managers).ConnectAsync(origin: origin));
    }

    /// <summary>Calls the console, which must do what it is told.</summary>
    /// <returns>What it printed.</returns>
    private static async Task<string> OrderAsync(NodeProcess manager, params string[] arguments)
    {
        await using var call = NodeProcess.Start([.. arguments, "--manager", manager.Manager.ToString()]);
        var code = await call.EndAsync();
        Assert.True(code == 0, $"{string.Join(' ', arguments)} ended with {code}:\n{call.Output}");
        return call.Output;
    }
}
