using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using ClusterActors.Actors.Data;
using ClusterActors.Benchmarks.Hubs;
using ClusterActors.Rooms;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Benchmarks.Width;

/// <summary>Prepares the loads, each with new rooms. They use only the interfaces that applications and pages have.</summary>
internal sealed class Loads(IServiceProvider services, int port)
{
    private const int UsualKilobytes = 50;
    private const int UsualRows = 5000;

    private readonly IRooms _rooms = services.GetRequiredService<IRooms>();
    private long _bytes;

    // A message to a page arrives only if it contains this.
    private volatile byte[] _expected = [];

    public static Task<Load> ParseAsync(int rows)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(Enumerable.Range(0, rows).Select(Card.Of), JsonSerializerOptions.Web);
        return Task.FromResult(new Load(() => Task.Run(() => Check(JsonSerializer.Deserialize<Card[]>(json, JsonSerializerOptions.Web)!.Length == rows))));
    }

    public async Task<Load> QueryAsync<TRoom>(int kilobytes, int views = 0)
        where TRoom : Room
    {
        var room = await FilledAsync<TRoom>(kilobytes);
        var end = await ReadAsync(views, (index, stop) => room.As($"user-{index}").WatchChangesAsync(cancellation: stop));
        var user = room.As("user-0");
        return new(async () => Check(await user.CallAsync(new CountCards()) == kilobytes * 10)) { End = end };
    }

    public async Task<Load> PageQueryAsync<TRoom>(string type, int kilobytes)
        where TRoom : Room
    {
        var room = await FilledAsync<TRoom>(kilobytes);
        var (page, number) = (await HubClient.ConnectAsync(port), 0);
        return new(async () =>
        {
            var key = $"command({room.Id},{++number},{number})";
            Check(await page.CallAsync("ClusterActors.Call", type, room.Id, nameof(CountCards), new { }, key) == kilobytes * 10);
        })
        { End = Closing([page]) };
    }

    public async Task<Load> ListAsync(int boards)
    {
        var prefix = NewId();
        await RepeatAsync(boards, index => _rooms.Get<BoardRoom>($"{prefix}-{index}").CallAsync(new Fill(UsualKilobytes)));
        return new(async () => Check((await _rooms.ListAsync<BoardRoom, Board>(prefix, limit: 10)).Rooms.Count == 10));
    }

    public async Task<Load> SaveAsync<TRoom>(int kilobytes)
        where TRoom : Room
    {
        var room = await FilledAsync<TRoom>(kilobytes);
        return new(() => room.CallAsync(new Vote()));
    }

    public Task<Load> PutAsync(int kilobytes)
    {
        var (store, key, board) = (services.GetRequiredService<IFleetStore>(), NewId(), new Board([.. Card.Many(kilobytes)]));
        byte[] NextJson() => JsonSerializer.SerializeToUtf8Bytes(board = board.Voted(), JsonSerializerOptions.Web);
        return Task.FromResult(new Load(() => store.PutAsync(key, NextJson(), lifetime: null)));
    }

    public async Task<Load> AppendAsync(int kilobytes)
    {
        var room = await FilledAsync<BoardRoom>(kilobytes);
        return new(() => room.CallAsync(new Say(1)));
    }

    public async Task<Load> ReadHistoryAsync(int lines)
    {
        var room = await FilledAsync<BoardRoom>(2);
        for (var written = 0; written < lines; written += 50)
            await room.CallAsync(new Say(50));
        return new(async () => Check((await room.ReadHistoryAsync<Line>()).Count == 50));
    }

    public Task<Load> WholeViewsAsync(int readers) =>
        ChangeAsync(UsualKilobytes, new Vote(), readers, (room, _, stop) => room.WatchAsync<BoardView>("", stop));

    public Task<Load> SharedChangesAsync(int readers) => ChangeAsync(UsualKilobytes, new Vote(), readers, (room, _, stop) => room.WatchChangesAsync("", stop));

    public Task<Load> PersonalChangesAsync(int readers) =>
        ChangeAsync(UsualKilobytes, new Vote(), readers, (room, index, stop) => room.WatchChangesAsync($"user-{index}", stop));

    public Task<Load> FollowAsync(int readers) => ChangeAsync(2, new Say(1), readers, (room, _, stop) => room.WatchHistoryAsync<Line>(0, stop));

    public async Task<Load> WatchingPagesAsync(int count, int kilobytes = UsualKilobytes)
    {
        var room = await FilledAsync<BoardRoom>(kilobytes);
        var end = await OpenAsync(count, Watch("board", room.Id));
        return new(() => Arrivals.AfterAsync(count, () => room.CallAsync(new Vote()))) { End = end };
    }

    public async Task<Load> GroupAsync(int count)
    {
        var room = await FilledAsync<BoardRoom>(UsualKilobytes);
        var end = await OpenAsync(count, HubClient.Call(nameof(WidthHub.Join), room.Id));
        var (group, card) = (services.GetRequiredService<IHubContext<WidthHub>>().Clients.Group(room.Id), Card.Many(1).First());
        return new(() => Arrivals.AfterAsync(count, async () =>
        {
            await room.CallAsync(new Vote());
            await group.SendAsync("card", card);
        }))
        { End = end };
    }

    public async Task<Load> TypeAsync(int kilobytes, bool isAtEnd)
    {
        var room = await FilledAsync<TextRoom>(kilobytes);
        var end = await OpenAsync(1, Watch("text", room.Id));
        return new(() => Arrivals.AfterAsync(1, () => room.CallAsync(new TypeLetter(isAtEnd)))) { Bytes = () => Interlocked.Read(ref _bytes), End = end };
    }

    public async Task<Load> RandomEditsAsync(int rows)
    {
        const int Edits = 2000;
        var (room, random) = (await TableAsync(rows), new Random(1));
        return new(EditAsync, Edits);

        async Task EditAsync()
        {
            for (var edit = 0; edit < Edits; edit++)
                await room.CallAsync(new VoteFor(random.Next(rows)));
        }
    }

    public async Task<Load> EditBesideAsync(int queries)
    {
        var room = await TableAsync(UsualRows);
        var end = await ReadAsync(queries, (index, stop) => room.WatchChangesAsync(new FindCards($"user-{1 + (index % 19)}", index), stop));
        return new(() => room.CallAsync(new VoteFor(0))) { End = end };
    }

    public async Task<Load> QueryingPagesAsync(int count, bool areDifferent)
    {
        var (room, votes, number) = (await TableAsync(UsualRows), 0, 0);
        var end = await OpenAsync(count, () => Stream(
            "ClusterActors.Query", "table", room.Id, nameof(FindCards), new { owner = "user-0", page = areDifferent ? Interlocked.Increment(ref number) : 0 }));
        return new(async () =>
        {
            _expected = Encoding.UTF8.GetBytes($$"""{"op":"replace","path":"/0/votes","value":{{++votes}}}""");
            await Arrivals.AfterAsync(count, () => room.CallAsync(new VoteFor(0)));
            _expected = [];
        })
        { End = end };
    }

    public async Task<Load> StartAsync(int rows)
    {
        var room = await TableAsync(rows);
        return new(async () =>
        {
            for (var starts = TableRoom.Starts; starts == TableRoom.Starts;)
            {
                await Task.Delay(400);
                Check(await room.CallAsync(new CountCards()) == rows);
            }
        });
    }

    public Task<Load> SendAsync(int senders, int targets, int each)
    {
        var (spread, count, runs) = (new Spread(NewId(), targets, each), senders * targets * each, 0);
        var rooms = Enumerable.Range(0, Math.Max(senders, 2)).Select(_ => _rooms.Get<CounterRoom>(NewId())).Chunk(senders).ToList();

        // A single sender takes turns with another, because the last confirmations of its previous run still count towards its limit.
        Task SpreadAsync() => Task.WhenAll(rooms[runs++ % rooms.Count].Select(room => room.CallAsync(spread)));
        return Task.FromResult(new Load(() => Arrivals.AfterAsync(count, SpreadAsync), count));
    }

    public async Task<Load> AlarmAsync(int alarms)
    {
        var (room, next) = (_rooms.Get<CounterRoom>(NewId()), 0);
        await Task.WhenAll(Enumerable.Range(0, alarms).Select(number => room.CallAsync(new SetAlarm(number))));
        return new(() => room.CallAsync(new SetAlarm(++next % alarms, Seconds: next)));
    }

    public async Task<Load> JobAsync(int running)
    {
        var room = _rooms.Get<CounterRoom>(NewId());
        for (var job = 0; job < running; job++)
            await Arrivals.AfterAsync(1, () => room.CallAsync(new StartChore(NewId(), Waits: true)));
        return new(() => Arrivals.AfterAsync(1, () => room.CallAsync(new StartChore(NewId(), Waits: false)))) { End = () => room.DeleteAsync() };
    }

    /// <param name="keys">The keys that the room has at first. With 0, the calls have none.</param>
    public async Task<Load> KeyAsync(int keys)
    {
        var room = _rooms.Get<CounterRoom>(NewId());
        await RepeatAsync(keys, _ => room.CallOnceAsync(new Add(), NewId()));
        return new(() => keys == 0 ? room.CallAsync(new Add()) : room.CallOnceAsync(new Add(), NewId()));
    }

    public async Task<Load> PublishAsync<TRoom>(int subscribers, IRoomCall call)
        where TRoom : Room
    {
        var room = _rooms.Get<TRoom>(NewId());
        var end = await OpenAsync(subscribers, HubClient.Call(nameof(WidthHub.Subscribe), room.Id, typeof(TRoom) == typeof(PresenceRoom)));
        return new(() => Arrivals.AfterAsync(subscribers, () => room.CallAsync(call))) { End = end };
    }

    public async Task<Load> VisitAsync(int subscribers)
    {
        var id = NewId();
        byte[][] calls = [HubClient.Call(nameof(WidthHub.Subscribe), id, true), HubClient.Call(nameof(WidthHub.Unsubscribe), id)];
        var (end, visitor) = (await OpenAsync(subscribers, calls[0]), await HubClient.ConnectAsync(port));
        return new(() => Arrivals.AfterAsync(1, async () =>
        {
            foreach (var call in calls)
            {
                await visitor.SendAsync(call);
                await visitor.ReceiveAsync();
            }
        }))
        { End = () => Task.WhenAll(end(), Closing([visitor])()) };
    }

    private static string NewId() => Guid.NewGuid().ToString("N")[..12];

    private static Task RepeatAsync(int count, Func<int, Task> step) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 100 }, (index, _) => new(step(index)));

    private static byte[] Watch(string type, string id) => Stream("ClusterActors.WatchVersions", type, id, true);

    private static byte[] Stream(string target, params object[] arguments) => HubClient.Encode(new { type = 4, invocationId = "1", target, arguments });

    private static void Check(bool isRight)
    {
        if (!isRight)
            throw new InvalidDataException("A reply is wrong.");
    }

    private static Func<Task> Closing(List<HubClient> pages) => () =>
    {
        pages.ForEach(page => page.Dispose());
        return Task.CompletedTask;
    };

    /// <summary>Starts readers, and waits for the first item of each.</summary>
    /// <returns>What ends them.</returns>
    private static async Task<Func<Task>> ReadAsync<T>(int count, Func<int, CancellationToken, IAsyncEnumerable<T>> open)
    {
        var stop = new CancellationTokenSource();
        Task[] readers = [];
        await Arrivals.AfterAsync(count, () => Task.FromResult(readers = [.. Enumerable.Range(0, count).Select(ReadAllAsync)]));
        return async () =>
        {
            await stop.CancelAsync();
            await Task.WhenAll(readers).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stop.Dispose();
        };

        async Task ReadAllAsync(int index)
        {
            await foreach (var _ in open(index, stop.Token))
                Arrivals.Note();
        }
    }

    private async Task<IRoomRef> FilledAsync<TRoom>(int kilobytes)
        where TRoom : Room
    {
        var room = _rooms.Get<TRoom>(NewId()).AsServer();
        await room.CallAsync(new Fill(kilobytes));
        return room;
    }

    private async Task<IRoomRef> TableAsync(int rows)
    {
        var room = _rooms.Get<TableRoom>(NewId()).AsServer();
        for (var first = 0; first < rows; first += 2500)
            await room.CallAsync(new AddCards(first, Math.Min(2500, rows - first)));
        return room;
    }

    private async Task<Load> ChangeAsync<T>(int kilobytes, IRoomCall change, int readers, Func<IRoomRef, int, CancellationToken, IAsyncEnumerable<T>> open)
    {
        var room = await FilledAsync<BoardRoom>(kilobytes);
        await room.CallAsync(change);
        var end = await ReadAsync(readers, (index, stop) => open(room, index, stop));
        return new(() => Arrivals.AfterAsync(readers, () => room.CallAsync(change))) { End = end };
    }

    private Task<Func<Task>> OpenAsync(int count, byte[] first) => OpenAsync(count, () => first);

    /// <summary>Connects pages that send one message. It waits for the first message to each, and notes all later ones.</summary>
    /// <returns>What closes them.</returns>
    private async Task<Func<Task>> OpenAsync(int count, Func<byte[]> first)
    {
        var pages = await HubClients.ConnectAsync([port], count);
        await RepeatAsync(count, async index =>
        {
            await pages[index].SendAsync(first());
            await pages[index].ReceiveAsync();
        });
        pages.ForEach(page => _ = ListenAsync(page));
        return Closing(pages);
    }

    private async Task ListenAsync(HubClient page)
    {
        try
        {
            while (true)
            {
                var message = await page.ReceiveAsync();
                Interlocked.Add(ref _bytes, message.Length);
                if (message.Span.IndexOf(_expected) >= 0)
                    Arrivals.Note();
            }
        }
        catch (Exception failure) when (failure is WebSocketException or OperationCanceledException or ObjectDisposedException)
        {
            // The load has ended. A page that closes earlier makes its load time out.
        }
    }
}
