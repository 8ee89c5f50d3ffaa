using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.OneWay;
using ClusterActors.Rooms.Operations;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Sharding;
using ClusterActors.Rooms.Storage;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

/// <summary>One-way calls whose target fails.</summary>
public sealed class SetAsideSpecs : IAsyncLifetime
{
    private static readonly CallPosition FirstCall = new(Stream: 7, Sequence: 1);

    private readonly Script _script = new();
    private readonly ConcurrentQueue<int> _attempts = new();
    private readonly TestRoom _room;
    private readonly Run _poison;
    private volatile bool _isBroken = true;
    private Exception? _fault;

    public SetAsideSpecs()
    {
        _room = TestRoom.Start<ScriptRoom>("a", services => services.AddSingleton(_script).Configure<RoomOptions>(options => options.MaxSendAttempts = 4));
        _poison = _script.Step(room =>
        {
            _attempts.Enqueue(room.Now.Second);
            room.Save(_isBroken ? throw _fault ?? new FormatException("broken") : new Tally { Text = room.State.Text + "!" });
        });
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _room.DisposeAsync().AsTask();

    [Fact]
    public async Task A_failing_call_backs_off_and_is_set_aside_so_that_later_calls_go_on()
    {
        await SendAsync("b", _poison, Append("1"), Append("2"));
        var waiting = await CallsAsync();
        Assert.Equal((3, 1, "b"), (waiting.WaitingCount, waiting.Waiting[0].Failures, waiting.Waiting[0].Id));
        Assert.Contains("broken", waiting.Waiting[0].Problem, StringComparison.Ordinal);

        await Assert.ThrowsAsync<InvalidOperationException>(() => _room.AdvanceAsync(TimeSpan.FromSeconds(50)));
        await _room.RestartAsync();
        await SendAsync("b", Append("3"));

        Assert.Equal([0, 1, 3, 7], _attempts);
        Assert.Equal("123", await TextOfAsync("b"));
        var calls = await CallsAsync();
        Assert.Equal((0, 1, 4), (calls.WaitingCount, calls.SetAsideCount, calls.SetAside[0].Failures));
    }

    [Theory]
    [InlineData(4)]
    [InlineData(int.MaxValue)]
    public async Task A_refused_call_is_set_aside_at_once_and_arrives_when_an_operator_retries_it(int maxAttempts)
    {
        ((RoomRuntime)_room.Rooms).Options.MaxSendAttempts = maxAttempts;
        await SendAsync("b", ChargeAndRefuse(), Append("1"));

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => _room.AdvanceAsync(TimeSpan.Zero));
        Assert.Matches("The account is frozen.*set aside", failure.Message);
        Assert.Equal(("1", 1), (await TextOfAsync("b"), Assert.Single((await CallsAsync()).SetAside).Failures));

        _isBroken = false;
        await ResolveAsync(RoomsRequest.Retry, key: null);
        await _room.AdvanceAsync(TimeSpan.Zero);
        Assert.Equal(("1!", 1), (await TextOfAsync("b"), await ChargesAsync()));
    }

    [Fact]
    public async Task A_late_retry_of_a_call_that_was_refused_after_its_inner_call_needs_a_confirmation()
    {
        await SendAsync("b", ChargeAndRefuse());

        await Assert.ThrowsAsync<InvalidOperationException>(() => _room.AdvanceAsync(TimeSpan.FromDays(3)));

        Assert.True(Assert.Single((await CallsAsync()).SetAside).RepeatsEffects);
    }

    [Fact]
    public async Task An_operator_retries_and_drops_calls_that_are_set_aside()
    {
        await SendAsync("b", _poison, _poison);
        await Assert.ThrowsAsync<InvalidOperationException>(() => _room.AdvanceAsync(TimeSpan.FromSeconds(50)));

        Assert.Equal(new ResolvedCalls(2), await ResolveAsync(RoomsRequest.Retry, key: null));
        await Assert.ThrowsAsync<InvalidOperationException>(() => _room.AdvanceAsync(TimeSpan.Zero));
        var again = (await CallsAsync()).SetAside;
        Assert.Equal([5, 5], again.Select(call => call.Failures));

        _isBroken = false;
        Assert.Equal(new ResolvedCalls(1), await ResolveAsync(RoomsRequest.Drop, again[0].Key));
        Assert.Equal(new ResolvedCalls(0), await ResolveAsync(RoomsRequest.Retry, again[0].Key));
        Assert.Equal(new ResolvedCalls(1), await ResolveAsync(RoomsRequest.Retry, again[1].Key));
        await _room.AdvanceAsync(TimeSpan.Zero);

        Assert.Equal("!", await TextOfAsync("b"));
        Assert.Equal(0, (await CallsAsync()).SetAsideCount);
    }

