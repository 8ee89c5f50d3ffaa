using ClusterActors.Rooms.Keys;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Tests;

/// <summary>The keys that a call with a given key passes on to its calls of other rooms.</summary>
public class NestedCallsSpecs
{
    private static readonly RoomKey Target = new("cart", "7");
    private static readonly CallKey Outer = new(KeyOrigin.Given, Id: 5, Fingerprint: 0, Session: null);

    private readonly ReleasedKeys _released = new();
    private readonly NestedCalls _calls;

    public NestedCallsSpecs() => _calls = new(new RoomRequest(RoomHarness.Key, Call(Outer), new RoomCallId(9, 0, 1), 0, 1000), previous: null, _released);

    [Fact]
    public void The_same_call_gets_the_same_key_only_after_a_failure()
    {
        Task<int>[] replies = [Task.FromException<int>(new TimeoutException()), Task.FromCanceled<int>(new(true)), Task.FromResult(1), Task.FromResult(2)];

        var keys = replies.Select(reply => Start(reply).Key!).ToList();

        Assert.Equal([0, 0, 0, 1], keys.Select(key => Enumerable.Range(0, 3).First(earlier =>
            KeyHashes.Nested(Outer, RoomHarness.Key, Caller.Server, key.Fingerprint, earlier).Id == key.Id)));
    }

    [Fact]
    public void A_nested_call_must_not_run_without_its_key_if_the_outer_one_has_a_given_key() => Assert.True(Start(Task.FromResult(1)).IsRequired);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_keys_of_a_call_its_position_and_its_read_are_released_once_and_only_if_the_outer_call_cannot_run_again(bool isSettled)
    {
        var sent = Start(Task.FromResult(1));
        if (isSettled)
            _calls.Settle();

        _calls.Release();
        _calls.Release();

        Assert.Equal(isSettled ? [sent.Key!.Id, sent.Position!.Id, ReadRounds.KeyOfRead(sent.Key, sent.Round).Id] : [], _released.Take(Target));
        Assert.Empty(_released.Take(Target));
    }

    [Fact]
    public void Calls_have_only_read_if_one_has_read_and_none_may_have_changed_anything()
    {
        Assert.False(_calls.HaveOnlyRead);
        Start(Task.FromResult(1));
        _calls.NoteRead();
        Assert.False(_calls.HaveOnlyRead);

        _calls.NoteNoEffect();

        Assert.True(_calls.HaveOnlyRead);
    }

    [Fact]
    public void The_ids_of_rounds_and_reads_never_change()
    {
        Assert.Equal(0UL, Start(Task.FromResult(1)).Round);
        Assert.Equal(((UInt128)7, new UInt128(9, 4)), (ReadRounds.KeyOfRound(Outer).Id, ReadRounds.KeyOfRead(Outer, round: 9).Id));
    }

    [Fact]
    public void A_position_follows_the_parts_of_an_envelope_that_version_0_16_reads()
    {
        var sent = Start(Task.FromResult(1)) with { IsRequired = false, Key = Outer.WithAlias(6) };

        var (whole, old) = (TrailerOf(sent), TrailerOf(sent with { Position = null }));

        Assert.Equal(old[2..], whole[2..old.Length]);
        Assert.Equal(sent.Position, Envelope.Read(whole, isRequired: false).Position);

        static byte[] TrailerOf(Envelope envelope) => Call(key: null).In(envelope).Wire.Trailer!;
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

    private static RequestBody Call(CallKey? key) => new CallRequest(new("add", "{}"u8.ToArray())).In(new Envelope(Caller.Server, IsRequired: false) { Key = key });

    private Envelope Start(Task<int> reply)
    {
        Envelope? sent = null;
        _ = _calls.Start(Target, Call(key: null), body =>
        {
            sent = body.Envelope;
            return reply;
        });
        return sent!;
    }
}
