using ClusterActors.Gateway.Ending;
using ClusterActors.Protocol.Frames;

namespace ClusterActors.Gateway.Tests.Ending;

/// <summary>Checks every reachable state, and the decisions that the traces of <c>EndTraceSpecs</c> cannot reach without a real socket.</summary>
public sealed class EndStateSpecs
{
    private sealed record Model(EndState State, bool HasDeadline, bool IsCancelled);

    private static readonly TimeSpan Time = TimeSpan.FromSeconds(5);
    private static readonly bool[] Both = [false, true];
    private static readonly EndState Open = EndState.Initial.OnOpened().Next;

    private static readonly EndFacts[] AllFacts =
    [
        .. Enumerable.Range(0, 32).Select(bits => new EndFacts((bits & 1) > 0, (bits & 2) > 0, (bits & 4) > 0, (bits & 8) > 0)
        {
            OwesMessages = (bits & 16) > 0,
            FailoverTime = EndState.Grace,
        }),
    ];

    private static readonly HashSet<Model> Reachable = Explore();

    [Fact]
    public void Every_phase_and_every_reason_of_a_deadline_is_reachable()
    {
        Assert.Equal(Enum.GetValues<EndPhase>(), Reachable.Select(model => model.State.Phase).Distinct().Order());
        Assert.Equal(Enum.GetValues<DeadlineReason>(), Reachable.Select(model => model.State.Deadline).Distinct().Order());
    }

    [Fact]
    public void A_connection_that_is_not_open_has_a_deadline_unless_it_drains_or_has_cancelled_its_calls() =>
        Assert.DoesNotContain(Reachable, model => model is
        { State.Phase: not (EndPhase.Open or EndPhase.Draining), HasDeadline: false, IsCancelled: false });

    [Fact]
    public void A_close_waits_without_a_limit_only_for_a_blocking_handler_or_when_the_server_leaves()
    {
        var unlimited =
            from model in Reachable
            from facts in AllFacts
            where model.State.OnCloseDelayed(facts).Next.Phase == EndPhase.Draining
            select (model.State.Request?.Code, IsBlocking: !facts.CanCancel);

        Assert.All(unlimited, wait => Assert.True(wait is (null, true) or (CloseCode.GoingAway, _), $"{wait}"));
    }

    [Fact]
    public void Silence_never_replaces_a_deadline_that_limits_the_end_of_a_connection()
    {
        var ending = Reachable.Select(model => model.State)
            .Where(state => state.Phase is EndPhase.DrainingWithLimit or EndPhase.Gone or EndPhase.Seeking);

        Assert.Empty(ending.Where(state => state.OnSilent(Time).Deadline is not null).Select(state => state.Phase).Distinct());
    }

    [Fact]
    public void A_close_without_a_limit_still_pings_a_silent_peer()
    {
        var step = Open.OnCloseRequest(new(CloseCode.GoingAway, "leaving")).Next.OnSilent(Time);

        Assert.Equal((DeadlineReason.Pong, Time), (step.Next.Deadline, step.Deadline));
    }

    [Fact]
    public void A_failed_send_never_ends_a_connection_whose_close_frame_has_been_read() =>
        Assert.DoesNotContain(Reachable, model => model.State is { HasPeerClosed: true, OutlivesOutput: false });

    [Theory]
    [InlineData(true, false, 8, true)]
    [InlineData(true, true, 2, true)] // a message waits behind a stream
    [InlineData(false, true, 2, false)] // only a stream
    [InlineData(false, false, 2, false)] // only the first call
    public void After_a_close_frame_only_messages_get_the_time_of_a_failover(bool owesMessages, bool isStreaming, int seconds, bool fails)
    {
        var facts = new EndFacts(CanCancel: true, IsInCall: true, false, false) { OwesMessages = owesMessages, IsStreaming = isStreaming, FailoverTime = Time };
        var (step, waited) = (Open.OnCloseFrame(CloseCode.Normal, null).Next.OnCloseDelayed(facts), TimeSpan.Zero);

        for (; step.Deadline is { } deadline; step = step.Next.OnCloseLate(facts))
            waited += deadline;

        Assert.Equal((TimeSpan.FromSeconds(seconds), fails), (waited, step.Next.FailsPeerClose(facts)));
        Assert.Equal(fails ? [EndEffect.LogDropped, EndEffect.Close] : [EndEffect.Close], step.Effects);
    }