    [Fact]
    public async Task The_inner_call_of_a_retried_call_takes_effect_once_also_after_later_calls_of_its_stream()
    {
        await SendAsync("b", ChargeAndFail(), _script.Step(async (room, cancel) => $"{await room.Other("c").CallAsync(new Increment(), cancel)}"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => _room.AdvanceAsync(TimeSpan.FromSeconds(50)));
        await ResolveAsync(RoomsRequest.Retry, key: null);
        await Assert.ThrowsAsync<InvalidOperationException>(() => _room.AdvanceAsync(TimeSpan.Zero));
        await _room.RestartAsync();

        _isBroken = false;
        Assert.Equal(new ResolvedCalls(1), await ResolveAsync(RoomsRequest.Retry, key: null));
        await _room.AdvanceAsync(TimeSpan.Zero);

        Assert.Equal(("!", 2), (await TextOfAsync("b"), await ChargesAsync()));
    }

    [Fact]
    public async Task A_retry_after_the_inner_calls_are_forgotten_needs_a_confirmation_only_if_they_have_changed_something()
    {
        var reading = _script.Step(async (room, cancel) => $"{await room.Other("c").CallAsync(new Count(), cancel)}{await PoisonAsync(room, cancel)}");
        await SendAsync("b", ChargeAndFail(), reading);
        await Assert.ThrowsAsync<InvalidOperationException>(() => _room.AdvanceAsync(TimeSpan.FromSeconds(50)));
        await _room.AdvanceAsync(TimeSpan.FromDays(3));
        _isBroken = false;
        Assert.Equal([true, false], (await CallsAsync()).SetAside.Select(call => call.RepeatsEffects));

        var unconfirmed = await ResolveAsync(RoomsRequest.Retry, key: null);
        var decided = await new WorkDecision(WorkAction.Retry, Key: null).SendAsync(((RoomRuntime)_room.Rooms).Caller, RoomHarness.Key, default);
        await _room.AdvanceAsync(TimeSpan.Zero);
        Assert.Equal((1, 1, 0), (unconfirmed!.Count, unconfirmed.Unconfirmed, decided.Count));
        Assert.All([unconfirmed.Problem, decided.Problem], problem => Assert.Contains("would do so again", problem, StringComparison.Ordinal));
        Assert.Equal(("!", 1), (await TextOfAsync("b"), await ChargesAsync()));

        Assert.Equal(new ResolvedCalls(1), (await AskAsync(new RoomsRequest { Resolve = RoomsRequest.Retry, IsConfirmed = true })).Resolved);
        await _room.AdvanceAsync(TimeSpan.Zero);
        Assert.Equal(("!!", 2), (await TextOfAsync("b"), await ChargesAsync()));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_failing_call_is_set_aside_before_its_inner_calls_are_forgotten()
    {
        ((RoomRuntime)_room.Rooms).Options.MaxSendAttempts = 1000;
        await SendAsync("b", ChargeAndFail());

        await Assert.ThrowsAsync<InvalidOperationException>(() => _room.AdvanceAsync(TimeSpan.FromHours(1)));

        var call = Assert.Single((await CallsAsync()).SetAside);
        Assert.True(call.RepeatsEffects);
        Assert.Contains("other rooms may have taken effect", call.Problem, StringComparison.Ordinal);
        Assert.Equal(1, await ChargesAsync());
    }

    [Fact]
    public void A_call_that_version_0_10_has_set_aside_may_repeat_its_inner_calls() =>
        Assert.True(NestedEffects.WouldRepeat(((RoomRuntime)_room.Rooms).Context, new OneWayCall("script", "b", nameof(RunOneWay), [], 7, 1) { IsSetAside = true }));

    [Theory]
    [InlineData(999, 1, "1000 one-way calls to it")]
    [InlineData(3, 60_000, "262144 bytes")]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_backlog_of_a_failing_target_does_not_hold_back_other_targets(int count, int length, string limit)
    {
        var filler = new Run(new string('x', length));
        await SendAsync("b", _poison);
        await SendAsync("b", [.. Enumerable.Repeat(filler, count)]);

        var failure = await Assert.ThrowsAsync<RoomException>(() => SendAsync("b", filler));
        await SendAsync("c", Append("hello"));

        Assert.Matches($"cannot send to script/b.*{limit}", failure.Message);
        Assert.Equal("hello", await TextOfAsync("c"));
    }

    [Fact]
    public void The_backlog_of_a_target_that_has_not_replied_yet_does_not_hold_back_other_targets()
    {
        var (slow, other) = (new OneWayCall("t", "slow", "call", []), new OneWayCall("t", "other", "call", []));
        var backlog = Enumerable.Repeat(slow, 1000).ToList();

        Assert.Contains("t/slow", RoomRelations.None.WhyFull(backlog, slow), StringComparison.Ordinal);
        Assert.Null(RoomRelations.None.WhyFull(backlog, other));
        Assert.NotNull(RoomRelations.None.WhyFull([.. backlog, .. Enumerable.Repeat(other, 1000)], other with { Id = "third" }));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_call_keeps_its_place_when_the_write_that_sets_it_aside_fails(bool isRefused)
    {
        await using var rooms = new RoomHarness(script: _script, options: options => options.MaxSendAttempts = 1);
        var (isWriting, mayFail) = (RoomHarness.Gate(), RoomHarness.Gate());
        var (hasOtherBegun, hasSenderContinued) = (RoomHarness.Gate(), RoomHarness.Gate());
        var failsOnce = _script.Step(async (room, _) =>
        {
            await hasOtherBegun.Task;
            if (!isWriting.Task.IsCompleted)
            {
                rooms.Store.OnNextWrite(async _ =>
                {
                    isWriting.SetResult();
                    await mayFail.Task;
                    throw new IOException("The disk has failed.");
                });
                throw isRefused ? new RoomException(RoomError.Refused, "No.") : new FormatException("broken");
            }

            room.Save(new Tally { Text = room.State.Text + "1" });
            return "";
        });
        var text = _script.Step((room, _) => Task.FromResult(room.State.Text));

        // A call to another room ends during that write, so the sender looks for calls that can start.
        var endsDuringWrite = _script.Step(async (_, _) =>
        {
            hasOtherBegun.TrySetResult();
            await isWriting.Task;
            return "";
        });
        await rooms.RunAsync(room =>
        {
            room.Send("b", failsOnce);
            room.Send("b", Append("2"));
            room.Send("c", endsDuringWrite);
            room.Send("c", _script.Step(_ => hasSenderContinued.TrySetResult()));
        });
        await hasSenderContinued.Task.WaitAsync(Eventually.Limit);
        Assert.Equal("", await rooms["b"].CallAsync(text));
        mayFail.SetResult();
        await rooms.Room.CallAsync(new Count());

        await Eventually.HoldsAsync(() => OutgoingOf(rooms) is [], "the next actor has delivered all calls");
        Assert.Equal("12", await rooms["b"].CallAsync(text));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_late_copy_of_a_failed_attempt_does_not_run_but_the_next_attempt_does(bool isRefused)
    {
        _fault = isRefused ? new RoomException(RoomError.Refused, "No.") : null;
        await using var rooms = new RoomHarness(script: _script);
        await Assert.ThrowsAsync<RoomException>(() => DeliverAsync(rooms, attempt: 1, isResend: true));
        _isBroken = false;

        var failure = await Assert.ThrowsAsync<RoomException>(() => DeliverAsync(rooms, attempt: 1));
        Assert.Contains("has failed before", failure.Message, StringComparison.Ordinal);
        Assert.Single(_attempts);

        await DeliverAsync(rooms, attempt: 2);
        Assert.Equal(2, _attempts.Count);
    }

    [Fact]
    public async Task A_late_copy_of_a_call_does_not_run_after_the_end_of_its_stream()
    {
        await using var rooms = new RoomHarness(script: _script);
        await DeliverAsync(rooms, new EndOfStreamRequest(FirstCall), isResend: false);

        await DeliverAsync(rooms, attempt: 1);

        Assert.Empty(_attempts);
        Assert.False((await KeySpecs.RecordAsync(rooms)).Relations.IsInUse);
    }

    [Fact]
    public async Task An_outage_sets_no_call_aside()
    {
        await using var rooms = new RoomHarness(script: _script, options: options => options.MaxSendAttempts = 1, route: router => new Relay(request =>
        {
            if (request.Body is OneWayRequest)
                request.ReplyTo!.OnReply(RoomReply.Of(request, RoomStatus.Refused, "This node is stopping."));
            else
                router.Send(request);
        }));

        await rooms.RunAsync(room => room.Send("b", _poison));

        await Eventually.HoldsAsync(() => OutgoingOf(rooms) is [{ RetryAt: > 0, Failures: 0, IsSetAside: false }], "the call waits for another attempt");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_call_that_hangs_in_its_target_is_set_aside()
    {
        await using var rooms = new RoomHarness(script: _script, options: options => options.MaxSendAttempts = 1).WithKeeper();
        var hang = _script.Step(async (_, cancel) =>
        {
            await Task.Delay(Timeout.Infinite, cancel);
            return "";
        });
        await rooms["b"].CallAsync(new Count());
        var gate = RoomHarness.Gate();
        var sent = rooms.RunAsync(async (room, _) =>
        {
            await gate.Task;
            room.Send("b", hang);
            return "";
        });
        rooms.Runtime.Options.CallTimeout = TimeSpan.FromSeconds(3);
        gate.SetResult();
        await sent;

        await Eventually.HoldsAsync(() => OutgoingOf(rooms) is [{ IsSetAside: true }], "the call is set aside");
    }

    private static OneWayCall[] OutgoingOf(RoomHarness rooms) => [.. rooms.Runtime.Operations.InspectAsync(RoomHarness.Key, default).Result?.Relations.Outgoing ?? []];

    /// <summary>The request passes through its wire format.</summary>
    private static Task<NoReply> DeliverAsync(RoomHarness rooms, RequestBody body, bool isResend)
    {
        var now = rooms.Runtime.Clock.Now;
        var call = new OutgoingCall(RoomHarness.Key, RequestBody.Decode(body.Wire), now, rooms.Runtime.Caller.DeadlineAfter(now)) { IsResend = isResend };
        return rooms.Runtime.Caller.Start<NoReply>(call, CancellationToken.None);
    }

    private Task<NoReply> DeliverAsync(RoomHarness rooms, int attempt, bool isResend = false)
    {
        var call = new SerializedCall(nameof(Run), JsonSerializer.SerializeToUtf8Bytes(_poison, JsonSerializerOptions.Web));
        return DeliverAsync(rooms, new OneWayRequest(call, FirstCall).In(new Envelope(Caller.None, IsRequired: false) { Attempt = attempt }), isResend);
    }

    private Task<string> PoisonAsync(ScriptRoom room, CancellationToken cancel) => _script.RunAsync(_poison.Step, room, cancel);

    private Run ChargeAndRefuse()
    {
        _fault = new RoomException(RoomError.Refused, "The account is frozen.");
        return ChargeAndFail();
    }

    private Run ChargeAndFail() =>
        _script.Step(async (room, cancel) => $"{await room.Other("c").CallAsync(new Increment(), cancel)}{await PoisonAsync(room, cancel)}");

    private Task<int> ChargesAsync() => _room.Rooms.Get<ScriptRoom>("c").CallAsync(new Count());

    private Run Append(string text) => _script.Step(room => room.Save(new Tally { Text = room.State.Text + text }));

    private Task<string> SendAsync(string target, params Run[] calls) =>
        _room.CallAsync(_script.Step(room => Array.ForEach(calls, call => room.Send(target, call))));

    private Task<string> TextOfAsync(string id) => _room.Rooms.Get<ScriptRoom>(id).CallAsync(_script.Step((room, _) => Task.FromResult(room.State.Text)));

    private async Task<RoomCalls> CallsAsync() => (await AskAsync(new RoomsRequest())).Stored?.Calls ?? RoomCalls.None;

    private async Task<ResolvedCalls?> ResolveAsync(string action, string? key) => (await AskAsync(new RoomsRequest { Resolve = action, Key = key })).Resolved;

    /// <summary>Both directions pass through their wire format.</summary>
    private async Task<RoomsView> AskAsync(RoomsRequest request)
    {
        Assert.True(MessageReader.TryRead(RoomReportActor.Query(request with { Type = "script", Id = "a" }, true).AsSpan(1), out var read, out _));
        return RoomsView.Parse((await RoomReports.OfAsync(((RoomRuntime)_room.Rooms).Operations, "node", hasLease: true, (RoomsRequest)read!, readsStore: true)).ToJson())!;
    }
}
