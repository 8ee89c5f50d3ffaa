using System.Security.Cryptography;
using System.Text.Json;
using ClusterActors.Replication.Rules;
using ClusterActors.Store.Files;
using ClusterActors.Store.Log;

namespace ClusterActors.Replication.Disk;

/// <summary>
/// Reads and writes a store's metadata in <c>origin.json</c>: its random id, which tells a wiped disk from the old one; the
/// newest term that it started or, as a replica, accepted; and the in-sync replicas (rules B1, B3, B6 and B10). Every method
/// blocks on the disk.
/// </summary>
internal static class StoreFile
{
    private const string Name = "origin.json";
    private const int MaxBytes = 16 * 1024;

    public static DurableFile In(string directory) => new(Path.Combine(directory, Name), MaxBytes);

    /// <summary>Creates the metadata of a new store.</summary>
    public static StoreMetadata New() => new(Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16)), default, 0, null, null);

    /// <exception cref="IOException">Access is denied, or the process lacks descriptors or memory.</exception>
    public static Stored<StoreMetadata> Load(DurableFile file) => SealedJson.Load(file, Read, Write).ThrowIfObstructed();

    /// <summary>Writes the file durably.</summary>
    /// <exception cref="IOException">The write failed.</exception>
    /// <exception cref="UnauthorizedAccessException">Access is denied.</exception>
    public static void Save(DurableFile file, StoreMetadata metadata) => file.Write(Write(metadata));

    /// <summary>Parses what <see cref="Write"/> has returned, and a checksum has protected since.</summary>
    public static StoreMetadata Parse(ReadOnlyMemory<byte> bytes)
    {
        using var document = JsonDocument.Parse(bytes);
        return Read(document.RootElement);
    }

    /// <summary>Unused members are omitted, so that the file of a standalone server keeps its original format.</summary>
    public static byte[] Write(StoreMetadata metadata) => SealedJson.Write(json =>
    {
        json.WriteString("store", metadata.Store);
        json.WriteNumber("ownership", metadata.Term.Ownership);
        json.WriteNumber("start", metadata.Term.Start);
        if (metadata.Promised > 0)
            json.WriteNumber("promised", metadata.Promised);
        if (metadata.Set is not null || metadata.Next is not null)
        {
            json.WriteSet("set", metadata.Set);
            json.WriteSet("next", metadata.Next);
        }
    });

    private static StoreMetadata Read(JsonElement root) => new(
        root.Text("store"),
        new LogTerm(root.Whole("ownership", 0, long.MaxValue), root.Whole("start", 0, long.MaxValue)),
        root.TryGetProperty("promised", out _) ? root.Whole("promised", 1, long.MaxValue) : 0,
        ReadSet(root, "set"),
        ReadSet(root, "next"));

    private static ReplicaSet? ReadSet(JsonElement root, string name) =>
        root.TryGetProperty(name, out _) && root.OrNull(name) is { } set ? set.ReadSet() : null;
}
