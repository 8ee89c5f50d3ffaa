using System.Text.Json;
using System.Text.Json.Serialization;

namespace ClusterActors.Rooms.Tests;

/// <summary>A lasting lack of memory is <see cref="RoomError.Overloaded"/> wherever it hits a call. The call takes effect at most once.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class OutOfMemorySpecs
{
    /// <summary>Fails to write or to read a text if <see cref="Failing"/> names the operation and that text.</summary>
    private sealed class Texts : JsonConverter<string>
    {
        public string? Failing { get; set; }

        public override string Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => Check("read", reader.GetString()!);

        public override void Write(Utf8JsonWriter writer, string value, JsonSerializerOptions options) => writer.WriteStringValue(Check("write", value));

        private string Check(string operation, string text) => Failing == $"{operation} {text}" ? throw Wrapped() : text;
    }

    private readonly Texts _texts = new();

    [Fact]
    public async Task A_lack_of_memory_in_the_rooms_code_drops_the_changes()
    {
        await using var rooms = Start();

        await IsOverloadedAsync(rooms.RunAsync(room =>
        {
            room.Add();
            throw new AggregateException(new TimeoutException(), Wrapped());
        }));

        Assert.Equal(1, await rooms.Room.CallAsync(new Increment()));
    }

    [Fact]
    public async Task After_a_brief_lack_of_memory_the_call_and_its_nested_call_take_effect_once()
    {
        await using var rooms = Start();
        var runs = 0;

        await rooms.RunAsync(async (room, cancel) =>
        {
            room.Add();
            await room.Other("b").CallAsync(new Increment(), cancel);
            return ++runs < 3 ? throw Wrapped() : "";
        });

        Assert.Equal((1, 1), (await rooms.Room.CallAsync(new Count()), await rooms["b"].CallAsync(new Count())));
    }

    [Fact]
    public async Task After_a_call_to_another_room_the_call_may_have_happened()
    {
        await using var rooms = Start();

        var call = rooms.RunAsync(async (room, cancel) =>
        {
            await room.Other("b").CallAsync(new Increment(), cancel);
            throw Wrapped();
        });

        await IsOverloadedAsync(call, mayHaveHappened: true);
        Assert.Equal(1, await rooms["b"].CallAsync(new Count()));
    }

    [Fact]
    public async Task A_repeat_with_the_key_learns_of_the_effects_in_other_rooms()
    {
        await using var rooms = Start();
        var isRepeat = false;
        var step = rooms.Script.Step(async (room, cancel) =>
        {
            if (isRepeat)
                throw new TimeoutException();
            await room.Other("b").CallAsync(new Increment(), cancel);
            throw Wrapped();
        });
        await IsOverloadedAsync(rooms.Room.CallOnceAsync(step, "key"), mayHaveHappened: true);

        isRepeat = true;

        Assert.True((await Assert.ThrowsAsync<RoomException>(() => rooms.Room.CallOnceAsync(step, "key"))).MayHaveHappened);
    }

    [Theory]
    [InlineData("write call")]
    [InlineData("read call")]
    [InlineData("write state")]
    [InlineData("write reply")]
    public async Task A_lack_of_memory_in_the_serializer_saves_nothing(string failing)
    {
        await using var rooms = Start();
        var step = rooms.Script.Step((room, _) =>
        {
            room.Save(new Tally { Count = 1, Text = "state" });
            return Task.FromResult("reply");
        });
        _texts.Failing = failing;

        await IsOverloadedAsync(rooms.Room.CallAsync(step with { Padding = "call" }));

        Assert.Equal(0, await rooms.Room.CallAsync(new Count()));
    }

    [Fact]
    public async Task A_stored_state_is_not_taken_for_unreadable()
    {
        await using var rooms = Start();
        await rooms.RunAsync(room => room.Save(new Tally { Count = 7, Text = "state" }));
        await rooms.StopRoomsAsync();
        _texts.Failing = "read state";

        await IsOverloadedAsync(rooms.Room.CallAsync(new Count()));

        _texts.Failing = null;
        await rooms.StopRoomsAsync();
        Assert.Equal(7, await rooms.Room.CallAsync(new Count()));
    }

    [Fact]
    public async Task A_lack_of_memory_in_the_store_refuses_loads_and_reads()
    {
        await using var rooms = Start();
        rooms.Store.Outage = Wrapped();

        await IsOverloadedAsync(rooms.Room.CallAsync(new Increment()));
        await IsOverloadedAsync(rooms.Room.ExistsAsync());
    }

    [Fact]
    public async Task Before_the_record_is_sent_nothing_is_saved()
    {
        await using var rooms = Start();
        rooms.Store.BeforeAddAlarm = () => throw Wrapped();

        await IsOverloadedAsync(rooms.RunAsync(room =>
        {
            room.Add();
            room.Alarms.Set("later", TimeSpan.FromHours(1));
        }));

        Assert.Equal(0, await rooms.Room.CallAsync(new Count()));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task While_the_record_is_sent_the_call_finds_out_and_takes_effect_once(bool isCommitted)
    {
        await using var rooms = Start();
        await rooms.Room.CallAsync(new Count());
        rooms.Store.OnNextWrite(async write =>
        {
            if (isCommitted)
                await write();
            throw Wrapped();
        });

        Assert.Equal((1, 1), (await rooms.Room.CallAsync(new Increment()), await rooms.Room.CallAsync(new Count())));
    }

    [Fact]
    public async Task A_lack_of_memory_does_not_count_as_an_attempt_of_a_one_way_call()
    {
        await using var rig = new JobRig(options => options.MaxSendAttempts = 1);
        var hasMemory = false;
        var step = rig.Script.Step(room => _ = hasMemory ? room.Add() : throw Wrapped());
        await rig.Rooms.RunAsync(room => room.Send("b", step));
        await JobRig.UntilAsync(async () => (await rig.ReadAsync()).Relations.Outgoing is [{ Problem: not null }, ..]);

        Assert.DoesNotContain((await rig.ReadAsync()).Relations.Outgoing, call => call.IsSetAside);
        hasMemory = true;
        await rig.AdvanceAsync(TimeSpan.FromMinutes(1));

        await JobRig.UntilAsync(async () => await rig.Rooms["b"].CallAsync(new Count()) == 1);
    }

    [Fact]
    public async Task A_one_way_call_that_never_gets_its_memory_is_set_aside_and_the_next_one_arrives()
    {
        await using var rig = new JobRig(options => options.MaxSendAttempts = 1);
        var step = rig.Script.Step(_ => throw Wrapped());
        await rig.Rooms.RunAsync(room =>
        {
            room.Send("b", step);
            room.Send("b", rig.Script.Step(target => target.Add()));
        });
        await JobRig.UntilAsync(async () => (await rig.ReadAsync()).Relations.Outgoing is [{ Problem: not null }, ..]);

        await rig.AdvanceAsync(TimeSpan.FromMinutes(1));

        await JobRig.UntilAsync(async () => await rig.Rooms["b"].CallAsync(new Count()) == 1);
        Assert.Contains((await rig.ReadAsync()).Relations.Outgoing, call => call.IsSetAside);
    }

    private static InvalidOperationException Wrapped() => new("The driver has failed.", new InsufficientMemoryException());

    private static async Task IsOverloadedAsync(Task call, bool mayHaveHappened = false)
    {
        var failure = await Assert.ThrowsAsync<RoomException>(() => call);
        Assert.Equal((RoomError.Overloaded, mayHaveHappened), (failure.Error, failure.MayHaveHappened));
        Assert.Contains("out of memory", failure.Message, StringComparison.Ordinal);
    }

    private RoomHarness Start() => new(options: options => options.Json.Converters.Add(_texts));
}
