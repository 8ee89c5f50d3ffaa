using System.Buffers;
using System.Text.Json;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Sharding;
using ClusterActors.Rooms.Storage;
using ClusterActors.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Rooms.Tests;

public class KeySpecs
{
    private static readonly Increment Increment = new();

    [Fact]
    public async Task A_repeat_gets_the_first_reply_while_the_first_runs_after_it_and_on_another_instance()
    {
        await using var rooms = new RoomHarness();
        var gate = RoomHarness.Gate();
        var slow = rooms.Script.Step(async (room, _) =>
        {
            await gate.Task;
            return $"{room.Add()}";
        });

        Task<string>[] calls = [rooms.Room.CallOnceAsync(slow, "k"), rooms.Room.CallOnceAsync(slow, "k")];
        gate.SetResult();

        Assert.All(await Task.WhenAll(calls), reply => Assert.Equal("1", reply));
        await using var next = new RoomHarness(rooms.Store.Inner, script: rooms.Script, route: OverTheWire);
        Assert.Equal("1", await next.Room.CallOnceAsync(slow, "k"));
        Assert.Equal("2", await next.Room.CallOnceAsync(slow, "other"));
    }

    [Fact]
    public async Task A_key_belongs_to_its_room_and_its_caller()
    {
        await using var rooms = new RoomHarness(route: OverTheWire);
        IRoomRef[] callers = [rooms.Room, rooms.Room.AsServer(), rooms.Room.As("ann"), rooms.Room.As("bob"), rooms.Room.As(null), rooms["b"]];

        List<int> replies = [];
        foreach (var caller in callers.Concat(callers))
            replies.Add(await caller.CallOnceAsync(Increment, "k"));

        Assert.Equal([1, 1, 2, 3, 4, 1, 1, 1, 2, 3, 4, 1], replies);
    }

    [Fact]
    public async Task A_call_that_only_reads_uses_its_key_too()
    {
        await using var rooms = new RoomHarness();
        await rooms.Room.CallOnceAsync(new Count(), "k");
        await rooms.Room.CallAsync(Increment);
        await rooms.StopRoomsAsync();

        Assert.Equal(0, await rooms.Room.CallOnceAsync(new Count(), "k"));
    }

