using Akka.Actor;
using Akka.Event;
using ClusterActors.ActorTestKit;
using ClusterActors.Gateway;
using ClusterActors.Manager.Registry;
using ClusterActors.Manager.Tests.Harness;
using ClusterActors.Protocol.Messages;
using Microsoft.Extensions.Time.Testing;
using static ClusterActors.Manager.Registry.ManagerEvents;
using static ClusterActors.Manager.Registry.ManagerQueries;
using static ClusterActors.Manager.Tests.Registry.ManagerDriver;

namespace ClusterActors.Manager.Tests.Registry;

public class ManagerActorSpecs
{
    public class A_report : ManagerActorKit
    {
        [Fact]
        public async Task A_report_is_acknowledged_to_its_sender()
        {
            var link = CreateTestProbe();
            Manager.Tell(Reported(5, AWorker("a")), link);

            await link.ExpectMsgAsync(new ReportTaken(new LinkId(5)));
        }

        [Fact]
        public async Task Each_report_of_a_batch_is_acknowledged_to_its_link_even_if_another_one_fails()
        {
            var (first, last) = (CreateTestProbe(), CreateTestProbe());
            var broken = new ServerReported(null!, AWorker("b"));
            Manager.Tell(new ReportsGathered([new(Reported(1, AWorker("a")), first), new(broken, TestActor), new(Reported(3, AWorker("c")), last)]));

            await first.ExpectMsgAsync(new ReportTaken(new LinkId(1)));
            await last.ExpectMsgAsync(new ReportTaken(new LinkId(3)));
        }

        [Fact]
        public async Task An_invalid_report_is_refused_as_a_bad_request()
        {
            Manager.Tell(Reported(5, AWorker(new string('n', 1000))), TestActor);

            Assert.Equal("bad-request", (await ExpectMsgAsync<ReportRefused>()).Code);
        }

        [Fact]
        public async Task A_new_server_is_logged_with_its_node_and_link_and_state()
        {
            await EventFilter.Info(message: "Node a reports to this manager, and is Up: reports on time and has room")
                .ExpectOneAsync(() => Report(5, AWorker("a")));
        }

        [Fact]
        public async Task One_node_id_on_two_links_logs_a_warning()
        {
            await Report(1, AWorker("a"));
            await Report(2, AWorker("a"));

            await EventFilter.Warning(contains: "two servers report as a, on link 1 and on link 2")
                .ExpectOneAsync(() => Report(1, AWorker("a")));
        }
    }

    public class A_list_of_workers : ManagerActorKit
    {
        [Fact]
        public async Task Logs_one_warning_when_it_leaves_workers_out()
        {
            var warnings = CreateTestProbe();
            Sys.EventStream.Subscribe(warnings, typeof(Warning));
            for (var link = 1; link <= LiveWorkers.MaxWorkers; link++)
                await Report(link, AWorker($"w-{link}"));
            await ListAsync();
            Assert.False(warnings.HasMessages);

            await Report(1000, AWorker("one-more"));
            await ListAsync();
            await ListAsync();

            Assert.True(warnings.HasMessages);
            Assert.Contains("more than 256 workers", (await warnings.ExpectMsgAsync<Warning>()).ToString(), StringComparison.Ordinal);
            Assert.False(warnings.HasMessages);
        }

        private async Task ListAsync()
        {
            Manager.Tell(new ListWorkers("w-1"), TestActor);
            Assert.Equal(LiveWorkers.MaxWorkers, (await ExpectMsgAsync<Workers>()).Living.Length);
        }
    }

    public class An_allocation : ManagerActorKit
    {
        [Fact]
        public async Task Is_answered_with_a_lease_of_22_characters()
        {
            await Report(1, AWorker("a"));
            Manager.Tell(new Allocate(Key: null, Explain: false), TestActor);

            var granted = await ExpectMsgAsync<AllocationGranted>();

            Assert.Equal("a", granted.Node);
            Assert.Equal(22, granted.Lease.Length);
        }

        [Fact]
        public async Task Is_refused_while_no_server_has_reported()
        {
            Manager.Tell(new Allocate(Key: null, Explain: false), TestActor);

            Assert.Equal("no-capacity", (await ExpectMsgAsync<AllocationRefused>()).Code);
        }

