using System.Runtime.CompilerServices;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>The table of contents of a verified export file.</summary>
/// <param name="Path">The file.</param>
/// <param name="Fleet">The header of a fleet's backup; null if the file holds one store.</param>
/// <param name="Stores">The partitions and local stores, in file order.</param>
/// <param name="Skipped">The stores that the export left out.</param>
internal sealed record ExportFile(string Path, FleetFileHeader? Fleet, IReadOnlyList<ExportedStore> Stores, IReadOnlyList<string> Skipped)
{
    private const int ProgressBytes = 16 * 1024 * 1024;

    /// <summary>Reads a whole file and verifies its checksums. Now and then, it calls <paramref name="progress"/> with the bytes that are done.</summary>
    /// <exception cref="EntryFileException">The file is invalid.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static async Task<ExportFile> VerifyAsync(string path, Action<long>? progress = null, CancellationToken cancellation = default)
    {
        await using var reader = EntryFileReader.Open(path);
        var first = await reader.ReadHeaderAsync(cancellation);
        var fleet = first as FleetFileHeader;
        var (stores, skipped) = (new List<ExportedStore>(), new List<string>());
        var reported = 0L;
        for (var i = 0; i < (fleet?.Sections ?? 1); i++)
        {
            var (offset, header) = fleet is null ? (0, first) : (reader.Offset, await reader.ReadHeaderAsync(cancellation));
            if (header is SkippedHeader left)
            {
                skipped.Add(left.Origin);
                continue;
            }

            while (await reader.ReadAsync(cancellation) is not null)
            {
                if (reader.Offset - reported >= ProgressBytes)
                    progress?.Invoke(reported = reader.Offset);
            }

            stores.Add(new ExportedStore((EntryFileHeader)header, reader.Count, offset));
        }

        await reader.ReadEndAsync(first, cancellation);
        return new ExportFile(path, fleet, stores, skipped);
    }

    /// <summary>Reads the entries of a store in key order.</summary>
    public async IAsyncEnumerable<FileEntry> ReadAsync(ExportedStore store, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await using var reader = EntryFileReader.Open(Path, store.Offset);
        if (await reader.ReadHeaderAsync(cancellation) != store.Header)
            throw new EntryFileException(Path, store.Offset, "the file was replaced during the import");
        while (await reader.ReadAsync(cancellation) is { } entry)
            yield return entry;
    }
}

/// <summary>A partition or local store in an <see cref="ExportFile"/>, with the number of its entries and the position of its header.</summary>
internal sealed record ExportedStore(EntryFileHeader Header, long Count, long Offset)
{
    public string Name => Header.Origin;

    public bool IsPartition => FleetPartitions.NumberOf(Name) is not null;
}
