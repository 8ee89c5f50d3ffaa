using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Logs;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Exchange;

namespace ClusterActors.Worker.Tests.Exchange;

/// <summary>Which workers belong to the fleet, and what a worker that is found late receives.</summary>
public sealed class WorkerRosterSpecs : IDisposable
{
    private readonly LogThrottle _throttle = new(TimeProvider.System);
    private readonly DeliveryCounters _counters = new();
    private readonly LinkOptions _options;
    private readonly WorkerRoster _roster;
    private long _ticket;
    private TimeSpan _now = TimeSpan.FromSeconds(1);

    public WorkerRosterSpecs() => _roster = new WorkerRoster(
        _options = new LinkOptions
        {
            Node = "w-1",
            IsAlone = false,
            Carries = "broadcasts",
            KeepsRecent = true,
            Queue = new QueueOptions(4, TimeSpan.FromSeconds(30), 1 << 20, () => new BroadcastGapNotice()),
            Now = () => _now,
            Counters = _counters,
            Log = NoLogger.Instance,
            Throttle = _throttle,
        },
        new WorkerDiscovery("w-1", ActorRefs.Nobody, ActorRefs.Nobody));

    public void Dispose() => _throttle.Dispose();

    private static QueuedBroadcast Broadcast(ExchangeUse use = ExchangeUse.Handler) => new(new ExchangeRequest(true, default) { Use = use }, null);

    private void List(params string[] nodes) =>
        _roster.Update(new GatewayEvents.WorkersAnswered(1, true, [.. nodes.Select(node => new LivingWorker(node, "127.0.0.1:9292"))]));

    /// <summary>Replies to the next question for the leader.</summary>
    private void Answer(params string[] nodes)
    {
        Assert.True(_roster.Discovery.IsRefreshing);
        List(nodes);
        _roster.Complete(++_ticket);
    }

    private void Pass(int seconds) => _roster.Tick(_now += TimeSpan.FromSeconds(seconds));

    [Fact]
    public void A_worker_that_confirms_nothing_is_reported_until_the_leader_has_lost_it()
    {
        var links = new WorkerLinks(_options, _roster, ActorRefs.Nobody);
        List("w-1", "w-2");
        _roster.Members[0].Queue.Add(Broadcast(), _now);
        links.Tick();
        Assert.Null(links.StalledWorker);

        _now += ExchangeQueue.StallTimeout;
        links.Tick();
        Assert.Equal("w-2", links.StalledWorker);

        List("w-1");
        links.Tick();
        Assert.Null(links.StalledWorker);
    }

    [Fact]
    public void A_worker_discovered_late_gets_the_earlier_broadcasts()
    {
        _roster.BeginSend(_now)!.Add(Broadcast(), _now);

        List("w-1", "w-2");
        _roster.Contact("w-3");

        Assert.Equal([("w-2", 1), ("w-3", 1)], _roster.Members.Select(link => (link.To, link.Queue.Unconfirmed.Count())));
    }

    [Fact]
    public void A_broadcast_with_a_current_list_asks_again_and_reaches_a_worker_that_has_started_meanwhile()
    {
        _roster.BeginSend(_now);
        Answer("w-1");
        _roster.BeginSend(_now)!.Add(Broadcast(), _now);

        Pass(2);
        Answer("w-1", "w-2");

        Assert.Equal(2000, _roster.Members[0].Queue.Next(_now)!.Value.Request.Age);
    }

    [Theory]
    [InlineData(false, null)]
    [InlineData(true, 5000L)]
    public void A_worker_discovered_much_later_is_told_how_old_its_missing_broadcasts_are(bool isForClients, long? missedAge)
    {
        _roster.BeginSend(_now)!.Add(Broadcast(isForClients ? ExchangeUse.Clients : ExchangeUse.Handler), _now);
        _now += TimeSpan.FromSeconds(5);
        Answer("w-1");

        var notice = _roster.Contact("w-2")!.Queue.Next(_now)!.Value.Request;

        Assert.Equal((ExchangeUse.Gap, 5000, missedAge), (notice.Use, notice.Age, notice.MissedAge));
        Pass(3);
        Assert.False(_roster.Discovery.IsRefreshing);
    }

    [Fact]
    public void A_worker_that_returns_after_removal_gets_a_gap_notice()
    {
        List("w-2");
        _roster.Members[0].Queue.Add(Broadcast(), _now);
        Pass(10);
        List();
        Pass(59);
        Assert.Single(_roster.Members);
        Pass(1);
        Assert.Empty(_roster.Members);
        Assert.Equal(1, _counters[DeliveryCount.Dropped]);

        var notice = _roster.Contact("w-2")!.Queue.Next(_now)!.Value.Request;

        Assert.Equal((ExchangeUse.Gap, 70_000), (notice.Use, notice.Age));
    }

    [Fact]
    public void No_worker_is_removed_while_no_leader_answers()
    {
        List("w-2");

        Pass(3600);

        Assert.Single(_roster.Members);
    }
}