    [Fact]
    public async Task A_known_key_with_another_call_or_other_arguments_is_refused()
    {
        await using var rooms = new RoomHarness();
        var step = rooms.Script.Step(room => room.Add());
        await rooms.Room.CallOnceAsync(step, "k");

        RoomException[] refusals =
        [
            await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(Increment, "k")),
            await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(step with { Padding = "x" }, "k")),
        ];

        Assert.All(refusals, refusal => Assert.Equal((RoomError.Refused, "key-reused", false), (refusal.Error, refusal.Code, refusal.MayHaveHappened)));
        Assert.Equal(1, await rooms.Room.CallAsync(new Count()));
    }

    [Fact]
    public async Task A_call_that_is_refused_or_fails_has_not_used_its_key()
    {
        await using var rooms = new RoomHarness();
        var failures = new Queue<Exception>([new RoomException(RoomError.Refused, "No."), new InvalidOperationException()]);
        var step = rooms.Script.Step((room, _) => failures.TryDequeue(out var failure) ? throw failure : Task.FromResult($"{room.Add()}"));

        await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(step, "k"));
        await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(step, "k"));

        Assert.Equal("1", await rooms.Room.CallOnceAsync(step, "k"));
    }

    [Fact]
    public async Task A_refused_repeat_may_have_happened_if_an_earlier_call_with_its_key_has_changed_another_room()
    {
        await using var rooms = new RoomHarness();
        var runs = 0;
        var step = rooms.Script.Step(async (room, cancel) =>
        {
            if (++runs > 1)
                throw new RoomException(RoomError.Refused, "Sold.");
            await room.Other("b").CallAsync(Increment, cancel);
            throw new TimeoutException();
        });
        await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(step, "k"));
        await rooms.StopRoomsAsync();

        var repeat = await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(step, "k"));
        var other = await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(step, "other"));

        Assert.Equal((RoomError.Refused, true, false), (repeat.Error, repeat.MayHaveHappened, other.MayHaveHappened));
    }

    [Fact]
    public async Task A_late_copy_of_a_command_does_not_run_after_its_refusal_or_after_its_page_has_gone_on()
    {
        await using var rooms = new RoomHarness();
        var step = rooms.Script.Step(room =>
            _ = room.State.Count == 0 ? throw new RoomException(RoomError.Refused, "No\nfunds.") { Code = "poor" } : room.Add());
        await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(step, Command(1, oldest: 1)));
        await rooms.Room.CallAsync(Increment);
        await rooms.StopRoomsAsync();

        var refusal = await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(step, Command(1, oldest: 1)));
        await rooms.Room.CallOnceAsync(step, Command(3, oldest: 3));
        var late = await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(step, Command(2, oldest: 2)));

        Assert.Equal(("poor", "No\nfunds.", false), (refusal.Code, refusal.Message, refusal.MayHaveHappened));
        Assert.True(late.MayHaveHappened);
        Assert.Equal(2, await rooms.Room.CallAsync(new Count()));
        Assert.Single(UsedKey.ReadAll((await RecordAsync(rooms)).Keys!.Recent));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_call_whose_write_fails_takes_effect_once_with_its_repeat(bool isCommitted)
    {
        await using var rooms = new RoomHarness();
        await rooms.Room.CallAsync(new Count());
        rooms.Store.OnNextWrite(async write =>
        {
            if (isCommitted)
                await write();
            throw new IOException("The connection is lost.");
        });

        var replies = await Task.WhenAll(rooms.Room.CallOnceAsync(Increment, "k"), rooms.Room.CallOnceAsync(Increment, "k"));

        Assert.Equal([1, 1], replies);
        Assert.Equal(1, await rooms.Room.CallAsync(new Count()));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Many_keys_survive_failing_writes_and_leave_a_small_record_and_few_segments()
    {
        await using var rooms = new RoomHarness();
        var writes = 0;
        rooms.Store.OnWrite = write => Interlocked.Increment(ref writes) % 97 == 0 ? throw new IOException("The disk is busy.") : write();
        var first = await CallAllAsync();
        rooms.Store.OnWrite = write => write();
        await rooms.StopRoomsAsync();

        Assert.Equal(first, await CallAllAsync());
        Assert.Equal(Enumerable.Range(1, 2000), first.Order());
        var keys = (await RecordAsync(rooms)).Keys!;
        Assert.InRange(keys.Recent.Length, 0, 16 * 1024);
        Assert.InRange(keys.Segments.Length, 1, 8);

        async Task<List<int>> CallAllAsync()
        {
            List<int> replies = [];
            foreach (var chunk in Enumerable.Range(0, 2000).Chunk(200))
                replies.AddRange(await Task.WhenAll(chunk.Select(number => rooms.Room.CallOnceAsync(Increment, $"k{number}"))));
            return replies;
        }
    }

    [Fact]
    public async Task Segments_that_were_merged_leave_the_store()
    {
        await using var rooms = new RoomHarness();
        var large = rooms.Script.Step((_, _) => Task.FromResult(new string('x', 20_000)));
        for (var number = 0; number < 8; number++)
            await rooms.Room.CallOnceAsync(large, $"k{number}");
        await rooms.Room.CallAsync(Increment);

        var segments = await rooms.Store.ListRoomsAsync(SegmentRecords.Type, "", null, default).CountAsync(each => each.Value.Json.Length > 1000);

        Assert.Equal((await RecordAsync(rooms)).Keys!.Segments.Length, segments);
    }

    [Fact]
    public async Task A_room_that_has_lost_a_segment_refuses_new_keys_until_those_have_expired_and_runs_plain_calls()
    {
        var clock = new FakeTimeProvider();
        await using var rooms = new RoomHarness(clock: clock);
        var large = rooms.Script.Step((room, _) => Task.FromResult($"{room.Add()}{new string('x', 20_000)}"));
        await rooms.Room.CallOnceAsync(large, "k");
        await rooms.StopRoomsAsync();
        var (id, segment) = await rooms.Store.ListRoomsAsync(SegmentRecords.Type, "", null, default).SingleAsync();
        await rooms.Store.TryWriteAsync(new RoomKey(SegmentRecords.Type, id), "{}"u8.ToArray(), segment.Version, null, default);

        var failure = await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(large, "k"));

        Assert.Equal((RoomError.UnreadableState, true), (failure.Error, failure.MayHaveHappened));
        Assert.Contains("keys", rooms.Failures);
        Assert.Equal(2, await rooms.Room.CallAsync(Increment));
        clock.Advance(TimeSpan.FromMinutes(10));
        Assert.Equal(3, await rooms.Room.CallOnceAsync(Increment, "new"));
    }

    [Fact]
    public async Task A_restored_room_knows_the_keys_of_its_backup_and_no_later_ones()
    {
        await using var rooms = new RoomHarness();
        var large = rooms.Script.Step((room, _) => Task.FromResult($"{room.Add()}{new string('x', 20_000)}"));
        await rooms.Room.CallOnceAsync(large, "before");
        var restored = new MemoryRoomStore();
        foreach (var type in new[] { SegmentRecords.Type, "script" })
        {
            await foreach (var (id, record) in rooms.Store.ListRoomsAsync(type, "", null, default))
                await restored.TryWriteAsync(new RoomKey(type, id), record.Json, null, null, default);
        }

        await rooms.Room.CallOnceAsync(Increment, "after");
        await rooms.StopRoomsAsync();
        rooms.Store.Inner = restored;

        Assert.StartsWith("1x", await rooms.Room.CallOnceAsync(large, "before"), StringComparison.Ordinal);
        Assert.Equal(1, await rooms.Room.CallAsync(new Count()));
        Assert.Equal(2, await rooms.Room.CallOnceAsync(Increment, "after"));
        Assert.Equal(2, await rooms.Room.CallAsync(new Count()));
    }

    [Fact]
    public async Task A_repeat_of_the_call_that_has_deleted_its_room_does_not_delete_it_again()
    {
        await using var rooms = new RoomHarness();
        var delete = rooms.Script.Step(room => room.Delete());
        await rooms.Room.CallOnceAsync(delete, "k");
        Assert.False(await rooms.Room.ExistsAsync());
        await rooms.StopRoomsAsync();
        await rooms.Room.CallAsync(Increment);

        await rooms.Room.CallOnceAsync(delete, "k");

        Assert.Equal(1, await rooms.Room.CallAsync(new Count()));
    }

    [Fact]
    public async Task In_a_test_room_a_key_lasts_through_a_restart_and_for_its_lifetime()
    {
        await using var room = TestRoom.Start<ScriptRoom>(services: all =>
            all.AddSingleton(new Script()).Configure<RoomOptions>(options => options.KeyLifetime = TimeSpan.FromDays(1)));
        await room.CallOnceAsync(Increment, "k");
        await room.RestartAsync();

        await room.AdvanceAsync(TimeSpan.FromDays(1) - TimeSpan.FromMilliseconds(1));
        Assert.Equal(1, await room.CallOnceAsync(Increment, "k"));
        await room.AdvanceAsync(TimeSpan.FromMilliseconds(1));
        Assert.Equal(2, await room.CallOnceAsync(Increment, "k"));
    }

    [Fact]
    public async Task A_record_loses_its_keys_when_they_have_expired()
    {
        var clock = new FakeTimeProvider();
        await using var rooms = new RoomHarness(clock: clock);
        await rooms.Room.CallOnceAsync(Increment, "k");
        Assert.NotNull((await RecordAsync(rooms)).Keys);

        clock.Advance(TimeSpan.FromMinutes(10));
        await rooms.Room.CallAsync(Increment);

        Assert.Null((await RecordAsync(rooms)).Keys);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_envelope_and_its_request_survive_the_wire(bool isRequired)
    {
        var key = new CallKey(KeyOrigin.Inherited, UInt128.MaxValue - 1, 7, new KeySession(9, 5, 3));
        var body = new JobCallRequest(new SerializedCall("Bid", "{}"u8.ToArray()), new(Run: 7, Number: 2))
            .In(new Envelope(Caller.Of("änn"), isRequired) { Key = key, Released = [1, 2] });

        var read = Assert.IsType<JobCallRequest>(Transmit(new RoomRequest(RoomHarness.Key, body, default, 1, 2)).Body);

        Assert.Equal(isRequired ? RequestKind.Enveloped : RequestKind.JobCall, body.Wire.Kind);
        Assert.Equal((Caller.Of("änn"), key, isRequired), (read.Caller, read.Envelope!.Key, read.Envelope.IsRequired));
        Assert.Equal([1, 2], read.Envelope.Released);
        Assert.Equal((7, 2), read.In(null).Wire.Numbers);
        for (var length = 0; isRequired && length < body.Wire.Payload.Length; length++)
            Assert.IsType<UnusableRequest>(RequestBody.Decode(body.Wire with { Payload = body.Wire.Payload[..length] }));
    }

    [Theory]
    [InlineData(0, 'k')]
    [InlineData(257, 'k')]
    [InlineData(129, 'é')]
    [InlineData(1, '\n')]
    public async Task An_invalid_key_is_refused_with_the_rule(int length, char letter)
    {
        await using var rooms = new RoomHarness();

        var failure = await Assert.ThrowsAsync<ArgumentException>(() => rooms.Room.CallOnceAsync(Increment, new string(letter, length)));

        Assert.Contains("1-256 bytes", failure.Message, StringComparison.Ordinal);
    }

    internal static string Command(int number, int oldest) => $"command(0123456789abcdef,{number},{oldest})";

    internal static async Task<RoomRecord> RecordAsync(RoomHarness rooms, string id = "a") =>
        RoomRecordJson.Read((await rooms.Store.ReadAsync(new RoomKey("script", id), default))!.Json, out _);

    private static Relay OverTheWire(Calls.IRoomRouter router) => new(request => router.Send(Transmit(request) with { ReplyTo = request.ReplyTo }));

    private static RoomRequest Transmit(RoomRequest request)
    {
        var output = new ArrayBufferWriter<byte>();
        RoomCodec.Write(output, request, wantsReply: false);
        return ((RoutedRequest)RoomCodec.Read(output.WrittenSpan, sender: null)[0]).Request;
    }
}