    [Fact]
    public void A_client_that_has_answered_a_ping_shares_its_state_again() => Assert.Same(Open, Open.OnSilent(Time).Next.OnInput().Next);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_peer_that_must_not_be_pinged_is_lost_only_if_its_host_is_silent(bool isSilent)
    {
        var probed = Open.OnProbe(mayPing: false);
        var ended = probed.Next.OnTcpProbeEnded(isSilent, "silent");

        Assert.Equal([EndEffect.BeginTcpProbe], probed.Effects);
        Assert.Equal(isSilent ? [EndEffect.EndTcpProbe, EndEffect.ReportLost, EndEffect.Close] : [EndEffect.EndTcpProbe], ended.Effects);
        Assert.Equal(isSilent ? Liveness.Lost : Liveness.Active, ended.Next.Liveness);
    }

    [Fact]
    public void A_probe_waits_while_its_ping_is_behind_other_output()
    {
        var step = Open.OnProbe(mayPing: true).Next.OnSilent(Time).Next.OnProbePongLate(isPingQueued: true, isReading: true, "silent");

        Assert.Equal((DeadlineReason.ProbePong, IdleConnectionProbe.ProbeTimeout), (step.Next.Deadline, step.Deadline));
        Assert.Empty(step.Effects);
    }

    [Fact]
    public void A_shutdown_is_the_cause_of_a_close_only_if_it_comes_first()
    {
        var shutdown = new FramedActor.CloseRequest(CloseCode.GoingAway, "leaving");

        Assert.True(Open.OnCloseRequest(shutdown).Next.IsClosedByShutdown);
        Assert.False(Open.OnOwnClose(CloseCode.GoingAway, "silent").Next.OnCloseRequest(shutdown).Next.IsClosedByShutdown);
        Assert.False(Open.OnCloseFrame(CloseCode.Normal, null).Next.OnCloseRequest(shutdown).Next.IsClosedByShutdown);
    }

    private static HashSet<Model> Explore()
    {
        var started = EndState.Initial.OnStarted(Time);
        HashSet<Model> found = [new(started.Next, started.Deadline is not null, IsCancelled: false)];
        var waiting = new Queue<Model>(found);
        while (waiting.TryDequeue(out var model))
        {
            var steps = Events(model.State).Select(step => (step, model.HasDeadline))
                .Concat(model.HasDeadline ? Expiries(model.State).Select(step => (step, false)) : []);
            foreach (var (step, keepsDeadline) in steps)
            {
                var hasDeadline = (keepsDeadline || step.Deadline is not null) && !step.Effects.Contains(EndEffect.CancelDeadline);
                var next = new Model(step.Next, hasDeadline, model.IsCancelled || step.Effects.Contains(EndEffect.CancelCalls));
                if (!step.Effects.Any(effect => effect is EndEffect.Close or EndEffect.CloseWithoutFrame or EndEffect.Disconnect) && found.Add(next))
                    waiting.Enqueue(next);
            }
        }

        return found;
    }

    private static EndStep[] Events(EndState state) => state.Phase == EndPhase.Opening
        ? [state.OnOpened(), state.OnRefused("refused")]
        :
        [
            state.OnCloseFrame(CloseCode.Normal, null),
            state.OnOwnClose(CloseCode.InternalError, "failed"),
            state.OnCloseRequest(new(CloseCode.GoingAway, "leaving")),
            state.OnCloseRequest(new(CloseCode.GoingAway, "leaving", Time)),
            state.OnCallCompleted(),
            state.OnInput(),
            state.OnSilent(Time),
            .. Both.Select(state.OnProbe),
            .. AllFacts.Select(state.OnCloseDelayed),
            .. AllFacts.Select(state.OnSocketGone),
        ];

    private static EndStep[] Expiries(EndState state) => state.Deadline switch
    {
        DeadlineReason.Handshake => [state.OnHandshakeLate("late")],
        DeadlineReason.Pong => [.. Both.Select(isReading => state.OnPongLate(isReading, "silent"))],
        DeadlineReason.ProbePong => [.. Both.SelectMany(_ => Both, (isQueued, isReading) => state.OnProbePongLate(isQueued, isReading, "silent"))],
        DeadlineReason.TcpProbe => [.. Both.Select(isSilent => state.OnTcpProbeEnded(isSilent, "silent"))],
        DeadlineReason.CloseLimit => [.. AllFacts.Select(state.OnCloseLate)],
        DeadlineReason.CloseFrameSearch => [.. AllFacts.SelectMany(_ => (bool?[])[null, false, true], (facts, found) => state.OnSearched(found, facts))],
        DeadlineReason.CallGrace => [.. AllFacts.Select(state.OnCallLate)],
        _ => [new(state, null, [])],
    };
}
