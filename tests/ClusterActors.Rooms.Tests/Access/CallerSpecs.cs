using System.Buffers;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Sharding;
using ClusterActors.TestSupport;
using static ClusterActors.Rooms.Tests.ClubRoom;

namespace ClusterActors.Rooms.Tests;

/// <summary>Callers that a room passes on, and callers that its rules deny.</summary>
public class CallerSpecs
{
    [Fact]
    public async Task A_room_passes_on_a_user_an_anonymous_user_and_the_server()
    {
        await using var rooms = StartWithScript();
        var club = rooms.Runtime.Get<ClubRoom>("a");
        await club.AsServer().CallAsync(new Add("ann"));
        var say = rooms.Script.Step(async (_, cancel) => await club.AsCaller().CallAsync(new Say("hi"), cancel) ?? "server");

        Assert.Equal("ann", await rooms.Room.As("ann").CallAsync(say));
        Assert.Equal("server", await rooms.Room.AsServer().CallAsync(say));
        Assert.Equal("ann", await rooms.Room.As("ann").CallAsync(rooms.Script.Step((room, cancel) => room.Other("b").AsCaller().CallAsync(say, cancel))));
        await AccessSpecs.AssertForbiddenAsync(() => rooms.Room.As(null).CallAsync(say));
        await AccessSpecs.AssertForbiddenAsync(() => rooms.Room.CallAsync(say));
        Assert.True((await Assert.ThrowsAsync<RoomException>(() => rooms.Room.As(Expired).CallAsync(say))).IsDenial);
        Assert.Throws<InvalidOperationException>(club.AsCaller);
    }

    [Fact]
    public async Task A_one_way_call_passes_on_the_server()
    {
        await using var rooms = StartWithScript();
        var club = rooms.Runtime.Get<ClubRoom>("a");
        var said = RoomHarness.Gate();
        var say = rooms.Script.Step(async (_, cancel) =>
        {
            await club.AsCaller().CallAsync(new Say("hi"), cancel);
            said.TrySetResult();
            return "";
        });

        await rooms.Room.As("eve").CallAsync(rooms.Script.Step(room => room.Send("b", say)));
        await said.Task.WaitAsync(Eventually.Limit);

        Assert.Equal(["hi"], (await club.AsServer().ReadHistoryAsync<string>()).Select(entry => entry.Value));
    }

    [Fact]
    public async Task A_job_reaches_a_room_with_rules_through_one_without()
    {
        await using var rooms = StartWithScript();
        var club = rooms.Runtime.Get<ClubRoom>("a");
        var say = rooms.Script.Step(async (_, cancel) => await club.CallAsync(new Say("hi"), cancel) ?? "server");
        var called = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        rooms.Script.OnJob = (_, cancel) =>
        {
            called.TrySetResult(rooms["b"].CallAsync(say, cancel));
            return called.Task.Unwrap();
        };

        await rooms.Room.As("eve").CallAsync(rooms.Script.Step(room => room.Jobs.Start("say", new Work())));
        await called.Task.Unwrap().WaitAsync(Eventually.Limit);

        Assert.Equal(["hi"], (await club.AsServer().ReadHistoryAsync<string>()).Select(entry => entry.Value));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_command_that_the_rules_refuse_with_their_own_code_creates_no_room_and_uses_no_key(bool isResend)
    {
        await using var rooms = new RoomHarness(services: AddTo, route: router => new Relay(request => router.Send(request with { IsResend = isResend })));
        var club = rooms.Runtime.Get<ClubRoom>("a");

        var refusal = await Assert.ThrowsAsync<RoomException>(() => club.As(Expired).CallOnceAsync(new Say("hi"), KeySpecs.Command(1, oldest: 1)));

        // The handler returns no task, but an earlier run may have blocked on a call to another room.
        Assert.Equal(("trial-ended", true, isResend), (refusal.Code, refusal.IsDenial, refusal.MayHaveHappened));
        Assert.False(await club.ExistsAsync());
    }

    [Theory]
    [InlineData(true, true, false)]
    [InlineData(false, true, false)]
    [InlineData(false, false, true)]
    public void A_reply_keeps_its_effects_its_denial_and_its_read_flag_between_workers(bool mayHaveEffects, bool isDenial, bool hasOnlyRead)
    {
        var batch = new ArrayBufferWriter<byte>();
        var sent = new RoomReply(default, RoomStatus.Failed, []) { MayHaveEffects = mayHaveEffects, IsDenial = isDenial, HasOnlyRead = hasOnlyRead };
        RoomCodec.Write(batch, shard: 1, sent);

        var reply = ((RoomCodec.ShardReply)RoomCodec.Read(batch.WrittenSpan, sender: null).Single()).Reply;

        Assert.Equal((mayHaveEffects, isDenial, hasOnlyRead), (reply.MayHaveEffects, reply.IsDenial, reply.HasOnlyRead));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_denial_may_have_happened_while_an_earlier_attempt_is_unaccounted_for()
    {
        var attempts = 0;
        await using var rooms = new RoomHarness(services: AddTo, route: router => new Relay(request =>
        {
            if (request.Body is not CallRequest || Interlocked.Increment(ref attempts) > 1)
                router.Send(request);
        }));

        var refusal = await AccessSpecs.AssertForbiddenAsync(() => rooms.Runtime.Get<ClubRoom>("a").As("eve").CallAsync(new Say("hi")));

        Assert.True(refusal.MayHaveHappened);
        Assert.False(await rooms.Runtime.Get<ClubRoom>("a").ExistsAsync());
    }

    private static RoomHarness StartWithScript()
    {
        var script = new Script();
        return new RoomHarness(script: script, services: services =>
        {
            script.AddTo(services);
            AddTo(services);
        });
    }
}