        [Fact]
        public async Task An_allocation_detects_a_late_worker_without_waiting_for_a_tick()
        {
            await Report(1, AWorker("a"));
            Advance(TimeSpan.FromSeconds(3));
            Manager.Tell(new Allocate(Key: null, Explain: false), TestActor);
            await ExpectMsgAsync<AllocationGranted>();

            Advance(TimeSpan.FromMilliseconds(1)); // no tick falls in here
            Manager.Tell(new Allocate(Key: null, Explain: false), TestActor);

            Assert.Contains("1 late", (await ExpectMsgAsync<AllocationRefused>()).Message, StringComparison.Ordinal);
        }

        [Fact]
        public async Task Is_logged_at_debug_level_with_its_reason_and_an_escaped_key()
        {
            await Report(1, AWorker("a"));

            await EventFilter.Debug(contains: "for key line%0Aend, against none: chosen: first with room")
                .ExpectOneAsync(async () =>
                {
                    Manager.Tell(new Allocate("line\nend", Explain: false), TestActor);
                    await ExpectMsgAsync<AllocationGranted>();
                });
        }
    }

    public class Timeouts : ManagerActorKit
    {
        [Fact]
        public async Task Logs_that_a_server_is_late()
        {
            await Report(1, AWorker("a"));

            await EventFilter.Info(message: "Node a is Late (was Up): late: last report 4.0 s ago")
                .ExpectOneAsync(() =>
                {
                    Advance(TimeSpan.FromSeconds(4));
                    return Task.CompletedTask;
                });
        }

        [Fact]
        public async Task Drops_a_server_that_was_gone_for_long()
        {
            await Report(1, AWorker("a"));
            Manager.Tell(new LinkClosed(new LinkId(1), Left: true, "goodbye"));
            Assert.Equal(ServerState.Gone, Assert.Single((await View()).Servers).State);

            await EventFilter.Info(contains: "Node a is gone and no longer listed").ExpectOneAsync(() =>
            {
                Advance(TimeSpan.FromSeconds(301));
                return Task.CompletedTask;
            });

            Assert.Empty((await View()).Servers);
        }
    }

    public class A_view : ManagerActorKit
    {
        [Fact]
        public async Task The_view_names_this_manager_and_its_servers_and_no_leader()
        {
            await Report(1, AWorker("b"));
            await Report(2, AWorker("a"));

            var view = await View();

            Assert.Equal(("manager-1", "", 0), (view.Manager, view.Authority, view.Epoch));
            Assert.Equal(["a", "b"], view.Servers.Select(server => server.Node));
        }
    }

    public class An_unknown_message : ManagerActorKit
    {
        [Fact]
        public async Task Is_unhandled()
        {
            Sys.EventStream.Subscribe(TestActor, typeof(UnhandledMessage));
            Manager.Tell("what?");

            Assert.Equal("what?", (await ExpectMsgAsync<UnhandledMessage>()).Message);
        }
    }

    public class A_supervisor_that_resumes : ActorKit
    {
        private sealed class BrokenRandom : Random
        {
            public override int Next(int maxValue) => throw new InvalidOperationException("broken on purpose");
        }

        private sealed class Parent(Props child) : UntypedActor
        {
            private IActorRef _child = ActorRefs.Nobody;

            protected override SupervisorStrategy SupervisorStrategy() =>
                new OneForOneStrategy(_ => Directive.Resume);

            protected override void PreStart() => _child = Context.ActorOf(child, "manager");

            protected override void OnReceive(object message) => _child.Forward(message);
        }

        [Fact]
        public async Task A_resumed_manager_drops_the_failed_message_and_keeps_the_registry()
        {
            var manager = ManagerActor.Props(
                ManagerDriver.Settings, new FakeTimeProvider(), new BrokenRandom(), Gates.Open(), ActorRefs.Nobody, ActorRefs.Nobody);
            var parent = Sys.ActorOf(Akka.Actor.Props.Create(() => new Parent(manager)));
            parent.Tell(new ServerReported(new LinkedServer(new LinkId(1), PeerKind.ClusterActors, "10.0.0.1", 9292), AWorker("a")));
            await ExpectMsgAsync<ReportTaken>();

            await EventFilter.Warning(contains: "broken on purpose")
                .ExpectOneAsync(() =>
                {
                    parent.Tell(new Allocate(Key: null, Explain: false));
                    return Task.CompletedTask;
                });
            parent.Tell(new ViewFleet());

            Assert.Single((await ExpectMsgAsync<FleetView>()).Servers);
        }
    }
}
