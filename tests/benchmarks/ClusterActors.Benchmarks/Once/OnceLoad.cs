using System.Diagnostics;
using System.Globalization;
using ClusterActors.Actors.Worker;
using ClusterActors.Rooms;
using static System.FormattableString;

namespace ClusterActors.Benchmarks.Once;

internal enum CallKind
{
    Plain,

    /// <summary>With a UUID as its key, which the room keeps until it expires.</summary>
    RandomKey,

    /// <summary>With a key as <c>command</c> makes them, which lets the room forget the earlier ones.</summary>
    CommandKey,

    Projected,
}

/// <summary>The calls of the benchmark. They all begin at one instance, and the rooms are on all three.</summary>
internal sealed class OnceLoad(IRooms rooms, IBusinessHost host)
{
    private const int Callers = 64;
    private const int Twins = 5;

    private readonly List<IAsyncEnumerator<long>> _plainWatchers = [];
    private readonly List<IAsyncEnumerator<long>> _guardedWatchers = [];
    private IRoomRef[] _watched = [];
    private IRoomRef[] _crashing = [];

    /// <summary>Returns the saves per second of callers that each have a room.</summary>
    public async Task<double> RateAsync(CallKind kind, int seconds)
    {
        var started = Stopwatch.StartNew();
        var counts = await Task.WhenAll(Enumerable.Range(0, Callers).Select(caller => Task.Run(() => CallAsync(Invariant($"{kind}-{caller}")))));
        return counts.Sum() / started.Elapsed.TotalSeconds;

        async Task<int> CallAsync(string id)
        {
            var room = kind == CallKind.Projected ? rooms.Get<ProjectedRoom>(id) : rooms.Get<PlainRoom>(id);
            var page = NewKey();
            var count = 0;
            for (; started.Elapsed.TotalSeconds < seconds; count++)
            {
                await (kind switch
                {
                    CallKind.RandomKey => room.CallOnceAsync(new Add(), NewKey()),
                    CallKind.CommandKey => room.CallOnceAsync(new Add(), Invariant($"command({page},{count + 1},{count + 1})")),
                    _ => room.CallAsync(new Add()),
                });
            }

            return count;
        }
    }

    /// <summary>Saves each of so many new projected rooms once a second, without waiting for the replies. Returns the rate that it has reached.</summary>
    public async Task<double> PaceAsync(int perSecond, int seconds)
    {
        var calls = new List<Task>();
        var started = Stopwatch.StartNew();
        for (var total = perSecond * seconds; calls.Count < total; await Task.Delay(2))
        {
            while (calls.Count < Math.Min(total, started.Elapsed.TotalSeconds * perSecond))
                calls.Add(rooms.Get<ProjectedRoom>(Invariant($"{RowLags.Prefix}{calls.Count % perSecond}")).CallAsync(new Add()));
        }

        await Task.WhenAll(calls);
        return calls.Count / started.Elapsed.TotalSeconds;
    }

    /// <summary>Lets the same users watch a plain and a guarded room, which are both on another instance.</summary>
    public async Task<double> WatchAsync(int watchers)
    {
        var plain = await FindAsync<PlainRoom>("watched", node => node != host.Node).FirstAsync();
        var node = await plain.CallAsync(new Locate());
        var guarded = await FindAsync<GuardedRoom>("watched", other => other == node).FirstAsync();
        _watched = [plain, guarded];
        foreach (var user in GuardedRoom.Members.Take(watchers))
        {
            _plainWatchers.Add(plain.WatchAsync<long>(user).GetAsyncEnumerator());
            _guardedWatchers.Add(guarded.As(user).WatchAsync<long>().GetAsyncEnumerator());
            await _plainWatchers[^1].MoveNextAsync();
            await _guardedWatchers[^1].MoveNextAsync();
        }

        return _plainWatchers.Count;
    }

    /// <summary>Changes a watched room, each time after all watchers have seen the change before. Returns the seconds.</summary>
    public async Task<double> ChangeAsync(bool isGuarded, int changes)
    {
        var started = Stopwatch.StartNew();
        for (var change = 0; change < changes; change++)
        {
            var count = await _watched[isGuarded ? 1 : 0].CallAsync(new Add());
            foreach (var watcher in isGuarded ? _guardedWatchers : _plainWatchers)
            {
                if (!await watcher.MoveNextAsync() || watcher.Current != count)
                    throw new InvalidOperationException(Invariant($"A watcher has not seen the change {count}."));
            }
        }

        return started.Elapsed.TotalSeconds;
    }

    public async Task<double> UnwatchAsync()
    {
        foreach (var watcher in _plainWatchers.Concat(_guardedWatchers))
            await watcher.DisposeAsync();
        return _plainWatchers.Count;
    }

    /// <summary>Fills a room with keys, and compares its last saves with those of rooms on the same instance that have only keys of <c>command</c>.</summary>
    /// <returns>The mean seconds of a save in the full room and in the others, and the number of their instance.</returns>
    public async Task<double[]> SaveWithKeysAsync(int keys)
    {
        var full = await FindAsync<PlainRoom>("full", node => node != host.Node).FirstAsync();
        var node = await full.CallAsync(new Locate());
        var twins = await FindAsync<PlainRoom>("twin", other => other == node).Take(Twins).ToArrayAsync();
        _crashing = [full, .. twins];

        // One key is left for the call after the crash.
        var measured = Math.Min(1000, keys / 2);
        await ForAsync(keys - measured - 1, parallel: 256, _ => full.CallOnceAsync(new Add(), NewKey()));
        var page = NewKey();
        double fullSeconds = 0, twinSeconds = 0;
        for (var save = 1; save <= measured; save++)
        {
            fullSeconds += await TimeAsync(() => full.CallOnceAsync(new Add(), NewKey()));
            twinSeconds += await TimeAsync(() => twins[save % Twins].CallOnceAsync(new Add(), Invariant($"command({page},{save},{save})")));
        }

        return [fullSeconds / measured, twinSeconds / measured, int.Parse(node[1..], CultureInfo.InvariantCulture)];
    }

    /// <summary>Calls those rooms at the same time. Returns the seconds of the full room, and the median of the others.</summary>
    public async Task<double[]> RecoverAsync()
    {
        var seconds = await Task.WhenAll(_crashing.Select(room => TimeAsync(() => room.CallOnceAsync(new Add(), NewKey()))));
        return [seconds[0], seconds.Skip(1).Order().ElementAt(Twins / 2)];
    }

    /// <summary>Saves rooms that have no projection yet. Returns the seconds.</summary>
    public Task<double> CreateAsync(int count) =>
        TimeAsync(() => ForAsync(count, parallel: 256, index => rooms.Get<ExistingRoom>(Invariant($"existing-{index}")).CallAsync(new Add())));

    private static string NewKey() => Guid.NewGuid().ToString("N");

    private static Task ForAsync(int count, int parallel, Func<int, Task> call) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = parallel }, async (index, _) => await call(index));

    private static async Task<double> TimeAsync(Func<Task> call)
    {
        var started = Stopwatch.GetTimestamp();
        await call();
        return Stopwatch.GetElapsedTime(started).TotalSeconds;
    }

    /// <summary>Returns new rooms whose instance meets a condition.</summary>
    private async IAsyncEnumerable<IRoomRef> FindAsync<TRoom>(string prefix, Func<string, bool> isWanted)
        where TRoom : Room
    {
        for (var number = 0; number < 1000; number++)
        {
            var room = rooms.Get<TRoom>(Invariant($"{prefix}-{number}")).AsServer();
            if (isWanted(await room.CallAsync(new Locate())))
                yield return room;
        }
    }
}
