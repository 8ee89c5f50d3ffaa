using Akka.Actor;
using ClusterActors.ActorTestKit;
using ClusterActors.Gateway.Links;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Gateway.Tests.Links;

/// <summary>Whatever the holder of authority says, or does not, each question is answered once.</summary>
public sealed class QuestionsActorSpecs : IAsyncLifetime
{
    /// <summary>Advances by one millisecond at every reading.</summary>
    private sealed class SteppingClock : TimeProvider
    {
        private long _milliseconds;

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => Interlocked.Increment(ref _milliseconds);
    }

    private static readonly GatewayCommands.AskRegister Read = new(new RegisterQuery.Read(7, "x"));

    private readonly ActorSystem _system = ActorSystem.Create("questions");
    private readonly ScriptedActor _asker;
    private readonly ScriptedActor _dial;

    public QuestionsActorSpecs()
    {
        _asker = new ScriptedActor(_system, "asker");
        _dial = new ScriptedActor(_system, "dial");
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _system.Terminate();

    private IActorRef Start(TimeSpan patience) => _system.ActorOf(QuestionsActor.Props(TimeProvider.System, patience));

    private void Ask(IActorRef questions, GatewayCommands.ILeaderQuestion question, bool linked = true) =>
        questions.Tell(new QuestionsActor.AskLeader(question, linked ? _dial.Ref : null), _asker.Ref);

    private async Task<string> ReasonAsync()
    {
        var (answered, _) = await _asker.NextAsync<GatewayEvents.RegisterAnswered>();
        Assert.Equal(7, answered.Ticket);
        return Assert.IsType<RegisterOutcome.Unavailable>(answered.Outcome).Reason;
    }

    [Fact]
    public async Task A_request_fails_immediately_when_no_leader_is_known()
    {
        Ask(Start(TimeSpan.FromHours(1)), Read, linked: false);

        Assert.StartsWith("no leader is known", await ReasonAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_placement_request_to_a_silent_leader_fails_as_soon_as_another_one_leads()
    {
        var questions = Start(TimeSpan.FromHours(1));
        Ask(questions, new GatewayCommands.AskPlacement("{}"));
        questions.Tell(new QuestionsActor.LeaderChanged(_dial.Ref));
        Ask(questions, Read, linked: false);
        Assert.StartsWith("no leader", await ReasonAsync(), StringComparison.Ordinal);

        questions.Tell(new QuestionsActor.LeaderChanged(null));

        var (answered, _) = await _asker.NextAsync<GatewayEvents.PlacementAnswered>();
        Assert.Equal("another node has become the leader", answered.Reply.Msg);
    }

    [Fact]
    public async Task A_request_to_a_silent_leader_times_out_and_the_late_reply_is_dropped()
    {
        var questions = Start(TimeSpan.FromMilliseconds(20));
        Ask(questions, Read);
        var (first, _) = await _dial.NextAsync<LinkEvents.Ask>();
        Assert.Equal("the leader did not answer within 0 s", await ReasonAsync());

        questions.Tell(new LinkEvents.Answered(first.Request.Seq!, new RegisterReply(1, "late").ToReply()));
        Ask(questions, Read, linked: false);

        Assert.StartsWith("no leader", await ReasonAsync(), StringComparison.Ordinal);
        Assert.Equal(0, _asker.Waiting);
    }

    [Fact]
    public async Task A_deadline_that_passes_between_two_clock_readings_still_fails_its_request()
    {
        // The first timeout check finds half a millisecond left. The next reading is past the deadline.
        var questions = _system.ActorOf(QuestionsActor.Props(new SteppingClock(), TimeSpan.FromMilliseconds(1.5)));

        Ask(questions, Read);

        Assert.Contains("did not answer", await ReasonAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_unreadable_or_failed_reply_is_reported_as_unavailable()
    {
        var questions = Start(TimeSpan.FromHours(1));
        foreach (var (reply, reason) in new (Reply?, string)[]
        {
            (null, "the link to the leader is not open"),
            (Reply.Done(), "the leader sent a reply that cannot be read"),
            (Reply.Failed(FailureCode.NotAuthority, "ask m-2"), "not-authority: ask m-2"),
        })
        {
            Ask(questions, Read);
            var (asked, self) = await _dial.NextAsync<LinkEvents.Ask>();
            asked.ReplyTo.Tell(new LinkEvents.Answered(asked.Request.Seq!, reply));
            Assert.Equal((reason, questions), (await ReasonAsync(), self));
        }

        Ask(questions, new GatewayCommands.AskWorkers(8, "w"));
        var (workers, _) = await _dial.NextAsync<LinkEvents.Ask>();
        workers.ReplyTo.Tell(new LinkEvents.Answered(workers.Request.Seq!, Reply.Done(new("settled", "1"), new("workers", "a"))));
        Assert.Equal(8, (await _asker.NextAsync<GatewayEvents.WorkersUnavailable>()).Message.Ticket);
    }
}
