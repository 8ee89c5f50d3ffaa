using System.Text;
using ClusterActors.Rooms.Keys;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;

namespace ClusterActors.Rooms.Tests;

public class KeyTableSpecs
{
    /// <summary>A table with the store that it is written to.</summary>
    private sealed class Stored
    {
        private readonly Dictionary<long, byte[]> _segments = [];
        private long _ids;

        public KeyTable Table { get; private set; } = new();

        public StoredKeys? Record { get; private set; }

        public long SegmentBytesWritten { get; private set; }

        public List<KeySegment> Cut()
        {
            var cut = Table.Cut(() => ++_ids);
            foreach (var segment in cut)
                SegmentBytesWritten += (_segments[segment.Name.Id] = UsedKey.WriteAll(segment.Keys)).Length;
            return cut;
        }

        public void Save(long now)
        {
            if (Table.RecentBytes > 4096)
                Table.Adopt(Cut());
            Record = Table.ToStored(now);
        }

        public void Crash(long now) => Table = Record is null
            ? new KeyTable()
            : KeyTable.Load(Record, Record.Segments.ToDictionary(name => name.Id, name => UsedKey.ReadAll(_segments[name.Id])), now);
    }

    private sealed record Use(CallKey Key, string Reply, long Expires);

    private const long Start = 1_800_000_000_000;
    private const long Lifetime = 600_000;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 20)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void A_saved_key_never_runs_again_before_it_expires_and_an_unsaved_one_does(int seed)
    {
        var random = new Random(seed);
        var room = new Stored();
        var now = Start;
        var oldest = new long[4];
        List<Use> saved = [];
        List<Use> unsaved = [];
        List<KeySegment>? transfer = null;
        for (var step = 0; step < 1500; step++)
        {
            switch (random.Next(100))
            {
                case < 70:
                    Call(NextKey());
                    break;
                case < 82:
                    room.Save(now);
                    saved.AddRange(unsaved);
                    unsaved.Clear();
                    break;
                case < 87:
                    transfer ??= room.Cut();
                    break;
                case < 92:
                    room.Table.Adopt(transfer ?? []);
                    transfer = null;
                    break;
                case < 95:
                    room.Crash(now);
                    unsaved.Clear();
                    transfer = null;
                    break;
                default:
                    now += random.Next(60_000);
                    break;
            }
        }

        room.Save(now + Lifetime + 1000);
        Assert.Null(room.Record);

        CallKey NextKey()
        {
            if (random.Next(2) == 0)
                return Key(random.Next(300)) with { Fingerprint = random.Next(20) == 0 ? 1UL : 0 };
            var page = random.Next(oldest.Length);
            oldest[page] += random.Next(2);
            var number = Math.Max(oldest[page] + random.Next(-3, 5), 0);
            return Command(page, number, Math.Min(oldest[page], number));
        }

        void Call(CallKey key)
        {
            var live = saved.Concat(unsaved).Where(use => use.Expires > now).ToList();
            var first = live.Find(use => use.Key.Id == key.Id);
            var isDoneWith = key.Session is { } own && live.Exists(use => use.Key.Session?.Id == own.Id && use.Key.Session.Oldest > own.Number);

            var status = room.Table.Find(key, now, out var found);

            if (isDoneWith)
                Assert.Equal(KeyStatus.Superseded, status);
            else if (first is not null && status != KeyStatus.Superseded)
                Assert.Equal(first.Key.Fingerprint == key.Fingerprint ? KeyStatus.Repeated : KeyStatus.Reused, status);
            else if (status != KeyStatus.New)
                Assert.True(status == KeyStatus.Superseded && key.Session!.Number < oldest[(int)key.Session.Id], $"Seed {seed} has given {status}.");
            if (status == KeyStatus.Repeated)
                Assert.Equal(first!.Reply, Encoding.UTF8.GetString(found!.ReplyTo(default).Json));
            if (status != KeyStatus.New)
                return;
            unsaved.Add(new Use(key, new string('x', random.Next(300)) + random.Next(), now + Lifetime));
            room.Table.Add(new UsedKey(key, now + Lifetime, isRefusal: false, Encoding.UTF8.GetBytes(unsaved[^1].Reply)));
        }
    }

    [Fact]
    public void With_100_000_keys_the_record_stays_small_and_each_key_is_written_only_a_few_times()
    {
        var room = new Stored();
        for (var number = 0; number < 100_000; number++)
        {
            room.Table.Add(Used(Key(number)));
            if (number % 50 == 49)
                room.Save(Start);
        }

        Assert.Equal(Lifetime, room.Record!.Lifetime);
        Assert.InRange(room.Record.Recent.Length, 0, 4096);
        Assert.InRange(room.Record.Segments.Length, 1, 40);
        Assert.InRange(room.SegmentBytesWritten, 1, 100_000 * 36 * 8);
        room.Crash(Start);
        Assert.Equal(100_000, room.Table.Count);
    }

    [Fact]
    public void Pages_keep_only_the_commands_that_they_wait_for()
    {
        var room = new Stored();
        for (var number = 0; number < 30_000; number++)
        {
            room.Table.Add(Used(Command(page: number % 300, number / 300, oldest: number / 300)));
            if (number % 50 == 49)
                room.Save(Start);
        }

        Assert.Equal(300, room.Table.Count);
        Assert.InRange(room.Record!.Segments.Length, 1, 10);
    }

    [Fact]
    public void A_full_table_refuses_new_keys_forgets_none_and_has_space_again_when_they_expire()
    {
        var table = new KeyTable();
        table.Add(Used(Command(page: 1, number: 1, oldest: 1)));
        for (var number = 1; number < KeyTable.MaxKeys; number++)
            table.Add(Used(Key(number)));

        Assert.Equal(KeyStatus.Full, table.Find(Key(0), Start, out _));
        Assert.Equal(KeyStatus.Repeated, table.Find(Key(1), Start, out _));
        Assert.Equal(KeyStatus.New, table.Find(Command(page: 1, number: 2, oldest: 2), Start, out _));
        Assert.Equal(KeyStatus.New, table.Find(Key(0) with { Origin = KeyOrigin.Inherited }, Start, out _));
        Assert.Equal(KeyStatus.New, table.Find(Key(0), Start + Lifetime, out _));
    }

    [Fact]
    public void Large_replies_fill_a_table_sooner_and_are_cut_into_segments_that_fit_the_store()
    {
        var table = new KeyTable();
        var reply = new byte[100_000];
        for (var number = 0; table.Find(Key(number), Start, out _) == KeyStatus.New; number++)
            table.Add(new UsedKey(Key(number), Start + Lifetime, isRefusal: false, reply));

        Assert.InRange(table.Count, 600, 700);
        Assert.All(table.Cut(Random.Shared.NextInt64), segment => Assert.InRange(segment.Keys.Sum(used => used.Bytes), 1, KeyTable.MaxSegmentBytes));
    }

    [Fact]
    public void The_stored_form_of_keys_never_changes()
    {
        var record = RoomRecord.Empty with { Keys = new StoredKeys(Required: true, Lifetime: 5, Recent: [0xfb, 0xff], [new(1, 2), new(3, 4)]) };

        Assert.Equal(
            """{"format":5,"keys":{"required":true,"lifetime":5,"recent":"+/8=","segments":[{"id":1,"expires":2},{"id":3,"expires":4}]},"calls":[]}""",
            Encoding.UTF8.GetString(RoomRecordJson.Write(record, new CallReceipts()).Span));
    }

    [Fact]
    public void The_hashes_of_keys_never_change()
    {
        var key = KeyHashes.Given(Caller.Of("ann"), "order-1", new SerializedCall("Pay", """{"amount":5}"""u8.ToArray()));
        var nested = KeyHashes.Nested(key, new RoomKey("cart", "7"), Caller.Server, key.Fingerprint, earlier: 0);

        Assert.Equal(
            "7289d84b70e9fa73ea182fc3538fc5fe 251e59c137610720 cdd13d0173d74017986a8af3c2f037f0",
            $"{key.Id:x32} {key.Fingerprint:x16} {nested.Id:x32}");
    }

    [Theory]
    [InlineData("""{"b":[1.50,"\u00e4\n",null,{"z":true,"y":null},[]], "\u00e4":false,"a":{},"B":-1e3,"a":"twice"}""", "3b914d898ea05c32")]
    [InlineData(" 5 ", "2cf3e55799806ef3")]
    [InlineData("null", "e0a5e683764ae836")]
    public void The_hashes_of_commands_never_change(string json, string fingerprint)
    {
        var key = KeyHashes.Given(Caller.Of("änn"), "command(0123456789abcdef,17,4)", new SerializedCall("Pay", Encoding.UTF8.GetBytes(json)));

        Assert.Equal("2a4387a63d8724542534afc78ecca35d 6b73fa88b680cf4f3ed8db439975653d", $"{key.Id:x32} {key.Session!.Id:x32}");
        Assert.Equal((17, 4, fingerprint), (key.Session.Number, key.Session.Oldest, $"{key.Fingerprint:x16}"));
    }

    [Theory]
    [InlineData("command(0123456789abcdef,1,0)", true)]
    [InlineData("command(0123456789ABC-_f,9999999999999999,0000000000000000)", true)]
    [InlineData("command(0123456789abcde,1,0)", false)]
    [InlineData("command(0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef,1,0)", true)]
    [InlineData("command(0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef0,1,0)", false)]
    [InlineData("command(0123456789abcdeä,1,0)", false)]
    [InlineData("command(0123456789abcdef,10000000000000000,0)", false)]
    [InlineData("command(0123456789abcdef,-1,0)", false)]
    [InlineData("command(0123456789abcdef, 1,0)", false)]
    [InlineData("command(0123456789abcdef,,0)", false)]
    [InlineData("command(0123456789abcdef,1)", false)]
    [InlineData("command(0123456789abcdef,1,0,0)", false)]
    [InlineData("command(0123456789abcdef,1,0)\n", false)]
    [InlineData("Command(0123456789abcdef,1,0)", false)]
    [InlineData("command()", false)]
    [InlineData("command(", false)]
    public void Only_a_key_of_the_exact_form_is_a_command(string key, bool isCommand) => Assert.Equal(isCommand, KeyHashes.IsCommand(key));

    [Theory]
    [InlineData("""{"a":1,"b":{"x":1,"y":2}}""", """{"b":{"y":2,"x":1},"a":1}""", true)]
    [InlineData("""{"a":1}""", """{"a":1,"added":null}""", true)]
    [InlineData("""{"a":[1,2]}""", """{"a":[2,1]}""", false)]
    [InlineData("""{"a":1}""", """{"a":"1"}""", false)]
    [InlineData("""{"a":[[1],2]}""", """{"a":[[1,2]]}""", false)]
    public void Arguments_are_the_same_if_only_the_order_of_members_or_null_members_differ(string first, string second, bool isSame)
    {
        Assert.Equal(isSame, Of(first) == Of(second));

        static ulong Of(string json) => KeyHashes.FingerprintOf(new SerializedCall("Pay", Encoding.UTF8.GetBytes(json)));
    }

    private static CallKey Key(int number) => new(KeyOrigin.Given, (UInt128)number, Fingerprint: 0, Session: null);

    private static CallKey Command(int page, long number, long oldest) =>
        new(KeyOrigin.Given, new UInt128((ulong)page + 1, (ulong)number), Fingerprint: 0, new KeySession((UInt128)page, number, oldest));

    private static UsedKey Used(CallKey key) => new(key, Start + Lifetime, isRefusal: false, []);
}
