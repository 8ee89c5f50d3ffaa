using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.History;

/// <summary>Reads one page of a room's history from the store, without the room.</summary>
/// <remarks>
/// The store can be ahead of the room's last answer about a user's right. Entries and edits beyond that answer leave only after another one.
/// </remarks>
/// <param name="context">The worker's rooms.</param>
/// <param name="segments">Reads the entries that have left the record.</param>
/// <param name="room">The room.</param>
/// <param name="reader">The user, if the room's rules must allow the read.</param>
internal class HistoryReader(RoomContext context, SegmentStore segments, RoomKey room, CheckedReader? reader = null)
{
    public const int MaxLimit = 1000;

    private static readonly TimeSpan AskAgainDelay = TimeSpan.FromMilliseconds(100);

    private readonly HistoryCursor _cursor = new(segments, room);

    protected RoomContext Context => context;

    protected RoomKey Room => room;

    /// <summary>The log by which entries are read.</summary>
    protected HistoryLog Log { get; set; } = HistoryLog.Empty;

    /// <summary>How much of the history the room has allowed a checked reader.</summary>
    protected HistoryExtent Allowed { get; set; }

    /// <summary>Like <see cref="IRoomRef.ReadHistoryAsync"/>. After each segment, it asks whether it may hold the stored bytes of its entries.</summary>
    /// <returns><see langword="null"/> if it may not.</returns>
    public async Task<IReadOnlyList<HistoryEntry<T>>?> TryReadAsync<T>(long? before, int limit, Func<long, bool> tryHold, CancellationToken cancellation)
    {
        if (reader is not null)
            Allowed = await AskAsync(reader, cancellation).ConfigureAwait(false);
        Log = await ReadLogAsync(cancellation).ConfigureAwait(false);
        if (await ReadPageAsync<T>(before ?? long.MaxValue, limit, tryHold, cancellation).ConfigureAwait(false) is not { } page)
            return null;
        if (before > 1 && before <= Log.First)
            throw Trimmed();
        List<HistoryEntry<T>> entries = new(page.Count);
        foreach (var (number, item) in page)
        {
            var (value, failure) = await ValueOfAsync<T>(number, item, cancellation).ConfigureAwait(false);
            entries.Add(failure is null ? new HistoryEntry<T>(number, value!) { Hide = FilterOf<T>(item) } : throw failure);
        }

        return entries;
    }

    protected RoomException Refusal(string reason) => new(RoomError.Refused, reason) { Code = "trimmed", FirstEntry = Log.First };

    protected RoomException Trimmed() => Refusal($"The history of {room} begins at entry {Log.First}. The earlier entries were trimmed.");

    /// <summary>Finds the oldest of a number of the newest entries that are neither erased nor of another class. It keeps none of them.</summary>
    /// <returns>Its number; 0 if there is none.</returns>
    protected async Task<long> FindOldestOfNewestAsync<T>(int count, CancellationToken cancellation)
    {
        var (id, oldest, missing) = (Log.Id, 0L, count);
        for (var last = Log.Last; missing > 0 && last >= Log.First;)
        {
            var first = RunOf(last);
            var numbers = await ScanAsync<T>(first, last, cancellation).ConfigureAwait(false);
            if (Log.Id != id)
                return await FindOldestOfNewestAsync<T>(count, cancellation).ConfigureAwait(false);
            if (numbers is null)
                continue;
            oldest = numbers.Length > 0 ? numbers[^Math.Min(missing, numbers.Length)] : oldest;
            (missing, last) = (missing - numbers.Length, first - 1);
        }

        return oldest;
    }

    /// <summary>Reads from an entry to the end of its segment.</summary>
    /// <returns>Nothing if a trim or a deletion has removed the segment. <see cref="Log"/> is then a newer one.</returns>
    protected async ValueTask<IReadOnlyList<HistoryItem>> ReadFromAsync(long number, CancellationToken cancellation)
    {
        var items = number > Log.Archived ? _cursor.RecentFrom(Log, number) : await ReadSegmentAsync(number, cancellation).ConfigureAwait(false);
        if (reader is null || items.Count == 0)
            return items;
        var needed = new HistoryExtent(Log.Id, number + items.Count - 1, items.Max(item => item.Revision));
        if (!Allowed.Covers(needed))
            Allowed = await AskAsync(reader, cancellation).ConfigureAwait(false);
        if (Allowed.Covers(needed))
            return items;

        // The history has been deleted meanwhile, or the answer is from an actor that does not know yet that it has been replaced.
        await context.Clock.DelayAsync(AskAgainDelay, cancellation).ConfigureAwait(false);
        Log = await ReadLogAsync(cancellation).ConfigureAwait(false);
        return [];
    }

