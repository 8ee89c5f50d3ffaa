using System.Collections.Immutable;
using ClusterActors.ActorTestKit;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Registry;
using ClusterActors.Manager.Tests.Leadership;
using ClusterActors.Protocol.Messages;
using static ClusterActors.Manager.Tests.Registry.ManagerDriver;

namespace ClusterActors.Manager.Tests.Registry;

public class FleetEventsSpecs
{
    private readonly ManagerDriver _manager = new();

    private IEnumerable<(FleetEventKind Kind, string Text)> Events => _manager.State.Events.Newest(1000).Select(happened => (happened.Kind, happened.Text));

    private static ServerReport With(ServerReport report, params OriginView[] origins) => report with { Origins = origins };

    [Fact]
    public void Each_state_change_of_a_server_is_recorded_as_an_event()
    {
        _manager.Report(1, AWorker("w-1"));
        _manager.Report(1, AWorker("w-1"));
        _manager.Advance(4);
        _manager.Tick();
        _manager.Report(1, AWorker("w-1") with { Draining = true });
        _manager.Report(1, AWorker("w-1"));
        _manager.Close(1, reason: "connection lost");
        _manager.Advance(61);
        _manager.Tick();

        Assert.Equal(
            [
                (FleetEventKind.Came, "w-1 reports to this manager: reports on time and has room"),
                (FleetEventKind.Late, "w-1 is late: last report 4.0 s ago"),
                (FleetEventKind.Draining, "w-1 is draining: accepts no new clients"),
                (FleetEventKind.Up, "w-1 accepts clients"),
                (FleetEventKind.Unreachable, "w-1 is unreachable: connection lost"),
                (FleetEventKind.Gone, "w-1 is gone: connection lost"),
            ],
            Events);
        Assert.Equal([0L, 4000, 4000, 4000, 4000, 65000], _manager.State.Events.Newest(6).Select(happened => happened.TimeMs));
    }

    [Fact]
    public void Command_events_from_a_worker_are_recorded_under_its_node_id_and_removed_from_its_report()
    {
        _manager.Report(1, AWorker("w-1") with
        {
            Events =
            [
                new FleetEvent(7, FleetEventKind.Command, "w-9", "w-1 executed drain") { By = "ann" },
                new FleetEvent(0, FleetEventKind.Authority, "w-1", "w-1 holds management authority"), // not its to tell
            ],
        });

        var told = Assert.Single(_manager.State.Events.Newest(1000), happened => happened.Kind != FleetEventKind.Came);
        Assert.Equal(new FleetEvent(0, FleetEventKind.Command, "w-1", "w-1 executed drain") { By = "ann" }, told);
        Assert.Empty(_manager.Entry("w-1").Report.Events);
    }

    [Fact]
    public void A_store_event_is_recorded_only_when_the_state_of_the_store_changes()
    {
        _manager.Report(1, With(AWorker("w-1"), new OriginView("w-1", OriginState.Degraded)));
        _manager.Report(1, With(AWorker("w-1"), new OriginView("w-1", OriginState.Serving)));
        _manager.Report(1, With(AWorker("w-1"), new OriginView("w-1", OriginState.Serving)));
        _manager.Report(1, With(AWorker("w-1"), new OriginView("w-1", OriginState.Degraded) { Why = "w-2 is away" }, new OriginView("w-3", OriginState.Restoring)));
        _manager.Report(1, With(AWorker("w-1"), new OriginView("w-1", OriginState.Broken), new OriginView("w-3", OriginState.Degraded)));

        Assert.Equal(
            [
                (FleetEventKind.Serving, "The data of w-1 has all its replicas"),
                (FleetEventKind.Degraded, "The data of w-1 has fewer replicas than configured: w-2 is away"),
                (FleetEventKind.Broken, "The data of w-1 is damaged and not served"),
                (FleetEventKind.Adopted, "w-1 serves the data of w-3 now"),
            ],
            Events.Skip(1));
    }

    [Fact]
    public void Only_the_newest_events_are_stored_and_a_query_returns_at_most_the_requested_number()
    {
        for (var i = 0; i < FleetEvents.MaxEvents + 50; i++)
            _manager.Report(i, AWorker($"w-{i}"));

        Assert.Equal(Enumerable.Range(50, FleetEvents.MaxEvents).Select(i => $"w-{i}"), _manager.State.Events.Newest(1000).Select(happened => happened.Node));
        Assert.Equal(["w-248", "w-249"], _manager.State.Events.Newest(2).Select(happened => happened.Node));
        Assert.Empty(_manager.State.Events.Newest(0));
    }

    [Fact]
    public void A_new_leader_is_recorded_once_and_its_loss_is_recorded_with_the_reason()
    {
        var (clock, holder) = (new SetClock(), AuthorityDriver.Holder());
        var gate = new LeadershipGate(clock);
        var state = SeenLeader.Observe(new ManagerState { Settings = Settings }, gate);
        Assert.Empty(state.Notices); // nothing is known yet
        clock.Now = holder.Now;
        gate.Publish(new LeadershipSnapshot(holder.State, "n0", ImmutableDictionary<string, KnownServer>.Empty));

        state = SeenLeader.Observe(SeenLeader.Observe(state, gate), gate);
        clock.Now = holder.State.LeaderState!.ValidUntil!.Value;
        state = SeenLeader.Observe(SeenLeader.Observe(state, gate), gate);

        var events = state.Remember(DateTimeOffset.UnixEpoch).Events.Newest(9);
        Assert.Equal([(FleetEventKind.Authority, "n0"), (FleetEventKind.NoAuthority, "n0")], events.Select(happened => (happened.Kind, happened.Node)));
        Assert.Equal("n0 is the leader at epoch 1", events[0].Text);
        Assert.StartsWith("There is no leader: 1 of 3 voters can be reached", events[1].Text, StringComparison.Ordinal);
    }
}
