using System.Collections.Concurrent;
using System.Text;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Storage;
using ClusterActors.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

public sealed record Book(string Text);

public sealed record Shelve(int Step) : IRoomCall;

public sealed record Browse(int Step) : IRoomQuery<int>;

/// <summary>A room with two tables, which runs the code of a test.</summary>
[Room("shelf")]
public class ShelfRoom(Shelf.Steps steps) : Room<int>
{
    [RoomTable("books")]
    private readonly RoomTable<Book> _books = new();

    [RoomTable("notes")]
    private readonly RoomTable<string> _notes = new();

    public RoomTable<Book> Books => _books;

    public RoomTable<string> Notes => _notes;

    public new void Delete() => base.Delete();

    public void Handle(Shelve call) => steps[call.Step](this);

    public int Handle(Browse call)
    {
        steps[call.Step](this);
        return 0;
    }

    protected override int Initial() => 0;
}

/// <summary>One worker with a <see cref="ShelfRoom"/>.</summary>
public sealed class Shelf : IAsyncDisposable
{
    public sealed class Steps : ConcurrentDictionary<int, Action<ShelfRoom>>;

    private readonly Steps _steps = new();
    private int _count;

    internal Shelf(IRoomStore? store = null, Action<RoomOptions>? options = null, TimeProvider? clock = null) =>
        Rooms = new(store ?? new MemoryRoomStore(), options, clock, services: services => services.AddSingleton(_steps).AddRoom<ShelfRoom>());

    public static RoomKey Key { get; } = new("shelf", "a");

    internal RoomHarness Rooms { get; }

    internal IRoomRef Room => Rooms.Runtime.Get<ShelfRoom>(Key.Id);

    public Task RunAsync(Action<ShelfRoom> step, string id = "a") => Rooms.Runtime.Get<ShelfRoom>(id).CallAsync(new Shelve(Add(step)));

    public async Task<T> ReadAsync<T>(Func<ShelfRoom, T> read, string id = "a")
    {
        var result = default(T)!;
        await Rooms.Runtime.Get<ShelfRoom>(id).CallAsync(new Browse(Add(room => result = read(room))));
        return result;
    }

    /// <summary>Puts books with the keys <c>0000</c> and so on, in calls of at most 400 KB.</summary>
    public async Task FillAsync(int count, int bytes, string id = "a")
    {
        foreach (var numbers in Enumerable.Range(0, count).Chunk(400_000 / (bytes + 40)))
            await RunAsync(room => Array.ForEach(numbers, number => room.Books.Put($"{number:D4}", new($"[{number}]".PadRight(bytes)))), id);
    }

    public Task SettleAsync() => HistorySpecs.SettleAsync(Rooms);

    /// <summary>Returns the text of the room's record and of all segments.</summary>
    public async Task<string> StoredTextAsync() => string.Concat(
        (await SegmentsAsync()).Select(segment => segment.Value).Append(await Rooms.Store.ReadAsync(Key, default))
            .Select(record => record is null ? "" : Encoding.UTF8.GetString(record.Json.Span)));

    public async Task<List<KeyValuePair<string, StoredRoom>>> SegmentsAsync() =>
        await Rooms.Store.ListRoomsAsync(SegmentRecords.Type, "", null, default).Where(segment => !SegmentRecords.IsRemoved(segment.Value)).ToListAsync();

    public ValueTask DisposeAsync() => Rooms.DisposeAsync();

    internal async Task<TableLog> LogAsync() => RoomRecordJson.Read((await Rooms.Store.ReadAsync(Key, default))!.Json, out _).Tables;

    private int Add(Action<ShelfRoom> step)
    {
        var number = Interlocked.Increment(ref _count);
        _steps[number] = step;
        return number;
    }
}
