using System.Text;
using ClusterActors.Client;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Rooms.Storage;
using ClusterActors.Store.Log;

namespace ClusterActors.Node.Operator.Backups.Files;

/// <summary>The segments of overwritten rooms that the file does not have. No restored record names them, so no room removes them.</summary>
/// <param name="fleet">The fleet, whose rooms must be held.</param>
/// <param name="file">The file.</param>
/// <param name="sources">Its stores that go to the fleet store.</param>
internal sealed class NewerSegments(TransferFleet fleet, ExportFile file, IReadOnlyList<ExportedStore> sources)
{
    private const int MaxBatch = 1000;

    private static readonly byte[] Prefix = Encoding.UTF8.GetBytes($"$rooms/state/{SegmentRecords.Type}/");

    /// <exception cref="TransferException">The fleet store cannot be read or written.</exception>
    public async Task RemoveAsync(CancellationToken cancellation)
    {
        var unknown = await ListAsync(cancellation);
        if (unknown.Count == 0)
            return;
        var byRoom = unknown.ToLookup(RoomKeyOf, StringComparer.Ordinal);
        List<string> ofRestored = [];
        foreach (var source in sources)
        {
            await foreach (var entry in file.ReadAsync(source, cancellation))
            {
                if (!ReservedEntries.IsRecord(entry.Utf8Key.Span) || entry.RemainingMs(fleet.Console.Time) <= 0)
                    continue;
                unknown.Remove(entry.Key);
                ofRestored.AddRange(byRoom[entry.Key]);
            }
        }

        await using var target = new ImportTarget(fleet, origin: null);
        foreach (var batch in ofRestored.Where(unknown.Contains).Chunk(MaxBatch))
            await target.RemoveAsync(batch, cancellation);
    }

    /// <summary>Returns the key of a segment's room, which is the segment's tag. See <see cref="SegmentRecords.KeyOf"/>.</summary>
    private static string RoomKeyOf(string segment) => segment.LastIndexOf('}') is var end && end > Prefix.Length ? segment[(Prefix.Length + 1)..end] : "";

    /// <summary>Adds the segments of a page. Returns the key after which the next page begins, or null if no segment can follow.</summary>
    private static byte[]? Add(ReadOnlySpan<byte> page, HashSet<string> segments)
    {
        var last = ReadOnlySpan<byte>.Empty;
        while (!page.IsEmpty)
        {
            if (RecordReader.TryRead(ref page, out var record, out var reason) != RecordStatus.Done)
                throw new TransferException($"A worker has sent an invalid entry: {reason ?? "it is truncated"}");
            last = record.Key;
            if (last.StartsWith(Prefix))
                segments.Add(Encoding.UTF8.GetString(last));
        }

        return last.IsEmpty ? null : last.StartsWith(Prefix) ? last.ToArray() : last.SequenceCompareTo(Prefix) < 0 ? Prefix : null;
    }

    private async Task<HashSet<string>> ListAsync(CancellationToken cancellation)
    {
        for (var since = fleet.Console.Time.GetTimestamp(); ;)
        {
            try
            {
                var view = await fleet.DataAsync(cancellation);
                var segments = new HashSet<string>(StringComparer.Ordinal);
                foreach (var name in view.Database is null ? view.Partitions.Select(partition => partition.Name) : [FleetPartitions.NameOf(0)])
                    segments.UnionWith(await StoreReadException.WrapAsync(name, ListAsync(view, name, cancellation)));
                return segments;
            }
            catch (StoreReadException failure)
            {
                if (!await fleet.PauseAsync(since, cancellation))
                    throw new TransferException($"Cannot read {failure.Store}: {failure.Message}.", failure);
            }
        }
    }

    private async Task<HashSet<string>> ListAsync(DataView view, string partition, CancellationToken cancellation)
    {
        await using var reader = await OriginReader.OpenAsync(
            FleetExport.PrimaryOf(view, partition).Address, partition, fleet.Console.By, fleet.Settings, fleet.Console.Time, cancellation);

        // A database sorts all keys before its first page, and sends every page.
        if (view.Database is not null)
            reader.ExtraPageTime = fleet.Wait;
        var segments = new HashSet<string>(StringComparer.Ordinal);
        for (byte[]? after = []; after is not null;)
            after = Add((await reader.ReadAsync(after, cancellation)).Records.Span, segments);
        return segments;
    }
}
