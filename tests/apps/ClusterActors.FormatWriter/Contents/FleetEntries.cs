namespace ClusterActors.FormatWriter.Contents;

/// <summary>The entries of the fleet store, and a counter.</summary>
public sealed class FleetEntries : Content
{
    public override Task WriteBeforeStopAsync(WritingNode node) => WriteAsync(node.Get<IFleetStore>(), Entries.BeforeStop);

    public override Task WriteBeforeCrashAsync(WritingNode node) => WriteAsync(node.Get<IFleetStore>(), Entries.BeforeCrash);

    private static async Task WriteAsync(IFleetStore store, IEnumerable<EntryWrite> writes)
    {
        foreach (var (key, value, lifetime) in writes)
        {
            if (value is null)
                await store.RemoveAsync(key);
            else
                await store.PutAsync(key, value, lifetime);
        }

        await store.AddAsync("counter", 21);
    }
}
