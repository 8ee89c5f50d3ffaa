using ClusterActors.Rooms.Keys;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Tests;

/// <summary>The keys that a call with a given key passes on to its calls of other rooms.</summary>
public class NestedCallsSpecs
{
    private static readonly RoomKey Target = new("cart", "7");
    private static readonly CallKey Outer = new(KeyOrigin.Given, Id: 5, Fingerprint: 0, Session: null);

    private readonly ReleasedKeys _released = new();

    [Fact]
    public void The_same_call_gets_the_same_key_only_after_a_failure()
    {
        var nested = new NestedKeys(RoomHarness.Key, Outer, []);
        List<CallKey> keys = [];
        Task<int>[] replies = [Task.FromException<int>(new TimeoutException()), Task.FromCanceled<int>(new(true)), Task.FromResult(1), Task.FromResult(2)];

        foreach (var reply in replies)
        {
            _ = nested.Start(Target, Call(new Envelope(Caller.Server, IsRequired: false)), (key, _) =>
            {
                keys.Add(key);
                return reply;
            });
        }

        Assert.Equal([0, 0, 0, 1], keys.Select(key => Enumerable.Range(0, 3).First(earlier =>
            KeyHashes.Nested(Outer, RoomHarness.Key, Caller.Server, key.Fingerprint, earlier).Id == key.Id)));
    }

    [Fact]
    public async Task A_nested_call_must_not_run_without_its_key_if_the_outer_one_has_a_given_key()
    {
        Envelope? sent = null;
        await using var rooms = new RoomHarness(route: router => new Relay(request =>
        {
            sent = request.Body.Envelope;
            router.Send(request);
        }));

        await rooms.Room.CallOnceAsync(rooms.Script.Step(async (room, cancel) => $"{await room.Other("b").CallAsync(new Increment(), cancel)}"), "k");

        Assert.True(sent is { IsRequired: true, Key.Origin: KeyOrigin.Inherited });
    }

    [Fact]
    public void The_id_of_a_read_never_changes() => Assert.Equal(new UInt128(9, 4), Outer.InRound(9).Id);

    [Fact]
    public void The_call_of_an_alarm_has_its_own_key_as_the_position_that_version_0_17_reads()
    {
        var envelope = new Envelope(Caller.Server, IsRequired: false) { Key = Outer, IsOfAlarm = true };

        var trailer = Call(envelope).Wire.Trailer!;

        Assert.Equal(Call(envelope with { Position = Outer.Id }).Wire.Trailer, trailer);
        Assert.True(Envelope.Read(trailer, isRequired: false) is { IsOfAlarm: true, Position: null });
    }

    [Theory]
    [InlineData("03")]
    [InlineData("83")]
    [InlineData("63" + "01" + "04")]
    [InlineData("13" + "0000000000000000" + "0800000000000000" + "0000000000000000" + "0900000000000000")]
    public void A_stored_journal_never_changes_its_form(string fields)
    {
        var table = new KeyTable();
        var part = Convert.FromHexString("01" + "0700000000000000" + "0000000000000000" + "0300000000000000" + fields + "0163" + "05" + "06" + "0131");
        var place = new UInt128(0x6A6F_7572_6E61_6C00, 0x9E37_79B9_7F4A_7C10);
        table.Add(new UsedKey(new CallKey(KeyOrigin.Inherited, place, Fingerprint: 0, Session: null), expires: 10, isRefusal: false, part));

        var (stored, journal) = StoredJournal.Find(table, StoredJournal.PlaceOf(Outer), now: 0)!.Value;
        stored.Replace(table, Outer, journal.Summarize(), now: 0);

        Assert.Equal((7UL, new JournalChange("c", SentAt: 5, Delay: 6)), (stored.Round, journal.Unrepeated));
        Assert.Equal("1"u8.ToArray(), journal.ReplyTo(3)!.Json);
        Assert.Equal(part, table.Get(place, now: 10)!.Content);
    }

    [Theory]
    [InlineData(1ul, 2ul)]
    [InlineData(1ul, null)]
    [InlineData(null, 2ul)]
    public void A_call_with_a_recorded_key_gets_the_recorded_alias_only_for_the_same_target(ulong? first, ulong? second)
    {
        var (key, entry) = new Journal([]).Identify(Target, Outer.WithAlias(first));
        var journal = new Journal([entry with { Change = new JournalChange("c", SentAt: 0, Delay: 0) }]);

        Assert.Equal((key, entry), journal.Identify(Target, Outer.WithAlias(second)));
        Assert.Equal(Outer.WithAlias(second), journal.Identify(new RoomKey("cart", "8"), Outer.WithAlias(second)).Key);
    }

    [Fact]
    public void A_damaged_journal_has_a_change_that_no_retry_can_repeat()
    {
        var table = new KeyTable();
        table.Add(new UsedKey(Outer with { Id = StoredJournal.PlaceOf(Outer) }, expires: 10, isRefusal: false, [1, 2, 3]));

        Assert.NotNull(StoredJournal.Find(table, StoredJournal.PlaceOf(Outer), now: 0)?.Journal.Unrepeated);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_alias_is_required_like_its_key_and_does_not_count_as_a_given_one(bool isGiven)
    {
        var key = (Outer with { Origin = isGiven ? KeyOrigin.Given : KeyOrigin.OneWay }).WithAlias(6);

        Assert.Equal(isGiven ? KeyOrigin.Inherited : KeyOrigin.OneWay, KeyAliases.EntryFor(new UsedKey(key, 0, isRefusal: false, []))!.Key.Origin);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_worker_drops_released_keys_when_20_000_are_waiting(bool areTaken)
    {
        var rare = new RoomKey("cart", "rare");
        _released.Add(rare, 1);

        for (var id = 0U; id < 20_000; id++)
        {
            _released.Add(Target, id);
            if (areTaken)
                _released.Take(Target);
        }

        Assert.Equal(areTaken ? 1 : 0, _released.Take(rare).Length);
    }

    private static RequestBody Call(Envelope envelope) => new CallRequest(new("add", "{}"u8.ToArray())).In(envelope);
}
