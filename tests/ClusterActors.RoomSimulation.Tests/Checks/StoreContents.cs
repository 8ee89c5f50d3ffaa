using System.Text;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Projections;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;
using ClusterActors.RoomSimulation.Tests.Application;
using ClusterActors.RoomSimulation.Tests.Fleet;

namespace ClusterActors.RoomSimulation.Tests.Checks;

/// <summary>Checks after each change of the store that it has all that its records rely on. A crash at that moment would then lose nothing.</summary>
internal sealed class StoreContents(World world)
{
    private static readonly TimeSpan EmptyLifetime = TimeSpan.FromMinutes(30);

    private readonly Dictionary<RoomKey, (StoredRoom Stored, RoomRecord Record)> _parsed = [];
    private readonly Dictionary<AlarmEntry, Instance> _markers = [];

    public static RoomKey KeyOf(RoomKey room, SegmentName keys) => SegmentRecords.KeyOf(room, "keys", keys.Id);

    public RoomRecord RecordOf(RoomKey room)
    {
        if (world.Store.Read(room) is not { } stored)
            return RoomRecord.Empty;
        if (!_parsed.TryGetValue(room, out var last) || !last.Stored.Json.Span.SequenceEqual(stored.Json.Span))
            _parsed[room] = last = (stored, RoomRecordJson.Read(stored.Json, out _));
        return last.Record;
    }

    /// <summary>Checks the record of a room that has just been written.</summary>
    /// <param name="room">The room.</param>
    /// <param name="lifetime">After how long the record expires.</param>
    /// <param name="changedAt">The time on the writer's clock when it sent the record; <see langword="null"/> if that is unchanged.</param>
    public void NoteWritten(RoomKey room, TimeSpan? lifetime, long? changedAt)
    {
        var record = RecordOf(room);
        if (lifetime is not null && (record.State is not null || lifetime < EmptyLifetime + TimeSpan.FromMilliseconds(record.Keys?.Lifetime ?? 0)))
            Fail($"A record expires too early: that of {room} after {lifetime}.");
        if (changedAt is not { } now)
            return;
        CheckReceipts(room);
        CheckEntries(room, record);
        CheckKeys(room, record);
        if (world.Settings.IsAboutTables && world.Settings.Rooms.Contains(room))
            world.TableContents.Check(room);
        CheckWake(room, record, now);
        CheckWorkMarker(room, record);
        CheckProjectionMarker(room, record);
    }

    /// <summary>Checks a write of a segment of a room's keys (R4).</summary>
    public void NoteKeysWritten(RoomKey room, TimeSpan? lifetime)
    {
        if (lifetime is null)
            Fail($"A segment of the keys of {room} never expires.");
        CheckKeys(room, RecordOf(room));
    }

    public void NoteAdded(Instance instance, AlarmEntry entry)
    {
        if (IndexEntry.Of(entry) is IndexEntry.ProjectionMarker)
            _markers[entry] = instance;
    }

    public void NoteRemoved(Instance instance, AlarmEntry entry)
    {
        switch (IndexEntry.Of(entry))
        {
            case IndexEntry.Canary:
                world.Paths.Add(RarePath.RemovedCanary);
                break;
            case IndexEntry.ProjectionMarker:
                if (_markers.GetValueOrDefault(entry) != instance)
                    world.Paths.Add(RarePath.MarkerTakenOver);
                CheckProjectionMarker(entry.Room, RecordOf(entry.Room));
                break;
            default:
                CheckEntries(entry.Room, RecordOf(entry.Room));
                break;
        }
    }

    private void Fail(string violation) => world.Scheduler.Fail(violation);

    // R8.
    private void CheckReceipts(RoomKey room)
    {
        var json = Encoding.UTF8.GetString(world.Store.Read(room)!.Json.Span);
        if (json.Contains(Answer.OfQuery, StringComparison.Ordinal))
            Fail($"The record of {room} has the receipt of a query.");
        if (json.Contains(RoomReply.MarkType, StringComparison.Ordinal))
            world.Paths.Add(RarePath.Mark);
    }

    // R6 and R12.
    private void CheckEntries(RoomKey room, RoomRecord record)
    {
        foreach (var position in (ReadOnlySpan<IndexPosition?>)[record.Indexed, record.Marker])
        {
            if (position is not null && AlarmIndex.EntryOf(room, position) is var entry && !world.Store.Contains(entry))
                Fail($"The index lacks an entry that a record names: {StoreConnection.Describe(entry)}.");
        }
    }

    // R6. A segment that was removed is an empty one of a history.
    private void CheckKeys(RoomKey room, RoomRecord record)
    {
        foreach (var name in record.Keys?.Segments ?? [])
        {
            if (world.Store.Read(KeyOf(room, name))?.Json.Span.StartsWith("{\"keys\""u8) != true)
                Fail($"The store lacks a segment of keys that the record of {room} names.");
        }
    }

    // R13. The wake for work that is due already may wait for a room that is busy.
    private void CheckWake(RoomKey room, RoomRecord record, long now)
    {
        List<long> times =
        [
            .. record.Alarms.Values.Select(alarm => alarm.Due).Order().Take(1),
            .. record.Relations.Heads.Select(call => call.RetryAt),
        ];
        if (record.Indexed is null && (times.Count > 0 || !record.History.Garbage.IsEmpty || !record.Tables.Garbage.IsEmpty))
            Fail($"A record has work and names no wake: {room}{RecordText.Of(record)}.");

        // A job needs a wake only for its retry. Otherwise its marker finds it (R15).
        times.AddRange(record.Jobs.Values.Where(job => !job.IsGivenUp).Select(job => job.RetryAt));
        if (!world.Clocks.WereWrong && times.Exists(time => time > now + world.Clocks.LargestStep && !(time >= record.Indexed?.Due)))
            Fail($"A record names a wake that is later than its work: {room}{RecordText.Of(record)}.");
    }

    // R15.
    private void CheckWorkMarker(RoomKey room, RoomRecord record)
    {
        var needed = new IndexEntry.WorkMarker(
            new SetAsideCounts(
                record.Jobs.Values.Count(job => job.IsGivenUp),
                record.Relations.Outgoing.Count(call => call.IsSetAside),
                record.Alarms.Values.Count(alarm => alarm.IsSetAside)),
            HasActiveJobs: record.Jobs.Values.Any(job => !job.IsSetAside));
        var named = record.Marker is { } position ? IndexEntry.Of(AlarmIndex.EntryOf(room, position)) : new IndexEntry.WorkMarker(default, false);
        if (named != needed)
            Fail($"The marker of a record does not show its work: {room}{RecordText.Of(record)}.");
    }

    // R6 and R16.
    private void CheckProjectionMarker(RoomKey room, RoomRecord record)
    {
        if (record.Version == 0 || world.Store.Index.Any(entry => entry.Room == room && IndexEntry.Of(entry) is IndexEntry.ProjectionMarker))
            return;
        var highest = world.Store.Records.FirstOrDefault(each =>
            each.Key.Type == ProjectionPass.RecordType && each.Key.Id.EndsWith("/highest", StringComparison.Ordinal));
        if (record.Version > world.Table.HighestVersionOf(room.Id))
            Fail($"A save is not delivered and has no marker: version {record.Version} of {room}.");
        else if (record.Version > (ProjectionPass.Parse<HighestVersion>(highest.Value)?.Version ?? 0))
            Fail($"A save is above the stored highest version and has no marker: version {record.Version} of {room}.");
    }
}
