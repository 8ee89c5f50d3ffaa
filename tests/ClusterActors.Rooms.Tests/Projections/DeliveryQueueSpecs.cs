using ClusterActors.Rooms.Projections;

namespace ClusterActors.Rooms.Tests;

public class DeliveryQueueSpecs
{
    private static readonly Dictionary<string, string> AllReadable = [];

    public static TheoryData<int> Seeds { get; } = [.. Enumerable.Range(1, 20)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Whatever_fails_each_sound_room_ends_with_its_newest_version_and_no_marker_goes_before_its_delivery(int seed)
    {
        var random = new Random(seed);
        var queue = new DeliveryQueue(gather: 100);
        var ledger = new MarkerLedger(lifetime: 500);
        var ids = Enumerable.Range(0, random.Next(1, 400)).Select(id => $"{id}").ToArray();
        var poisoned = ids.Where(_ => random.Next(40) == 0).ToHashSet();
        var saved = ids.ToDictionary(id => id, _ => 0L);
        var rows = ids.ToDictionary(id => id, _ => 0L);
        var stored = ids.ToDictionary(id => id, _ => new HashSet<AlarmEntry>());
        Dictionary<string, Marker> markers = [];
        List<Delivery> running = [];
        var isDown = false;
        var version = 0L;

        for (var now = 0L; now < 90_000; now += 50)
        {
            isDown = now < 20_000 && (random.Next(60) == 0 ? !isDown : isDown);
            for (var saves = now < 20_000 ? random.Next(6) : 0; saves > 0; saves--)
                Save(ids[random.Next(ids.Length)], now);
            while (queue.Take(now) is { } begun)
            {
                Assert.InRange(begun.Rooms.Count, 1, DeliveryQueue.MaxBatch);
                running.Add(begun);
                Assert.Distinct(running.SelectMany(delivery => delivery.Rooms).Select(room => room.Id));
            }

            Assert.True(queue.NextAt > now);
            running.RemoveAll(delivery => random.Next(3) > 0 && End(delivery, now));
            if (now % 1000 == 0)
                Settle(now);
        }

        Assert.All(ids.Except(poisoned), id => Assert.Equal((saved[id], 0), (rows[id], stored[id].Count)));
        Assert.Equal(poisoned.Where(id => saved[id] > 0).Order(), queue.Failing.Select(room => room.Id).Order());
        Assert.All(poisoned, id => Assert.InRange(stored[id].Count, 0, 1));

        void Save(string id, long now)
        {
            // Now and then the room has a new actor.
            if (random.Next(10) == 0 || !markers.TryGetValue(id, out var marker) || !MarkerLedger.TryBeginSave(marker))
                markers[id] = marker = ledger.BeginSave(new AlarmEntry(0, 0, version + 1, new RoomKey("room", id)), now);
            stored[id].Add(marker.Entry);
            saved[id] = ++version;
            ledger.EndSave(marker, version, queue.TryAdd(new RoomCopy(id, version, State: null), now));
        }

        bool End(Delivery delivery, long now)
        {
            var fails = isDown || delivery.Rooms.Any(room => poisoned.Contains(room.Id));
            queue.End(delivery, AllReadable, fails ? "No" : null, now);
            foreach (var room in fails ? [] : delivery.Rooms)
            {
                Assert.True(room.Version > rows[room.Id]);
                rows[room.Id] = room.Version;
                ledger.NoteDelivered(room.Id, room.Version);
            }

            return true;
        }

        void Settle(long now)
        {
            ledger.NoteStored(ledger.Highest);
            ledger.EndRead(ledger.BeginRead(), floor: 0);
            foreach (var entry in ledger.TakeRemovable(now, id => queue.LaneOf(id) is Lane.Suspect or Lane.Failing))
            {
                var id = entry.Room.Id;
                Assert.True(stored[id].Remove(entry));
                Assert.True(rows[id] == saved[id] || stored[id].Count > 0);
            }
        }
    }

    [Theory]
    [InlineData(10, 80_000)]
    [InlineData(5000, 700_000)]
    public void A_room_that_hangs_costs_its_batch_one_full_timeout_and_a_slow_target_still_gets_the_rest(long usualDuration, long limit)
    {
        const long FullTimeout = 30_000;
        var queue = new DeliveryQueue(gather: 0);
        for (var id = 0; id < DeliveryQueue.MaxBatch; id++)
            queue.TryAdd(new RoomCopy($"{id}", Version: 1, State: null), since: 0);
        List<(Delivery Delivery, long EndsAt, string? Error)> running = [];

        for (var now = 0L; now < limit; now += 10)
        {
            foreach (var ended in running.Where(each => each.EndsAt <= now))
                queue.End(ended.Delivery, AllReadable, ended.Error, now);
            running.RemoveAll(each => each.EndsAt <= now);
            while (queue.Take(now) is { } begun)
            {
                var timeout = (long)Math.Min(begun.Timeout.TotalMilliseconds, FullTimeout);
                var isLate = usualDuration > timeout || begun.Rooms.Any(room => room.Id == "100");
                running.Add(isLate ? (begun, now + timeout, "late") : (begun, now + usualDuration, null));
            }
        }

        Assert.Equal("100", Assert.Single(queue.Failing).Id);
        Assert.Equal(1, queue.Count);
    }

    [Fact]
    public void A_long_outage_costs_a_few_attempts_a_second_and_its_backlog_goes_in_large_batches()
    {
        var queue = new DeliveryQueue(gather: 100);
        for (var id = 0; id < 10_000; id++)
            queue.TryAdd(new RoomCopy($"{id}", 1, State: null), since: 0);

        var failed = Run(until: 3_600_000, error: "Down");
        var succeeded = Run(until: 3_605_000, error: null);

        Assert.InRange(failed, 1, 3600 * 9);
        Assert.InRange(succeeded, 1, 80);
        Assert.Equal(0, queue.Count);

        int Run(long until, string? error)
        {
            var attempts = 0;
            for (var now = until - (error is null ? 5000 : until); (now = Math.Max(now, queue.NextAt)) < until; attempts++)
                queue.End(queue.Take(now)!, AllReadable, error, now);
            return attempts;
        }
    }

    [Fact]
    public void A_full_queue_takes_no_further_room_and_its_marker_is_left_to_a_sweep()
    {
        var queue = new DeliveryQueue(gather: 100);
        var ledger = new MarkerLedger(lifetime: 0);
        var state = new byte[512 * 1024];
        var taken = Enumerable.Range(0, 200).Count(id => queue.TryAdd(new RoomCopy($"{id}", 1, state), since: 0));
        var marker = ledger.BeginSave(new AlarmEntry(0, 0, 1, new RoomKey("room", "late")), now: 0);

        ledger.EndSave(marker, version: 1, queue.TryAdd(new RoomCopy("late", 1, state), since: 0));

        Assert.Equal((DeliveryQueue.MaxBytes / state.Length, 2), (taken, queue.Take(now: 0)!.Rooms.Count));
        Assert.False(ledger.Contains(marker.Entry));
        Assert.True(MarkerLedger.TryBeginSave(marker));
    }
}
