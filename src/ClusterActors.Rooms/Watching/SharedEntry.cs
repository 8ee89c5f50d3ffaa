namespace ClusterActors.Rooms.Watching;

/// <summary>Binary API for the hub package of version 0.11. No entry is shared, because the application's serializer writes it for each reader.</summary>
internal static class SharedEntry
{
    public static byte[] JsonOf<TWriter, TEntry>(TEntry entry, TWriter writer, Func<TWriter, TEntry, byte[]> write)
        where TWriter : class
        where TEntry : class => write(writer, entry);
}
