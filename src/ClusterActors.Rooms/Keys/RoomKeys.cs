using System.Collections.Concurrent;
using System.Text.Json;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Keys;

/// <summary>Reads, writes and removes the segments of a room's <see cref="KeyTable"/>. It belongs to one <see cref="Lifecycle.RoomActor"/>.</summary>
/// <remarks>
/// The segments are <see cref="SegmentRecords"/>, so backups have them. Each has a random id and expires by itself. One that no
/// record names, as after a crash, a restore or the write of a replaced actor, is therefore harmless (R4).
/// </remarks>
internal sealed class RoomKeys(RoomContext context, RoomType type, RoomKey room, KeyTable table)
{
    /// <summary>The record of a segment. The name of its member is part of the stored format.</summary>
    private sealed record Content(byte[] Keys);

    /// <summary>Segments on their way to the store. The task never fails. Those that have arrived have a version.</summary>
    private sealed record Transfer(List<KeySegment> Segments, Task Ended);

    // From this size on, the recent keys are written to a segment while the room goes on saving.
    private const int CutBytes = 2 * 1024;

    // Beyond this size they do not fit into the record, whose write then waits for the segment.
    private const int MaxRecentBytes = 16 * 1024;

    private const int ParallelReads = 16;
    private const string Series = "keys";

    // A segment outlives its keys by this much, which allows for clocks that differ.
    private static readonly TimeSpan Margin = TimeSpan.FromHours(1);

    private readonly ConcurrentDictionary<long, string> _versions = new();
    private readonly HashSet<long> _named = [];
    private Transfer? _transfer;
    private StoredKeys? _saved;

    public KeyTable Table => table;

    /// <summary>Completes when the store has all segments that <see cref="Save"/> has named. Once it has failed, no record may be written.</summary>
    public Task Written { get; private set; } = Task.CompletedTask;

    /// <summary>Reads the keys of a record and of its segments.</summary>
    public static async Task<RoomKeys> LoadAsync(RoomContext context, RoomType type, RoomKey room, StoredKeys stored, CancellationToken cancellation)
    {
        var now = context.Node.Now;
        var found = new ConcurrentDictionary<long, List<UsedKey>>();
        var versions = new ConcurrentDictionary<long, string>();
        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelReads, CancellationToken = cancellation };
        await Parallel.ForEachAsync(stored.Segments.Where(name => name.Expires > now), options, async (name, token) =>
        {
            if (await context.Node.Store.ReadAsync(SegmentRecords.KeyOf(room, Series, name.Id), token).ConfigureAwait(false) is { } record
                && TryRead(record) is { } keys)
            {
                found[name.Id] = keys;
                versions[name.Id] = record.Version;
            }
        }).ConfigureAwait(false);

        var loaded = new RoomKeys(context, type, room, KeyTable.Load(stored, found, now));
        foreach (var (id, version) in versions)
            loaded._versions[id] = version;
        loaded._named.UnionWith(versions.Keys);
        return loaded;
    }

    /// <summary>Returns the keys for the record that is written next, after <see cref="Written"/>.</summary>
    /// <param name="committed">The keys of the last record that was written.</param>
    public StoredKeys? Save(StoredKeys? committed)
    {
        RemoveReplaced(committed);
        if (_transfer is { Ended.IsCompleted: true } ended)
        {
            _transfer = null;
            if (ended.Segments.TrueForAll(segment => _versions.ContainsKey(segment.Name.Id)))
                Adopt(ended.Segments);
        }

        if (table.RecentBytes > MaxRecentBytes)
        {
            var segments = table.Cut(Random.Shared.NextInt64);
            Written = Task.WhenAll(Written, WriteAsync(segments));
            Adopt(segments);
        }
        else if (table.RecentBytes > CutBytes && _transfer is null)
        {
            var segments = table.Cut(Random.Shared.NextInt64);
            _transfer = new Transfer(segments, TryWriteAsync(segments));
        }

        return _saved = table.ToStored(context.Node.Now);
    }

    private static List<UsedKey>? TryRead(StoredRoom record)
    {
        try
        {
            return JsonSerializer.Deserialize<Content>(record.Json.Span, RoomRelations.Format) is { } content ? UsedKey.ReadAll(content.Keys) : null;
        }
        catch (Exception failure) when (failure is JsonException or FormatException)
        {
            // It counts as lost, which the calls that need it report.
            return null;
        }
    }

    private void Adopt(List<KeySegment> segments)
    {
        table.Adopt(segments);
        _named.UnionWith(segments.Select(segment => segment.Name.Id));
    }

    /// <summary>Removes the segments that no record will name again.</summary>
    private void RemoveReplaced(StoredKeys? committed)
    {
        // After a write that has failed, the table may need segments that the committed record does not name.
        if (_named.Count <= (committed?.Segments.Length ?? 0) || !ReferenceEquals(committed, _saved))
            return;
        foreach (var id in _named.Except(committed?.Segments.Select(name => name.Id) ?? []).ToList())
        {
            _named.Remove(id);
            if (_versions.TryRemove(id, out var version))
                _ = RemoveAsync(id, version);
        }
    }

    private Task WriteAsync(List<KeySegment> segments) => Task.WhenAll([.. segments.Select(WriteAsync)]);

    private async Task WriteAsync(KeySegment segment)
    {
        var (id, expires) = segment.Name;
        var json = JsonSerializer.SerializeToUtf8Bytes(new Content(UsedKey.WriteAll(segment.Keys)), RoomRelations.Format);
        var lifetime = TimeSpan.FromMilliseconds(Math.Max(expires - context.Node.Now, 0)) + Margin;
        using var timeout = context.Clock.NewTimeout(context.Options.CurrentCallTimeout);
        var store = context.Node.Store;
        _versions[id] = await store.TryWriteAsync(SegmentRecords.KeyOf(room, Series, id), json, expected: null, lifetime, timeout.Token).ConfigureAwait(false)
            ?? throw new InvalidOperationException("The store already has a new segment of the room's keys.");
    }

    private async Task TryWriteAsync(List<KeySegment> segments)
    {
        try
        {
            await WriteAsync(segments).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            context.Monitor.Failed(type, room.Id, "keys", $"{failure.Message} No key is lost, and it is tried again with the next save.");
        }
    }

    private async Task RemoveAsync(long id, string version)
    {
        try
        {
            using var timeout = context.Clock.NewTimeout(context.Options.CurrentCallTimeout);
            await SegmentRecords.TryRemoveAsync(context.Node.Store, SegmentRecords.KeyOf(room, Series, id), version, timeout.Token).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            context.Monitor.Failed(type, room.Id, "keys", $"{failure.Message} An old copy of some keys stays in the store until it expires.");
        }
    }
}
