using ClusterActors.Client;

namespace ClusterActors.FormatWriter.Contents;

/// <summary>The entries of the worker's local store.</summary>
public sealed class LocalEntries : Content
{
    /// <summary>Connects to the local store of the node at a cluster port, as soon as that serves.</summary>
    public static async Task<DataClient> ConnectAsync(int clusterPort)
    {
        await using var managers = new ManagerClient([new ServerAddress("127.0.0.1", clusterPort)]);
        DataClient? client = null;
        await Retry.UntilItWorksAsync(async () =>
        {
            if (client is not null)
                await client.DisposeAsync();
            client = new DataClient(await new FleetClient(managers).ConnectAsync(origin: WritingNode.Name));
            await client.GetAsync(Entries.Prefix);
        });
        return client!;
    }

    public override Task WriteBeforeStopAsync(WritingNode node) => WriteAsync(node, Entries.BeforeStop);

    public override Task WriteBeforeCrashAsync(WritingNode node) => WriteAsync(node, Entries.BeforeCrash);

    private static async Task WriteAsync(WritingNode node, IEnumerable<EntryWrite> writes)
    {
        if (node.Database is not null)
            return;
        await using var client = await ConnectAsync(WritingNode.ClusterPort);
        foreach (var (key, value, lifetime) in writes)
        {
            if (value is null)
                await client.RemoveAsync(key);
            else
                await client.PutAsync(key, value, lifetime: lifetime);
        }
    }
}
