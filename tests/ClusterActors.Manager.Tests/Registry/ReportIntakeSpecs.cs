using ClusterActors.Gateway;
using ClusterActors.Manager.Registry;
using ClusterActors.Protocol.Messages;
using static ClusterActors.Manager.Registry.ManagerEvents;
using static ClusterActors.Manager.Tests.Registry.ManagerDriver;

namespace ClusterActors.Manager.Tests.Registry;

public class ReportIntakeSpecs
{
    public class A_report
    {
        private readonly ManagerDriver _manager = new();

        [Fact]
        public void A_report_is_acknowledged_with_its_link_id() =>
            Assert.Equal(new ReportTaken(new LinkId(7)), _manager.Report(7, AWorker("a")));

        [Fact]
        public void A_report_without_a_node_id_is_listed_under_its_address_and_port()
        {
            _manager.Report(7, AWorker(null, port: 7074), PeerKind.CshBBrain);

            Assert.Equal("10.0.0.7:7074", Assert.Single(_manager.View().Servers).Node);
        }

        [Fact]
        public void Is_shown_with_its_age_in_milliseconds()
        {
            _manager.Report(7, AWorker("a", clients: 3) with { Role = null });
            _manager.Advance(1.25);

            var view = Assert.Single(_manager.View().Servers);
            Assert.Equal(1250, view.LastReport);
            Assert.Equal(3, view.Report.ClientCount);
            Assert.Equal("10.0.0.7", view.Ip);
            Assert.Equal(9292, view.ClustersPort);
            Assert.Equal(1, view.Role);
        }

        [Theory]
        [InlineData(128, true)]
        [InlineData(129, false)]
        public void A_report_with_a_node_id_over_128_characters_is_refused(int length, bool taken)
        {
            var receipt = _manager.Report(1, AWorker(new string('n', length)));

            Assert.Equal(taken, receipt is ReportTaken);
            Assert.Equal(taken ? 1 : 0, _manager.View().Servers.Length);
        }

        [Fact]
        public void A_report_with_a_line_break_in_its_node_id_is_refused()
        {
            var refused = Assert.IsType<ReportRefused>(_manager.Report(1, AWorker("a\nserver b is gone")));

            Assert.Equal("bad-request", refused.Code);
        }

        [Fact]
        public void A_report_with_a_new_node_id_marks_the_old_id_as_gone()
        {
            _manager.Report(1, AWorker("a"));
            _manager.Report(1, AWorker("b"));

            Assert.Equal(ServerState.Gone, _manager.StateOf("a"));
            Assert.Equal(ServerState.Up, _manager.StateOf("b"));
            _manager.Close(1);
            Assert.Equal(ServerState.Unreachable, _manager.StateOf("b"));
        }

        [Fact]
        public void The_first_report_of_a_late_server_is_noted_as_a_state_change()
        {
            _manager.Report(1, AWorker("a"));
            _manager.Advance(4);
            _manager.Tick();
            _manager.Tick();
            _manager.Report(1, AWorker("a"));
            _manager.Report(1, AWorker("a"));

            Assert.Equal(
                [(null, ServerState.Up), (ServerState.Up, ServerState.Late), (ServerState.Late, ServerState.Up)],
                _manager.TakeNotices().Cast<ManagerNotice.StateChanged>().Select(change => (change.From, change.State)));
        }
    }

    public class A_node_id_on_two_links
    {
        private readonly ManagerDriver _manager = new();

        public A_node_id_on_two_links()
        {
            _manager.Report(1, AWorker("a", clients: 1));
            _manager.Report(2, AWorker("a", clients: 2));
        }

        [Fact]
        public void Belongs_to_the_newest_reporting_link()
        {
            var view = Assert.Single(_manager.View().Servers);

            Assert.Equal("10.0.0.2", view.Ip);
            Assert.Equal(2, view.Report.ClientCount);
        }

        [Fact]
        public void A_second_link_is_noted_as_a_takeover_and_not_as_a_conflict()
        {
            var notices = _manager.TakeNotices();

            Assert.Contains(new ManagerNotice.TakenOver("a", new LinkId(2), new LinkId(1)), notices);
            Assert.DoesNotContain(notices, notice => notice is ManagerNotice.Contested);
        }

