using System.Runtime.CompilerServices;
using System.Text.Json;
using ClusterActors.Protocol;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Keys;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Operations;

/// <summary>Reads one page of the stored rooms of a type. It starts no room and writes nothing.</summary>
/// <param name="Type">The name of the room type.</param>
/// <param name="Prefix">The beginning of the ids.</param>
/// <param name="After">Where the page begins; <see langword="null"/> for the first.</param>
/// <param name="Limit">The maximum number of rooms.</param>
internal sealed record RoomListing(string Type, string Prefix, string? After, int Limit)
{
    /// <summary>A page in the journal of a turn. The names of its members, and of those of its rooms, are part of the stored format.</summary>
    private sealed record RecordedPage(RecordedRoom[] Rooms, string? Next);

    private sealed record RecordedRoom(string Id, byte[] Record, string? Problem);

    public const int MaxLimit = 1000;

    /// <summary>A page ends when its states have this size.</summary>
    public const int MaxBytes = 4 * 1024 * 1024;

    /// <summary>A page ends after this many records, so that the empty records of deleted rooms cannot make it time out.</summary>
    public const int MaxRecords = 10_000;

    /// <summary>Returns the listing for the arguments of <see cref="IRooms.ListAsync"/>.</summary>
    /// <exception cref="ArgumentException">One of them is invalid.</exception>
    public static RoomListing Checked(RoomType type, string prefix, string? after, int limit)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        InvalidInput.CheckRange(limit, min: 1, MaxLimit);
        CheckId(prefix);
        CheckId(after);
        return new RoomListing(type.Name, prefix, after, limit);
    }

    /// <summary>Reads the page, and waits for the node and the store as long as a call would.</summary>
    /// <param name="context">The worker's rooms.</param>
    /// <param name="calls">Those of the turn that asks. Its retry gets the same page, also if it has deleted some of the rooms (R20).</param>
    /// <param name="reportsUnreadable">Whether a room that cannot be read is part of the page, instead of failing it.</param>
    /// <param name="cancellation">Stops waiting.</param>
    public async Task<RoomPage<TState>> ReadStatesAsync<TState>(RoomContext context, NestedCalls? calls, bool reportsUnreadable, CancellationToken cancellation)
    {
        var type = context.Types.Find(Type)!;
        var subject = new RoomKey(Type, FormattableString.Invariant($"{Prefix}\n{After}\n{Limit}"));
        var page = calls?.LookUpAsync<(List<InspectedRoom> Rooms, string? Next)>(subject, ReadStoreAsync, Write, bytes => Parse(bytes, type));
        var (rooms, next) = await (page ?? ReadStoreAsync()).ConfigureAwait(false);
        List<ListedRoom<TState>> listed = [];
        var unreadable = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var stored in rooms)
        {
            var room = stored is { State: null, Problem: null } ? await InitialState.AddAsync(context, type, stored).ConfigureAwait(false) : stored;
            if (room.Problem is null)
            {
                listed.Add(new(room.Id, (TState)room.State!));
                continue;
            }

            context.Monitor.Failed(type, room.Id, "read", room.Problem);
            unreadable[room.Id] = reportsUnreadable ? room.Problem : throw Unreadable(room);
        }

        return new() { Rooms = listed, Unreadable = unreadable, Next = next };

        Task<(List<InspectedRoom> Rooms, string? Next)> ReadStoreAsync() =>
            StoreReads.RetryAsync(context, Type, $"list the rooms of the type {Type}", token => ReadAdmittedAsync(context, token), cancellation);
    }

    /// <summary>Reads the page once.</summary>
    /// <returns>The rooms for which <paramref name="isListed"/> holds, and where the next page begins if there is one.</returns>
    public async Task<(List<InspectedRoom> Rooms, string? Next)> ReadAsync(
        RoomContext context, Func<InspectedRoom, bool> isListed, CancellationToken cancellation)
    {
        if (context.Hosting.State.Conflict is { } conflict)
            throw new InvalidOperationException(conflict);
        var rooms = new List<InspectedRoom>();
        var last = After;
        var records = 0;
        var bytes = 0;
        await foreach (var (id, stored) in context.Node.Store.ListRoomsAsync(Type, Prefix, After, cancellation).ConfigureAwait(false))
        {
            if (++records > MaxRecords)
                return (rooms, last);
            if (InspectedRoom.Of(id, stored, context.Types.Find(Type)) is var room && isListed(room))
            {
                if (rooms.Count == Limit || bytes >= MaxBytes)
                    return (rooms, last);
                rooms.Add(room);
                bytes += room.Record.State?.Length ?? 0;
            }

            last = id;
        }

        return (rooms, null);
    }

    private static byte[] Write((List<InspectedRoom> Rooms, string? Next) page)
    {
        var rooms = page.Rooms.Select(room =>
        {
            var record = RoomRecord.Empty with { State = room.Record.State, StateVersion = room.Record.StateVersion, Naming = room.Record.Naming };
            return new RecordedRoom(room.Id, RoomRecordJson.Write(record, new CallReceipts()).ToArray(), room.Problem);
        });
        return JsonSerializer.SerializeToUtf8Bytes(new RecordedPage([.. rooms], page.Next), RoomRelations.Format);
    }

    private static (List<InspectedRoom> Rooms, string? Next) Parse(byte[] bytes, RoomType type)
    {
        var page = JsonSerializer.Deserialize<RecordedPage>(bytes, RoomRelations.Format)!;
        var rooms = page.Rooms.Select(room => room.Problem is null
            ? InspectedRoom.Of(room.Id, new StoredRoom(room.Record, Version: ""), type)
            : new InspectedRoom(room.Id, RoomRecord.Empty, State: null, room.Problem));
        return ([.. rooms], page.Next);
    }

    private static void CheckId(string? text, [CallerArgumentExpression(nameof(text))] string name = "")
    {
        if (string.IsNullOrEmpty(text) || RoomNames.IsId(text))
            return;
        var problem = $"The value {Wording.Quote(text)} must have at most {RoomNames.MaxIdBytes} bytes of UTF-8 without control characters.";
        throw new InvalidInput(InvalidInput.Id, problem).For(text, name);
    }

    /// <summary>Reads the rooms that exist. One with a member that no shape explains is as unreadable here as for a call (R21).</summary>
    private async Task<(List<InspectedRoom> Rooms, string? Next)> ReadAdmittedAsync(RoomContext context, CancellationToken cancellation)
    {
        var (rooms, next) = await ReadAsync(context, room => !room.Record.IsEmpty || room.Problem is not null, cancellation).ConfigureAwait(false);
        for (var index = 0; index < rooms.Count; index++)
        {
            if (rooms[index] is { Lacks: [_, ..] } room && context.Node.Shapes is { } shapes
                && await shapes.ProblemOfAsync(Type, ShapeRecord.State, room.Lacks, cancellation).ConfigureAwait(false) is { } problem)
            {
                rooms[index] = room with { State = null, Problem = problem };
            }
        }

        return (rooms, next);
    }

    private RoomException Unreadable(InspectedRoom room) => new(
        RoomError.UnreadableState,
        $"Cannot list the room {new RoomKey(Type, room.Id)}. {room.Problem!.TrimEnd('.')}. "
            + $"To get the other rooms, and the ids of such rooms, use {nameof(IRooms.ListWithUnreadableAsync)}.");
}