    protected async Task<HistoryLog> ReadLogAsync(CancellationToken cancellation) =>
        (await RetryAsync(_ => context.Records.ReadAsync(room), cancellation).ConfigureAwait(false)).History;

    /// <summary>Whether an entry is neither erased nor of another class.</summary>
    protected bool IsFor<T>(HistoryItem item) => item.Value is { } value && !context.Types.Json.EntryClasses.IsOther(typeof(T), item.Class, value);

    /// <summary>Returns the value of an entry, or why it does not fit the type.</summary>
    /// <exception cref="RoomException">The stored shapes are needed, and cannot be read.</exception>
    protected async ValueTask<(T? Value, RoomException? Failure)> ValueOfAsync<T>(long number, HistoryItem item, CancellationToken cancellation)
    {
        T? value;
        (string Subject, Lack[] Lacks)? doubt;
        try
        {
            var json = context.Types.Json.EntryClasses.ForReader(typeof(T), item.Class, item.Value!)!;
            var read = context.Types.Json.Dialects.Read(json, typeof(T));
            if (item.Class is { } stored && read.Value?.GetType() is { } type && read.Unknown.Any() && stored != EntryClasses.NameOf(type))
                RequireSameMembers(stored, json, type, read);
            (value, doubt) = ((T?)read.Value, read.Unknown.Any() ? DoubtOf(item) : null);
        }
        catch (Exception failure) when (OutOfMemory.HasCaused(failure))
        {
            return (default, new(RoomError.Overloaded, $"Entry {number} of the history of {room} cannot be read. {OutOfMemory.Problem}"));
        }
        catch (Exception failure)
        {
            return (default, Unreadable<T>(number, failure.Message));
        }

        return doubt is var (subject, lacks) && await ProblemOfAsync(subject, lacks, cancellation).ConfigureAwait(false) is { } problem
            ? (default, Unreadable<T>(number, problem))
            : (value, null);
    }

    /// <summary>Returns the <see cref="IStoredEntry.Hide"/> of an entry that is read as a type.</summary>
    protected Action<JsonNode?>? FilterOf<T>(HistoryItem item) =>
        EntryClasses.NameOf(typeof(T)) is null && item.Class is { } name
            ? context.Types.Published.RawEntries.FilterOf(context.Types.Json.EntryClasses.ContractsOf(name))
            : null;

    /// <summary>Reports an entry that is missing from the store. If this returns, the entry counts as erased.</summary>
    protected virtual void OnLost(string problem)
    {
        var failure = new RoomException(RoomError.UnreadableState, $"Cannot read the history of {room}. {problem}");
        context.MonitorOrNull?.CallFailed(room.Type, room.Id, failure);
        throw failure;
    }

    protected virtual Task<TResult> RetryAsync<TResult>(Func<CancellationToken, Task<TResult>> read, CancellationToken cancellation) =>
        StoreReads.RetryAsync(context, room.Type, $"read the history of {room}", read, cancellation);

    protected virtual Task<HistoryExtent> AskAsync(CheckedReader user, CancellationToken cancellation) => user.AskAsync(cancellation);

    /// <summary>Throws if an entry's class is gone, and neither it nor the reader's class has all members of the other. No shape connects the two.</summary>
    private static void RequireSameMembers(string stored, byte[] json, Type reader, ReadValue read)
    {
        var members = (RoomJson.Parse(json) as JsonObject)?.Select(member => Shape.Loose(member.Key)).ToHashSet() ?? [];
        var missing = TypeModel.PartsOf(read.Dialect.Options.GetTypeInfo(reader))
            .FirstOrDefault(part => part.Kind == PartKind.Member && !members.Contains(Shape.Loose(part.Name)));
        if (missing.Name is not null && Shape.LacksIn(read.Unknown) is [var unknown, ..])
        {
            throw new JsonException(
                $"It is of the class {stored}, has the unknown member {unknown.Path}, and lacks {reader.Name}.{missing.Source ?? missing.Name}. "
                + "Put that class back. If you have renamed it, declare the member with [JsonPropertyName] or [JsonIgnore].");
        }
    }

    private static bool GetsDefault(JsonObject members, JsonTypeInfo contract) => TypeModel.PartsOf(JsonParts.DerivedContract(members, contract))
        .Any(part => part.Kind == PartKind.Member && !members.Any(member => Shape.Loose(member.Key) == Shape.Loose(part.Name)));

    private RoomException Unreadable<T>(long number, string problem) =>
        new(RoomError.UnreadableState, $"Entry {number} of the history of {room} cannot be read as {typeof(T).Name}: {problem}");

