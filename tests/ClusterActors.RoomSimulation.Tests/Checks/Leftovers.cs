using System.Text.Json;
using ClusterActors.Rooms;
using ClusterActors.Rooms.History;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.RoomSimulation.Tests.Application;
using ClusterActors.RoomSimulation.Tests.Engine;
using ClusterActors.RoomSimulation.Tests.Fleet;

namespace ClusterActors.RoomSimulation.Tests.Checks;

/// <summary>Lists what the store of a fleet at rest has without an owner. Records that expire by themselves do not count.</summary>
internal sealed class Leftovers(World world)
{
    private readonly Dictionary<RoomKey, RoomRecord> _records = world.Store.Records
        .Where(record => record.Key.Type[0] != '~')
        .ToDictionary(record => record.Key, record => world.Contents.RecordOf(record.Key));

    public IEnumerable<string> All => InRecords().Concat(InSegments()).Concat(InIndex())
        .Concat(world.Settings.Rooms.SelectMany(world.TableContents.Leftovers))
        .Select(what => $"Something is left in the store: {what}.");

    private IEnumerable<string> InRecords()
    {
        // The operator's deletion drops the undelivered calls of a room, and with them the ends of its streams.
        var mayHaveOpenStreams = world.Settings.Rooms.Any(room => world.Ledger[room].MayHaveDroppedWork);
        return
            from room in world.Settings.Rooms
            let record = _records.GetValueOrDefault(room) ?? RoomRecord.Empty
            where !record.Relations.Outgoing.IsEmpty || !record.Jobs.IsEmpty || !record.History.Garbage.IsEmpty || record.Tables.HasChores
                || record.Alarms.Values.Any(alarm => alarm.IsSetAside || !CatchUp.IsBeyondTheRun(alarm.Due))
                || (!mayHaveOpenStreams && record.Relations.Incoming.Any(stream => stream.EndedAt == 0))
            select $"the record of {room}{RecordText.Of(record)}";
    }

    /// <summary>Lists the stored entries that were erased, replaced, trimmed or deleted.</summary>
    private IEnumerable<string> InSegments()
    {
        var entries = world.Settings.Rooms
            .Where(room => _records.GetValueOrDefault(room)?.History.Id is { Length: > 0 })
            .ToDictionary(room => _records[room].History.Id, room => world.Ledger[room].Entries(world.Settings.KeptEntries));
        return
            from record in world.Store.Records
            where record.Key.Type == SegmentRecords.Type && !record.Key.Id.Contains("/keys/", StringComparison.Ordinal) && !TableContents.IsOfRows(record.Key)
            let segment = JsonSerializer.Deserialize<HistorySegment>(record.Value.Json.Span, RoomRelations.Format)!
            from item in segment.Items.Index()
            where !item.Item.IsErased
            let run = JsonSerializer.Deserialize<Line>(item.Item.Value, JsonSerializerOptions.Web)!.Run
            where entries.GetValueOrDefault(segment.Id)?.GetValueOrDefault(segment.First + item.Index) != run
            select $"entry {segment.First + item.Index} from {world.Ledger[run]}, in the segment that begins at {segment.First}";
    }

    // An ordinary entry that no record names is removed when it is due.
    private IEnumerable<string> InIndex() =>
        from entry in world.Store.Index
        let record = _records.GetValueOrDefault(entry.Room)
        where entry.Token != record?.Indexed?.Token && entry.Token != record?.Marker?.Token && IndexEntry.Of(entry) switch
        {
            IndexEntry.Wake => entry.Due < MachineClock.Epoch + world.Scheduler.Now,
            IndexEntry.Canary => !world.Operator.Release.HasProjection,
            IndexEntry.ProjectionMarker => world.Operator.Release.HasProjection,
            _ => true,
        }
        select StoreConnection.Describe(entry);
}
