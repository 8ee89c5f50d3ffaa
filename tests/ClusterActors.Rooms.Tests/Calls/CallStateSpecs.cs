using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Tests;

/// <summary>Checks every state that a call can reach with up to three attempts, whatever the order of replies, ticks and losses.</summary>
public sealed class CallStateSpecs
{
    /// <param name="State">The state.</param>
    /// <param name="Now">The time.</param>
    /// <param name="Attempts">The attempts so far.</param>
    /// <param name="InFlight">Those without a reply.</param>
    /// <param name="Interrupted">Those whose room has stopped after it may have saved.</param>
    private sealed record Model(CallState State, long Now, int Attempts, int InFlight, int Interrupted)
    {
        public int MayHaveRun => InFlight + Interrupted;
    }

    /// <summary>The cause is a <see cref="RoomReply"/>, the <see cref="Whereabouts"/> of a tick, or the name of another event.</summary>
    private sealed record Transition(Model From, object Cause, CallStep Step, Model To)
    {
        public bool Sends => Step is CallStep.Send or CallStep.Resend;
    }

    private const int MaxAttempts = 3;

    // Longer than each pause between attempts, and half the wait for a held poll or a late reply.
    private const long Interval = 2500;
    private const long Timeout = 3 * Interval;
    private const long MuchLater = 1_000_000;
    private const string LastResort = "last resort";

    private static readonly RoomReply[] Replies =
    [
        .. Enum.GetValues<RoomStatus>().Select(status => new RoomReply(default, status, [])),
        new(default, RoomStatus.Done, []) { IsRecorded = true },
        new(default, RoomStatus.Failed, []) { IsDenial = true },
        new(default, RoomStatus.Failed, []) { ErrorType = RoomReply.MarkType, IsRecorded = true },
        new(default, RoomStatus.Overloaded, []) { ErrorType = RoomReply.MemoryType },
    ];

    private static readonly List<Transition> All =
    [
        .. Explore(RequestKind.Call), .. Explore(RequestKind.Call, isQuery: true), .. Explore(RequestKind.CallExisting),
        .. Explore(RequestKind.OneWay), .. Explore(RequestKind.Watch),
    ];

    [Fact]
    public void Every_step_is_reachable_and_the_phases_change_only_as_the_diagram_shows()
    {
        var changes = All.Select(each => (From: each.From.State.Phase, To: each.To.State.Phase))
            .Where(change => change.From != change.To && change.To != CallPhase.Ended)
            .Distinct()
            .Order()
            .Select(change => $"{change.From} {change.To}");

        Assert.Equal(Enum.GetValues<CallStep>(), All.Select(each => each.Step).Distinct().Order());
        Assert.Equal(
            [
                "New Sent", "Sent Pausing", "Sent Held", "Sent Overdue", "Pausing Sent", "Pausing Held", "Held Sent", "Held Pausing",
                "Overdue Pausing", "Overdue Held",
            ],
            changes);
    }

    [Fact]
    public void A_call_that_has_ended_sends_nothing_and_keeps_its_outcome() => Assert.DoesNotContain(
        All,
        each => each.From.State.Phase == CallPhase.Ended
            && (each.Step is not (CallStep.None or CallStep.TimeOut) || each.To.State.MayHaveHappened != each.From.State.MayHaveHappened));

    [Fact]
    public void An_attempt_is_a_resend_exactly_if_an_earlier_one_may_have_run() =>
        Assert.DoesNotContain(All, each => each.Sends && (each.Step == CallStep.Resend) != (each.From.MayHaveRun > 0));

    [Fact]
    public void A_call_denies_that_it_may_have_happened_only_if_a_reply_speaks_for_every_attempt() => Assert.DoesNotContain(
        All,
        each => each is { From.State.Phase: not CallPhase.Ended, To: { MayHaveRun: > 0, State: { MayHaveHappened: false, IsQuery: false } } }
            && each.Cause is not RoomReply { IsRecorded: true });

    [Fact]
    public void A_result_that_is_not_stored_is_final_only_if_no_other_attempt_can_contradict_it() => Assert.DoesNotContain(
        All,
        each => each is { Step: CallStep.Finish, Cause: RoomReply { Status: RoomStatus.Done, IsRecorded: false }, To: { MayHaveRun: > 0, State.IsQuery: false } });

    [Fact]
    public void A_call_that_is_only_slow_or_whose_reply_is_queued_is_not_repeated_by_a_tick() => Assert.DoesNotContain(
        All,
        each => each.Sends && each is
        { Cause: Whereabouts.ReplyIsQueued } or { Cause: Whereabouts.Unknown, From.State: { Phase: CallPhase.Sent, Kind: not RequestKind.Watch } });

    [Fact]
    public void No_attempt_follows_the_deadline_and_every_call_times_out()
    {
        Assert.DoesNotContain(All, each => each.Sends && each.To.Now >= Timeout);
        Assert.DoesNotContain(All, each => each is { Step: CallStep.TimeOut, To.Now: < Timeout });
        Assert.DoesNotContain(All, each => each is { Cause: Whereabouts, To.Now: MuchLater, Step: not CallStep.TimeOut });
    }

    private static List<Transition> Explore(RequestKind kind, bool isQuery = false)
    {
        HashSet<Model> found = [new(new CallState(kind, isQuery, Timeout, Deadline: Timeout), Now: 0, Attempts: 0, InFlight: 0, Interrupted: 0)];
        var waiting = new Queue<Model>(found);
        List<Transition> transitions = [];
        while (waiting.TryDequeue(out var model))
        {
            foreach (var transition in TransitionsOf(model))
            {
                transitions.Add(transition);
                if (transition.To.Attempts <= MaxAttempts && found.Add(transition.To))
                    waiting.Enqueue(transition.To);
            }
        }

        return transitions;
    }

    private static IEnumerable<Transition> TransitionsOf(Model model)
    {
        var (state, now) = (model.State, model.Now);
        yield return Apply("cancellation", model, (state.End(), CallStep.None));
        yield return Apply("lost worker", model, (state.OnWorkerLost(), CallStep.None));
        if (state.Phase == CallPhase.New)
        {
            yield return Apply("start", model, state.Attempt(now));
            yield break;
        }

        var later = now < Timeout ? now + Interval : MuchLater;
        foreach (var whereabouts in Enum.GetValues<Whereabouts>())
        {
            var tick = Apply(whereabouts, model with { Now = later }, state.OnTick(later, whereabouts));
            yield return tick;

            // A sweep makes its last resort after the tick.
            if (tick.To.State.LastResortAt(whereabouts) < later)
                yield return Apply(LastResort, tick.To, tick.To.State.Attempt(later)) with { From = tick.To };
        }

        foreach (var reply in model.InFlight > 0 ? Replies : [])
        {
            var interrupted = model.Interrupted + (reply.Status == RoomStatus.Interrupted ? 1 : 0);
            yield return Apply(reply, model with { InFlight = model.InFlight - 1, Interrupted = interrupted }, state.OnReply(reply, now));
        }

        Transition Apply(object cause, Model world, (CallState State, CallStep Step) result)
        {
            var sent = result.Step is CallStep.Send or CallStep.Resend ? 1 : 0;
            return new(model, cause, result.Step, world with { State = result.State, Attempts = world.Attempts + sent, InFlight = world.InFlight + sent });
        }
    }
}
