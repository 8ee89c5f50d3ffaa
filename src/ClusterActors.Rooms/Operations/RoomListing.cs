using System.Runtime.CompilerServices;
using ClusterActors.Protocol;
using ClusterActors.Rooms.Context;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Types;

namespace ClusterActors.Rooms.Operations;

/// <summary>Reads one page of the stored rooms of a type. It starts no room and writes nothing.</summary>
/// <param name="Type">The name of the room type.</param>
/// <param name="Prefix">The beginning of the ids.</param>
/// <param name="After">Where the page begins; <see langword="null"/> for the first.</param>
/// <param name="Limit">The maximum number of rooms.</param>
internal sealed record RoomListing(string Type, string Prefix, string? After, int Limit)
{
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
    /// <param name="reportsUnreadable">Whether a room that cannot be read is part of the page, instead of failing it.</param>
    /// <param name="cancellation">Stops waiting.</param>
    public async Task<RoomPage<TState>> ReadStatesAsync<TState>(RoomContext context, bool reportsUnreadable, CancellationToken cancellation)
    {
        var type = context.Types.Find(Type)!;
        var (rooms, next) = await StoreReads.RetryAsync(
            context,
            Type,
            $"list the rooms of the type {Type}",
            token => ReadAsync(context, room => !room.Record.IsEmpty || room.Problem is not null, token),
            cancellation).ConfigureAwait(false);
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

    private static void CheckId(string? text, [CallerArgumentExpression(nameof(text))] string name = "")
    {
        if (string.IsNullOrEmpty(text) || RoomNames.IsId(text))
            return;
        var problem = $"The value {Wording.Quote(text)} must have at most {RoomNames.MaxIdBytes} bytes of UTF-8 without control characters.";
        throw new InvalidInput(InvalidInput.Id, problem).For(text, name);
    }

    private RoomException Unreadable(InspectedRoom room) => new(
        RoomError.UnreadableState,
        $"Cannot list the room {new RoomKey(Type, room.Id)}. {room.Problem!.TrimEnd('.')}. "
            + $"To get the other rooms, and the ids of such rooms, use {nameof(IRooms.ListWithUnreadableAsync)}.");
}
