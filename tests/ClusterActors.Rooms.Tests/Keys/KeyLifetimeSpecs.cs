using ClusterActors.Rooms.Keys;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Tests;

/// <summary>When a <see cref="KeyTable"/> forgets a key, and what it knows of those that the store has lost.</summary>
public class KeyLifetimeSpecs
{
    private const long Start = 1_800_000_000_000;
    private const long End = Start + 600_000;

    private readonly KeyTable _table = new();

    [Fact]
    public void A_key_that_is_used_again_right_after_it_has_expired_is_remembered_again()
    {
        Add(Key(1));
        Assert.Equal(KeyStatus.Repeated, Find(Key(1), End - 1));
        Assert.Equal(KeyStatus.New, Find(Key(1), End));

        Add(Key(1), End + 600_000);

        Assert.Equal(KeyStatus.Repeated, Find(Key(1), End + 1));
        Assert.Equal(Assert.Single(UsedKey.ReadAll(_table.ToStored(End + 1)!.Recent)).Bytes, _table.RecentBytes);
    }

    [Fact]
    public void An_earlier_use_of_a_key_does_not_shorten_a_later_one()
    {
        Add(Key(1), End + 600_000);
        Add(Key(1));

        Assert.Equal(KeyStatus.Repeated, Find(Key(1), End + 1));
    }

    [Fact]
    public void Each_key_frees_its_space_when_it_expires()
    {
        foreach (var number in (int[])[1, 2, 3])
            Add(Key(number), End + (number * 10_000));

        Assert.Equal([2, 1, 0], Enumerable.Range(1, 3).Select(number => UsedKey.ReadAll(_table.ToStored(End + (number * 10_000))?.Recent ?? []).Count));
    }

    [Fact]
    public void A_refusal_applies_to_its_own_call_until_another_has_taken_the_key()
    {
        var other = Key(1) with { Fingerprint = 7 };
        _table.Add(new UsedKey(Key(1), End, isRefusal: true, []));
        Assert.Equal((KeyStatus.Repeated, KeyStatus.New), (Find(Key(1)), Find(other)));

        Add(other);

        Assert.Equal((KeyStatus.Reused, KeyStatus.Repeated), (Find(Key(1)), Find(other)));
    }

    [Fact]
    public void A_page_can_go_on_after_all_its_keys_have_expired()
    {
        Add(Command(number: 5, oldest: 5));

        Assert.Equal(KeyStatus.New, Find(Command(number: 6, oldest: 6), End));
    }

    [Fact]
    public void A_full_table_accepts_only_a_command_that_lets_it_forget_another()
    {
        Add(Command(number: 1, oldest: 1));
        Add(Command(number: 2, oldest: 1));
        for (var number = 2; number < KeyTable.MaxKeys; number++)
            Add(Key(number));

        Assert.Equal((KeyStatus.Full, KeyStatus.New), (Find(Command(number: 3, oldest: 1)), Find(Command(number: 3, oldest: 2))));
    }

    [Fact]
    public void The_keys_of_nested_calls_have_their_own_limit_and_free_it_when_they_expire()
    {
        var reply = new byte[KeyTable.MaxBytes / 4];
        foreach (var number in (int[])[1, 2, 3, 4])
            _table.Add(new UsedKey(Key(number, KeyOrigin.Inherited), End, isRefusal: false, reply));

        Assert.Equal((KeyStatus.Full, KeyStatus.New), (Find(Key(5, KeyOrigin.Inherited)), Find(Key(5))));
        Assert.Equal(KeyStatus.New, Find(Key(5, KeyOrigin.Inherited), End));
    }

    [Fact]
    public void A_release_shortens_only_the_key_of_a_nested_call()
    {
        Add(Key(1));
        Add(Key(2, KeyOrigin.Inherited));
        Add(Key(3, KeyOrigin.Inherited));

        foreach (var id in (UInt128[])[1, 2, 99])
            _table.Release(id, Start + 5000);
        _table.Release(3, End + 5000);

        Assert.Equal(KeyStatus.Repeated, Find(Key(2, KeyOrigin.Inherited), Start + 4000));
        Assert.Equal(KeyStatus.Repeated, Find(Key(1), Start + 5000));
        Assert.Equal(2, _table.Count);
        Assert.Null(_table.ToStored(End));
    }

    [Fact]
    public void Merged_segments_fit_the_store()
    {
        var reply = new byte[(KeyTable.MaxSegmentBytes / 2) + 1];
        foreach (var number in (int[])[1, 2])
        {
            _table.Add(new UsedKey(Key(number), End, isRefusal: false, reply));
            _table.Adopt(_table.Cut(() => number));
        }

        Assert.Equal([1, 2], _table.ToStored(Start)!.Segments.Select(segment => segment.Id));
        Assert.Empty(_table.Cut(() => 3));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_record_requires_its_segments_only_if_the_application_has_asked_for_a_key(bool isAsked)
    {
        Add(Key(1, isAsked ? KeyOrigin.Given : KeyOrigin.OneWay));
        _table.Adopt(_table.Cut(() => 1));

        var stored = _table.ToStored(Start)!;

        Assert.Equal(isAsked, stored.Required);
        Assert.Equal(isAsked ? KeyStatus.Lost : KeyStatus.New, LoadWithoutSegments(stored).Find(Key(2), Start, out _));
    }

    [Fact]
    public void A_lost_segment_refuses_required_keys_until_it_would_have_expired_also_after_a_move()
    {
        var loaded = LoadWithoutSegments(new StoredKeys(Required: true, Lifetime: End - Start, Recent: [], [new(1, End), new(2, Start + 5000)]));

        var moved = LoadWithoutSegments(loaded.ToStored(Start)!);

        Assert.Equal(KeyStatus.New, moved.Find(Key(1, KeyOrigin.Attempts), Start, out _));
        Assert.Equal(2, moved.ToStored(Start)!.Segments.Length);
        Assert.Equal([new SegmentName(1, End)], moved.ToStored(Start + 5000)!.Segments);
        Assert.Equal(KeyStatus.Lost, moved.Find(Key(1), End - 1000, out _));
        Assert.Equal(KeyStatus.New, moved.Find(Key(1), End, out _));
        Assert.Null(moved.ToStored(End));
    }

    private static KeyTable LoadWithoutSegments(StoredKeys stored) => KeyTable.Load(stored, new Dictionary<long, List<UsedKey>>(), Start);

    private static CallKey Key(int number, KeyOrigin origin = KeyOrigin.Given) => new(origin, (UInt128)number, Fingerprint: 0, Session: null);

    private static CallKey Command(long number, long oldest) =>
        new(KeyOrigin.Given, new UInt128(1, (ulong)number), Fingerprint: 0, new KeySession(1, number, oldest));

    private void Add(CallKey key, long expires = End) => _table.Add(new UsedKey(key, expires, isRefusal: false, []));

    private KeyStatus Find(CallKey key, long now = Start) => _table.Find(key, now, out _);
}
