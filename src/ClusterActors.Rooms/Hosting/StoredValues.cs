using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Hosting;

/// <summary>Searches the stored rooms of one type for what a <see cref="ShapeCheck"/> cannot learn from shapes.</summary>
/// <param name="context">The worker's rooms.</param>
/// <param name="type">The room type.</param>
/// <param name="carrierOf">Returns the carrier of a job's input or an entry by its subject; <see langword="null"/> if this release has none.</param>
/// <param name="ended">Cancelled when the node has ended.</param>
internal sealed class StoredValues(RoomContext context, RoomType type, Func<string, JsonCarrier?> carrierOf, CancellationToken ended)
{
    /// <summary>What the values of one subject have, and this release lacks.</summary>
    /// <param name="Subject">The subject.</param>
    /// <param name="Lack">A member; <see langword="null"/> if this only says that the subject has values.</param>
    /// <param name="IsDeclared">Whether a migration has left the member behind.</param>
    public sealed record Finding(string Subject, Lack? Lack, bool IsDeclared = false);

    // A renamed member is in almost all entries of its class, and no entry is saved again without it.
    private const int MaxSegments = 1000;

    // A migration that removes a member from this many rows knows of it.
    private const int MaxRowsWithMember = 1000;

    // A search that is longer than this lets other workers run the rooms meanwhile.
    private const int QuickRecords = 5000;

    private int _records;

    private IAsyncEnumerable<KeyValuePair<string, StoredRoom>> Rooms => ListAsync(type.Name, "", ended);

    private IAsyncEnumerable<KeyValuePair<string, StoredRoom>> Segments => ListAsync(SegmentRecords.Type, SegmentRecords.PrefixOf(type.Name), ended);

    /// <summary>Whether the type has a room. A deleted one leaves an empty record for a while.</summary>
    public ValueTask<bool> HasRoomsAsync() => Rooms.AnyAsync(room => !InspectedRoom.Of(room.Key, room.Value, type: null).IsEmpty, ended);

    public ValueTask<bool> HasRowsAsync(string table) => RoomsWith(table).AnyAsync(ended);

    /// <summary>Whether a row has a value in a member that this release does not read, even after its migration.</summary>
    public async Task<bool> HasUnreadAsync(RowFormat table, string member)
    {
        var name = Encoding.UTF8.GetBytes(RoomNames.IsName(member) ? $"\"{member}\":" : "");
        byte[] empty = [.. name, .. "null"u8];

        // The listing would time out while a large room is read.
        var rooms = await RoomsWith(table.Table).ToListAsync(ended).ConfigureAwait(false);
        return await rooms.ToAsyncEnumerable().SelectMany(RowsOfAsync)
            .Where(row => name is [] || row.Json.Span.Count(name) > row.Json.Span.Count(empty))
            .Take(MaxRowsWithMember)
            .AnyAsync(row => OrNone(() => table.Read(row.Json.Span, row.Version).Lacks).Any(lack => lack.Part.Name == member), ended)
            .ConfigureAwait(false);

        async IAsyncEnumerable<StoredRow> RowsOfAsync(string id)
        {
            var rows = new TableScan(new(type.Name, id), ReadAsync).ReadAsync(table.Table).GetAsyncEnumerator(ended);
            await using var _ = rows.ConfigureAwait(false);
            while (await TryMoveNextAsync(rows).ConfigureAwait(false))
                yield return rows.Current;
        }
    }

    /// <summary>Whether a room or its segments may have the name of an enum's member, alone or among flags.</summary>
    public async ValueTask<bool> MayHaveAsync(string name, bool inSegments)
    {
        var (last, flag) = (Encoding.UTF8.GetBytes($"{name}\""), Encoding.UTF8.GetBytes($"{name},"));
        return !RoomNames.IsName(name)
            || await (inSegments ? Rooms.Concat(Segments) : Rooms)
                .AnyAsync(record => record.Value.Json.Span.IndexOf(last) >= 0 || record.Value.Json.Span.IndexOf(flag) >= 0, ended)
                .ConfigureAwait(false);
    }