        [Fact]
        public void Stays_up_when_the_older_link_closes()
        {
            _manager.Close(1, left: true);

            Assert.Equal(ServerState.Up, _manager.StateOf("a"));
        }

        [Fact]
        public void The_server_is_unreachable_when_its_current_link_closes()
        {
            _manager.Close(2);

            Assert.Equal(ServerState.Unreachable, _manager.StateOf("a"));
        }

        [Fact]
        public void A_report_on_the_older_link_reclaims_the_node_id_with_a_warning_that_names_both_links()
        {
            _manager.Report(1, AWorker("a"));

            Assert.Equal("10.0.0.1", Assert.Single(_manager.View().Servers).Ip);
            Assert.Contains(new ManagerNotice.Contested("a", new LinkId(1), new LinkId(2)), _manager.TakeNotices());
        }

        [Fact]
        public void No_conflict_is_noted_when_the_reports_of_one_run_arrive_on_both_links_in_turn()
        {
            foreach (var link in (int[])[3, 4, 3, 4])
                _manager.Report(link, AWorker("b") with { Run = "only" });

            Assert.Equal(ServerState.Up, _manager.StateOf("b"));
            Assert.DoesNotContain(_manager.TakeNotices(), notice => notice is ManagerNotice.Contested);
        }

        [Fact]
        public void Is_warned_about_once_a_minute()
        {
            for (var second = 0; second < 120; second++)
            {
                _manager.Report(1, AWorker("a"));
                _manager.Report(2, AWorker("a"));
                _manager.Advance(1);
            }

            Assert.Equal(2, _manager.TakeNotices().Count(notice => notice is ManagerNotice.Contested));
        }

        [Fact]
        public void No_conflict_is_noted_when_the_newer_link_closed_before_the_older_one_reports()
        {
            _manager.Close(2);
            _manager.Report(1, AWorker("a"));

            Assert.Equal(ServerState.Up, _manager.StateOf("a"));
            Assert.DoesNotContain(_manager.TakeNotices(), notice => notice is ManagerNotice.Contested);
        }
    }

    public class A_full_registry
    {
        private readonly ManagerDriver _manager = new(Settings with { MaxServers = 3 });

        public A_full_registry()
        {
            foreach (var link in new[] { 1, 2, 3 })
                _manager.Report(link, AWorker($"node-{link}"));
        }

        [Fact]
        public void A_full_registry_refuses_a_new_server_with_no_capacity()
        {
            var refused = Assert.IsType<ReportRefused>(_manager.Report(4, AWorker("node-4")));

            Assert.Equal("no-capacity", refused.Code);
            Assert.Equal(new LinkId(4), refused.Link);
            Assert.Equal(3, _manager.View().Servers.Length);
        }

        [Fact]
        public void Logs_refusals_once_a_minute()
        {
            for (var second = 0; second < 61; second++)
            {
                _manager.Report(4, AWorker("node-4"));
                _manager.Advance(1);
            }

            Assert.Equal(2, _manager.TakeNotices().Count(notice => notice is ManagerNotice.RegistryFull));
        }

        [Fact]
        public void A_full_registry_still_accepts_reports_from_registered_servers() =>
            Assert.IsType<ReportTaken>(_manager.Report(2, AWorker("node-2", clients: 9)));

        [Fact]
        public void A_full_registry_evicts_the_server_that_has_been_gone_the_longest()
        {
            _manager.Close(2, left: true);
            _manager.Advance(1);
            _manager.Close(1, left: true);
            _manager.Report(4, AWorker("node-4"));

            Assert.Equal(["node-1", "node-3", "node-4"], _manager.View().Servers.Select(server => server.Node));
        }

        [Fact]
        public void A_full_registry_does_not_evict_a_server_that_is_only_unreachable()
        {
            _manager.Close(2);

            Assert.IsType<ReportRefused>(_manager.Report(4, AWorker("node-4")));
        }

        [Fact]
        public void A_full_registry_evicts_a_long_unreachable_server_without_waiting_for_a_tick()
        {
            _manager.Close(2);
            _manager.Advance(61);

            Assert.IsType<ReportTaken>(_manager.Report(4, AWorker("node-4")));
        }

        [Fact]
        public void Lets_a_server_change_its_node_id() =>
            Assert.IsType<ReportTaken>(_manager.Report(2, AWorker("node-two")));
    }
}
