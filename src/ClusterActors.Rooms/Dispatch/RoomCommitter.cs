using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Features;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Projections;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Dispatch;

/// <summary>Commits the batches of one room, one at a time. It belongs to one <see cref="Lifecycle.RoomActor"/>.</summary>
/// <remarks>
/// The store changes one key at a time, so a commit takes these steps (R6 in <c>src/ClusterActors.Rooms/RULES.md</c>). Each begins when the
/// previous one has succeeded, and none is repeated (R3).
/// <list type="number">
/// <item>Wait for the segments of keys that the record names.</item>
/// <item>Add the record's new entries to the alarm index.</item>
/// <item>Add the markers of the projections.</item>
/// <item>Write the record. This is the commit.</item>
/// <item>Begin to remove the entries that the previous record named, and pass the state to the projections.</item>
/// <item>Publish the batch's messages, and change the room's group in order with them.</item>
/// </list>
/// The room runs further turns meanwhile, so nothing that they change is used after the first await.
/// </remarks>
internal sealed class RoomCommitter(RoomFeatures features, LoadedRoom room)
{
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Whether further commits hand the room's work over, and make the alarm index wake its next actor immediately.</summary>
    public bool IsMoving { get; set; }

    private RoomContext Context => features.Context;

    /// <summary>Writes the record as it is now, and then publishes the batch's messages. It never throws, and leaves its outcome in the batch.</summary>
    public async ValueTask CommitAsync(RoomBatch batch)
    {
        var handsOverSubscribers = IsMoving && !room.Relations.Subscriptions.IsEmpty;
        if (batch.NeedsWrite)
        {
            var before = room.Record;
            if (IsMoving)
                HandOverJobs();
            var projected = room.PrepareWrite(IsMoving, hasMessages: batch.Publications.Exists(publication => publication.Joins is null));
            batch.Record = room.Record;
            var started = Context.Clock.Timestamp;
            var buffer = new RecordBuffer();
            var isWritten = await TryWriteAsync(batch, batch.Record, buffer, before, projected).ConfigureAwait(false);
            if (isWritten)
                buffer.Dispose();

            // The rest of step 5. A projection gets only a committed state (R7).
            if (projected is not null)
                room.Projected!.End(projected, isWritten);
            if (batch.Traces is { } calls)
                Context.Monitor.Traces.RecordSave(room.Key.Type, calls, Context.Clock.UtcNow - Context.Clock.Since(started), batch.Problem);
            if (!isWritten)
                return;
        }

        batch.Commit();

        // Step 6. The messages leave after their commit, and before the replies of their batch (R7).
        try
        {
            List<Task>? joins = null;
            foreach (var publication in batch.Publications)
            {
                if (publication.Joins == true)
                    (joins ??= []).Add(Context.Node.Audience.AddAsync(room.Key, publication.Recipient!));
                else if (publication.Joins == false)
                    Context.Node.Audience.Remove(room.Key, publication.Recipient!);
                else if (!await Context.Node.Audience.PublishAsync(room.Key, publication).ConfigureAwait(false))
                    throw new InvalidOperationException("The node has stopped.");
            }

            // The worker of a client that could not be added notices that from the reply, and reports it.
            if (joins is not null)
                await Task.WhenAll(joins).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // The messages of the next actor take another route, and must not overtake these.
            if (handsOverSubscribers)
                await Context.Clock.WaitAsync(Context.Node.Audience.FlushAsync(), FlushTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        catch (Exception failure)
        {
            batch.HasLostMessages = true;
            Context.Monitor.Failed(room.Type, room.Key.Id, "publish", failure.Message);
        }
    }

    /// <summary>Records that the running attempts were cancelled, so that the next actor waits for them and counts no crash.</summary>
    private void HandOverJobs()
    {
        var now = Context.Node.Now;
        var runner = features.Jobs;
        room.Jobs = room.Jobs.WithRunning(now, (_, job) => runner.IsExecuting(job) ? job.Leaving(runner.LeaveDeadline) : job.Released(now, job.Attempt));
    }

    /// <summary>Takes steps 1 to 4, and begins step 5. If one fails, so does the batch.</summary>
    private async Task<bool> TryWriteAsync(RoomBatch batch, RoomRecord record, RecordBuffer buffer, RoomRecord before, ProjectedRoom.Save? projected)
    {
        var timeout = Context.Timeouts.After(Context.Options.CurrentCallTimeout);
        var outcome = BatchOutcome.Rejected;
        var reserve = ReserveRules.ForSave(room.Committed, record);
        var started = Context.Clock.Uptime;
        string problem;
        try
        {
            // The receipts, the keys and the positions are in the same write as the state (R8, R9).
            RoomRecordJson.Write(buffer, record, room.Receipts);

            // An application's own store may keep the bytes, and any store may still read them after a failure.
            var json = Context.Node.Store is IBuiltInRoomStore ? buffer.Written : buffer.Written.ToArray();

            // Steps 1 to 3. A segment, an entry or a marker without its record is harmless, so they come first (R12, R16).
            if (room.HasKeys)
                await room.Keys.Written.ConfigureAwait(false);
            if (record.Indexed != before.Indexed || record.Marker != before.Marker)
                await Task.WhenAll(AddAsync(record.Indexed, before.Indexed), AddAsync(record.Marker, before.Marker)).ConfigureAwait(false);
            if (projected is { Added: not null })
                await projected.AddMarkersAsync(Context.Node.Store.Using(reserve), timeout).ConfigureAwait(false);

            // Step 4. From here on, a failure does not prove that nothing was written (R3).
            outcome = BatchOutcome.Unknown;
            if (await room.Storage.TryWriteAsync(record, json, reserve, timeout).ConfigureAwait(false))
            {
                // Step 5. An entry is removed only after the record that no longer names it (R12).
                if (before.Indexed is { } entry && entry != record.Indexed)
                    _ = RemoveIndexEntryAsync(entry);
                if (before.Marker is { } marker && marker != record.Marker)
                    _ = RemoveIndexEntryAsync(marker);
                Context.Monitor.Health.Saves.Succeeded(room.Key);
                return true;
            }

            outcome = BatchOutcome.Rejected;
            problem = RoomReplacedException.Problem;
        }
        catch (Exception failure)
        {
            var lacksMemory = OutOfMemory.HasCaused(failure);
            problem = $"The room cannot save: {(lacksMemory ? OutOfMemory.Problem : failure.Message)}";
            if (failure is FleetStoreException { MayHaveHappened: false })
                outcome = BatchOutcome.Rejected;

            // A store can also run out of memory after it has sent the record. Only the next actor can tell then.
            if (lacksMemory && outcome == BatchOutcome.Rejected)
                outcome = BatchOutcome.OutOfMemory;
            Context.Monitor.Health.Saves.Failed(room.Key, failure.Message, started);
        }

        Context.Monitor.Failed(room.Type, room.Key.Id, "save", problem);
        if (record.Marker != before.Marker)
        {
            RecheckMarker(record.Marker);
            RecheckMarker(before.Marker);
        }

        batch.Fail(outcome, problem);
        return false;

        Task AddAsync(IndexPosition? added, IndexPosition? old) => added is null || added == old
            ? Task.CompletedTask
            : Context.Node.Store.Using(reserve).AddAlarmAsync(AlarmIndex.EntryOf(room.Key, added), timeout);
    }

    private async Task RemoveIndexEntryAsync(IndexPosition position)
    {
        try
        {
            using var timeout = Context.Clock.NewTimeout(Context.Options.CurrentCallTimeout);
            await Context.Node.Store.RemoveAlarmAsync(AlarmIndex.EntryOf(room.Key, position), timeout.Token).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            // The scanner removes an ordinary entry when it is due.
            RecheckMarker(position);
            Context.Monitor.IndexFailed("remove an entry from the alarm index", failure);
        }
    }

    /// <summary>Has a work marker removed later, unless the stored record turns out to name it (R15).</summary>
    private void RecheckMarker(IndexPosition? position)
    {
        if (position is not null && AlarmIndex.EntryOf(room.Key, position) is var entry && IndexEntry.Of(entry) is IndexEntry.WorkMarker)
            features.Recovery.Revisit(room.Key, entry);
    }
}
