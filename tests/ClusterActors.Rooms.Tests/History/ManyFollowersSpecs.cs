using ClusterActors.TestSupport;

namespace ClusterActors.Rooms.Tests;

/// <summary>The reads that the followers of one history share.</summary>
public class ManyFollowersSpecs
{
    [Fact]
    public async Task Only_the_first_follower_of_the_newest_entries_reads_them_all_to_find_where_it_begins()
    {
        await using var rooms = new RoomHarness();
        await HistorySpecs.AppendAsync(rooms, 1280);
        await rooms.RunAsync(room => room.History.Erase(700));
        await HistorySpecs.SettleAsync(rooms);
        await using var first = rooms.Room.WatchHistoryAsync<long>(after: -1000).Read();
        Assert.Equal(280, (await first.NextAsync()).Number);
        var reads = 0;
        rooms.Store.OnRead = read =>
        {
            Interlocked.Increment(ref reads);
            return read();
        };

        foreach (var (count, oldest) in new[] { (1000, 280), (900, 380), (581, 699), (580, 701) })
            Assert.Equal(oldest, (await rooms.Room.WatchHistoryAsync<long>(after: -count).FirstAsync()).Number);

        Assert.Equal(4, reads);
    }

    [Fact]
    public async Task Readers_that_ask_together_share_reads_of_the_record_but_none_that_has_begun()
    {
        await using var rooms = new RoomHarness();
        await HistorySpecs.AppendAsync(rooms, 1);
        var (gate, reads) = (RoomHarness.Gate(), 0);
        rooms.Store.OnRead = async read =>
        {
            var stored = await read();
            Interlocked.Increment(ref reads);
            await gate.Task;
            return stored;
        };
        var early = rooms.Room.ReadHistoryAsync<long>();
        await Eventually.EqualsAsync(1, () => Volatile.Read(ref reads), "reads");
        await HistorySpecs.AppendAsync(rooms, 1);

        var late = Enumerable.Range(0, 10_000).Select(_ => rooms.Runtime.Context.Records.ReadAsync(RoomHarness.Key)).ToList();
        gate.SetResult();

        Assert.Single(await early);
        Assert.All(await Task.WhenAll(late), record => Assert.Equal(2, record.History.Last));
        Assert.InRange(reads, 2, 9000);
    }
}
