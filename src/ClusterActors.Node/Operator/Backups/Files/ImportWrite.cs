using ClusterActors.Protocol.Data;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>An entry to write, and the condition for that.</summary>
internal readonly record struct ImportWrite(FileEntry Entry, EntryCondition Condition);

/// <summary>What a store has for the key of an entry, and the write that brings the entry in unless that has changed meanwhile.</summary>
internal readonly record struct Comparison(Presence Presence, ImportWrite Write)
{
    public static Comparison Absent(FileEntry entry) => new(Presence.Absent, new ImportWrite(entry, EntryCondition.Absent));
}

/// <summary>What a store has for the key of an entry.</summary>
internal enum Presence
{
    /// <summary>No value, or one of which the write loses nothing.</summary>
    Absent,

    Identical,
    Different,

    /// <summary>A value that the fleet has made up for lack of the file's. It is no collision to replace it.</summary>
    Placeholder,
}
