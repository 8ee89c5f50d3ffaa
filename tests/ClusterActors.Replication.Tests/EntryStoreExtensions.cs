using ClusterActors.Store.Entries;

namespace ClusterActors.Replication.Tests;

internal static class EntryStoreExtensions
{
    public static Entry? Get(this EntryStore store, ReadOnlySpan<byte> key)
    {
        store.TryGet(key, mayBlock: true, out var entry);
        return entry;
    }
}