    /// <summary>Reads all rooms, and returns each different finding once. It skips what is unreadable, because that loses nothing in silence.</summary>
    public async Task<IEnumerable<Finding>> SurveyAsync()
    {
        Dictionary<(string Subject, string? Name, bool IsDeclared), Finding> found = [];
        var hasSegments = false;
        await foreach (var (id, stored) in Rooms.ConfigureAwait(false))
        {
            var record = InspectedRoom.Of(id, stored, type: null).Record;
            hasSegments |= record.History.Archived > 0;
            Add(ShapeRecord.State, () => type.State!.Read(record)?.Lacks ?? [], (record.StateVersion ?? 1) < type.State!.Version);
            foreach (var job in record.Jobs.Values)
                AddValue(ShapeRecord.Job + job.Type, job.Input);
            AddEntries(record.History.Recent);
        }

        await foreach (var (_, stored) in Segments.Take(hasSegments ? MaxSegments : 0).ConfigureAwait(false))
            AddEntries(OrNone(() => JsonSerializer.Deserialize<HistorySegment>(stored.Json.Span, RoomRelations.Format)?.Items));
        return found.Values;

        void AddEntries(IEnumerable<HistoryItem> items)
        {
            foreach (var item in items.Where(item => item is { Class: not null, IsErased: false }))
                AddValue(ShapeRecord.Entry + item.Class, item.Value!);
        }

        void AddValue(string name, byte[] json)
        {
            if (carrierOf(name) is not { } carrier)
                return;

            // The entries of derived classes belong to their base class.
            var subject = name.StartsWith(ShapeRecord.Entry, StringComparison.Ordinal) ? ShapeRecord.Entry + carrier.Contract.Type : name;
            found.TryAdd((subject, null, false), new(subject, Lack: null));
            Add(subject, LacksOfValue, isDeclared: false);

            Lack[] LacksOfValue()
            {
                carrier.Read(json, out var unknown);
                return Shape.LacksIn(unknown);
            }
        }

        void Add(string subject, Func<Lack[]> read, bool isDeclared)
        {
            foreach (var lack in OrNone(read))
                found.TryAdd((subject, lack.Part.Name, isDeclared), new(subject, lack, isDeclared));
        }
    }

    private static IEnumerable<T> OrNone<T>(Func<IEnumerable<T>?> read)
    {
        try
        {
            return read() ?? [];
        }
        catch (Exception failure) when (!OutOfMemory.HasCaused(failure))
        {
            // The migrations, constructors and converters of a type can throw anything.
            return [];
        }
    }

    // A room with damaged rows is unreadable, and must not keep the others from starting.
    private static async ValueTask<bool> TryMoveNextAsync(IAsyncEnumerator<StoredRow> rows)
    {
        try
        {
            return await rows.MoveNextAsync().ConfigureAwait(false);
        }
        catch (InvalidDataException)
        {
            return false;
        }
    }

    private IAsyncEnumerable<string> RoomsWith(string table) =>
        Rooms.Where(room => InspectedRoom.Of(room.Key, room.Value, type: null).Record.Tables.Sizes.ContainsKey(table)).Select(room => room.Key);

    private async Task<StoredRoom?> ReadAsync(RoomKey key)
    {
        CountRecord();
        using var timeout = context.Clock.NewTimeout(FleetShapes.StepTimeout, ended);
        return await context.Node.Store.ReadAsync(key, timeout.Token).ConfigureAwait(false);
    }

    private void CountRecord()
    {
        if (++_records == QuickRecords)
            context.Hosting.Change(state => state with { Survey = $"this worker reads the stored rooms of the type {type.Name} to check its release" });
    }

    private async IAsyncEnumerable<KeyValuePair<string, StoredRoom>> ListAsync(
        string recordType, string prefix, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var timeout = context.Clock.NewTimeout(FleetShapes.StepTimeout, cancellation);
        await foreach (var record in context.Node.Store.ListRoomsAsync(recordType, prefix, after: null, timeout.Token).ConfigureAwait(false))
        {
            CountRecord();
            timeout.Restart(FleetShapes.StepTimeout);
            yield return record;
        }
    }
}
