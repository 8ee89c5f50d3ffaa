using System.Runtime.CompilerServices;

namespace ClusterActors.Rooms.Watching;

/// <summary>The JSON of a history entry that the hubs of this worker send to several pages as one object. Thread-safe.</summary>
/// <remarks>Only streams that pass none of the application's code share entries, so nothing can change one between two writes.</remarks>
internal sealed class SharedEntry
{
    private sealed record Written(object Writer, byte[] Json);

    // A field in the public records would become part of their equality and their contracts.
    private static readonly ConditionalWeakTable<object, SharedEntry> Entries = [];

    private volatile Written? _written;

    /// <summary>Marks an entry as shared.</summary>
    public static void Add(object entry) => Entries.Add(entry, new SharedEntry());

    /// <summary>Returns the JSON of an entry. A shared one is serialized only for the first page.</summary>
    public static byte[] JsonOf<TWriter, TEntry>(TEntry entry, TWriter writer, Func<TWriter, TEntry, byte[]> write)
        where TWriter : class
        where TEntry : class
    {
        if (!Entries.TryGetValue(entry, out var shared))
            return write(writer, entry);
        if (shared._written is not { } written || written.Writer != writer)
            shared._written = written = new Written(writer, write(writer, entry));
        return written.Json;
    }
}