    /// <summary>Returns the members of an entry that its class lacks, if another member gets its default. A shape must explain them (R21).</summary>
    /// <remarks>An entry is never saved again, so unknown members alone lose nothing. Their shape can also be stored after the entry.</remarks>
    private (string Subject, Lack[] Lacks)? DoubtOf(HistoryItem item)
    {
        var json = context.Types.Json;
        if (context.Node.Shapes is null || item.Class is null || json.EntryClasses.ContractsOf(item.Class) is not [var stored])
            return null;
        var (entry, root) = (RoomJson.Parse(item.Value!), json.RootOf(stored.Type));

        // An entry from before its class had a base has no discriminator, and its shape has the name of that class.
        if (entry is not JsonObject members || JsonParts.DerivedContract(members, json.Options.GetTypeInfo(root)).Type != stored.Type)
            root = stored.Type;
        var read = json.Dialects.Read(item.Value!, root);
        return JsonParts.ObjectsIn(entry, read.Dialect.Options.GetTypeInfo(root)).Any(each => GetsDefault(each.Json, each.Contract))
            ? (ShapeRecord.Entry + root, Shape.LacksIn(read.Unknown))
            : null;
    }

    private Task<string?> ProblemOfAsync(string subject, Lack[] lacks, CancellationToken cancellation) =>
        RetryAsync(token => context.Node.Shapes!.ProblemOfAsync(room.Type, subject, lacks, token).AsTask(), cancellation);

    /// <summary>Returns where to begin in order to reach an entry. The segments of a block can be found only in ascending order.</summary>
    private long RunOf(long last) => Math.Max(Log.First, last > Log.Archived ? Log.Archived + 1 : HistoryLog.BlockOf(last));

    /// <summary>Reads the newest entries before a number that are neither erased nor of another class, newest first.</summary>
    private async Task<List<(long Number, HistoryItem Item)>?> ReadPageAsync<T>(
        long before, int limit, Func<long, bool> tryHold, CancellationToken cancellation)
    {
        var id = Log.Id;
        List<(long Number, HistoryItem Item)> page = [];
        for (var last = Math.Min(Log.Last, before - 1); page.Count < limit && last >= Log.First;)
        {
            var (first, pageBytes) = (RunOf(last), page.Sum(entry => (long)entry.Item.Bytes));
            var next = first;

            // The newest entries of the run, as far as the page has room for them.
            Queue<(long Number, HistoryItem Item)> run = [];
            while (next <= last && await ReadFromAsync(next, cancellation).ConfigureAwait(false) is [_, ..] items)
            {
                for (var index = 0; index < items.Count && next <= last; index++, next++)
                {
                    if (IsFor<T>(items[index]))
                        run.Enqueue((next, items[index]));
                    if (page.Count + run.Count > limit)
                        run.Dequeue();
                }

                if (!tryHold(pageBytes + run.Sum(entry => entry.Item.Bytes)))
                    return null;
            }

            if (Log.Id != id)
                return await ReadPageAsync<T>(before, limit, tryHold, cancellation).ConfigureAwait(false);
            if (next <= last)
                continue;
            page.AddRange(run.Reverse());
            last = first - 1;
        }

        return page;
    }

    /// <summary>Lists the entries of a run that are neither erased nor of another class.</summary>
    /// <returns><see langword="null"/> if a trim or a deletion has removed a part of the run.</returns>
    private async ValueTask<long[]?> ScanAsync<T>(long first, long last, CancellationToken cancellation)
    {
        var (log, scanned) = (Log, ScannedRuns.Of(Log));
        if (scanned.TryGetValue((typeof(T), first, last), out var known))
            return known;
        List<long> numbers = [];
        for (var next = first; next <= last;)
        {
            var items = await ReadFromAsync(next, cancellation).ConfigureAwait(false);
            if (items.Count == 0 || Log.Id != log.Id)
                return null;
            for (var index = 0; index < items.Count && next <= last; index++, next++)
            {
                if (IsFor<T>(items[index]))
                    numbers.Add(next);
            }
        }

        return scanned[(typeof(T), first, last)] = [.. numbers];
    }

    private async Task<IReadOnlyList<HistoryItem>> ReadSegmentAsync(long number, CancellationToken cancellation)
    {
        var log = Log;
        if (await RetryAsync(_ => _cursor.ReadFromAsync(log, number), cancellation).ConfigureAwait(false) is [_, ..] items)
            return items;
        Log = await ReadLogAsync(cancellation).ConfigureAwait(false);
        if ((Log.Id, Log.Origin) != (log.Id, log.Origin))
            return [];
        OnLost($"The store has lost entry {number}. Import a backup that has the records of the type {SegmentRecords.Type}.");
        return [new HistoryItem(Time: 0)];
    }
}
