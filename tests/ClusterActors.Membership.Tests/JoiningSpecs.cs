using static ClusterActors.Membership.Tests.JoiningDriver;

namespace ClusterActors.Membership.Tests;

/// <summary>Which Akka.Cluster a node joins, and when it forms one.</summary>
public class JoiningSpecs
{
    public class A_node_that_is_not_the_leader
    {
        private readonly JoiningDriver _node = new();

        [Fact]
        public void Never_forms_a_cluster() => Assert.Empty(_node.Pass(1000).TakeMoves());

        [Fact]
        public void Joins_a_reported_cluster_immediately() => Assert.Equal(["join a,b"], _node.Pass(1, First).Answer(First, "a", "b").TakeMoves());

        [Fact]
        public void Queries_every_second_and_reports_no_members() => Assert.Equal(["", "", ""], _node.Pass(3, First).TakeQuestions());

        [Fact]
        public void Waits_five_seconds_before_it_tries_other_addresses()
        {
            _node.Pass(1, First).Answer(First, "a").TakeMoves();
            for (var i = 0; i < 4; i++)
                Assert.Empty(_node.Pass(1, First).Answer(First, "b").TakeMoves());

            Assert.Equal(["join b"], _node.Pass(1, First).Answer(First, "b").TakeMoves());
        }

        [Fact]
        public void Retries_the_join_with_the_most_recently_reported_addresses() =>
            Assert.Equal(["join a", "join b"], _node.Pass(1, First).Answer(First, "a").Pass(3, First).Answer(First, "b").Pass(2, First).TakeMoves());

        [Fact]
        public void Does_not_retry_with_expired_reports() =>
            Assert.Empty(_node.Pass(1, First).Answer(First, "a").Pass(5, First).Skip().Pass(100, First).TakeMoves());
    }

    public class A_starting_node
    {
        private readonly JoiningDriver _node = new();

        [Fact]
        public void Ticks_early_while_it_has_no_link() => Assert.True(Joining.TicksEarly(_node.Pass(1).State));

        [Fact]
        public void Ticks_early_only_after_every_manager_has_replied_to_the_newest_query()
        {
            Assert.False(Joining.TicksEarly(_node.Pass(1, First, Second).Answer(First).State));
            Assert.True(Joining.TicksEarly(_node.Answer(Second).State));
            Assert.False(Joining.TicksEarly(_node.Pass(1, First, Second).Answer(Second).State));
        }

        [Fact]
        public void Does_not_tick_early_during_a_join() => Assert.False(Joining.TicksEarly(_node.Pass(1, First).Answer(First, "a").State));

        [Fact]
        public void Does_not_tick_early_as_a_member() => Assert.False(Joining.TicksEarly(_node.Pass(1).BecomesMember().State));

        [Fact]
        public void Stops_ticking_early_if_it_finds_no_cluster()
        {
            Assert.True(Joining.TicksEarly(_node.Pass(Joining.MaxEarlyTicks - 1, First).Answer(First).State));
            Assert.False(Joining.TicksEarly(_node.Pass(1, First).Answer(First).State));
        }
    }

    public class Addresses
    {
        private readonly JoiningDriver _node = new();

        [Fact]
        public void The_own_address_is_excluded_from_the_join_addresses() => Assert.Equal(["join a"], _node.Pass(1, First).Answer(First, "m", "a").TakeMoves());

        [Fact]
        public void A_list_with_only_the_own_address_is_not_joined() => Assert.Empty(_node.Pass(1, First).Answer(First, "m").TakeMoves());

        [Theory]
        [InlineData("")]
        [InlineData("nonsense")]
        [InlineData("akka.tcp://other@a:9393")] // another system would drop every message
        [InlineData("akka.ssl.tcp://fleet@a:9393")]
        [InlineData("akka://fleet")]
        public void Invalid_or_foreign_addresses_are_ignored(string address)
        {
            var (state, effect) = Joining.HandleReport(_node.State, "x", [address], forming: false, TimeSpan.Zero);

            Assert.Null(effect);
            Assert.Empty(state.Reports["x"].Members);
        }

        [Fact]
        public void At_most_ten_addresses_are_used_to_join() =>
            Assert.Equal(
                ["join n0,n1,n2,n3,n4,n5,n6,n7,n8,n9"],
                _node.Pass(1, First).Answer(First, [.. Enumerable.Range(0, 20).Select(i => $"n{i}")]).TakeMoves());
    }

    public class The_leader
    {
        private readonly JoiningDriver _node = new JoiningDriver().Holding();

        [Fact]
        public void Forms_a_cluster_after_four_seconds_when_there_is_no_other_manager()
        {
            Assert.Empty(_node.Pass(3).TakeMoves());
            Assert.Equal(["form"], _node.Pass(1).TakeMoves());
        }

        [Fact]
        public void Forms_a_cluster_when_no_manager_knows_of_one()
        {
            _node.Pass(5, First, Second).Answer(First).Answer(Second);

            Assert.Equal(["form"], _node.Pass(1, First, Second).TakeMoves());
        }

        [Fact]
        public void Forms_no_cluster_while_a_linked_manager_has_not_replied_to_the_latest_query()
        {
            _node.Pass(5, First, Second).Answer(Second).Pass(1, First, Second).Answer(First);

            Assert.Empty(_node.Pass(10, First, Second).TakeMoves());
        }

        [Fact]
        public void Joins_the_cluster_that_any_manager_knows() =>
            Assert.Equal(["join a"], _node.Pass(5, First, Second).Answer(First).Answer(Second, "a").TakeMoves());

        [Fact]
        public void Joins_a_cluster_that_a_worker_reports() =>
            Assert.Equal(["join w,x"], _node.Pass(2).Hear("link 7", forming: false, "w", "x").TakeMoves());

        [Fact]
        public void Forms_no_cluster_while_another_manager_may_be_forming_one()
        {
            for (var i = 0; i < 20; i++)
                Assert.Empty(_node.Pass(1, First).Hear(First.ToString(), forming: true).TakeMoves());

            _node.Pass(1, First).Answer(First);
            Assert.Equal(["form"], _node.Pass(1, First).TakeMoves());
        }

        [Fact]
        public void Forms_no_cluster_after_losing_leadership() => Assert.Empty(_node.Pass(2).Holding(false).Pass(20).TakeMoves());

        [Fact]
        public void Retries_when_forming_a_cluster_did_not_succeed() => Assert.Equal(["form", "form"], _node.Pass(9).TakeMoves());

        [Fact]
        public void Reports_Forming_until_it_is_a_member()
        {
            Assert.True(_node.State.Answer.Forming);
            Assert.False(_node.BecomesMember().State.Answer.Forming);
            Assert.Equal([AddressOf("m")], _node.State.Answer.Members);
        }
    }

    public class A_member
    {
        private readonly JoiningDriver _node = new JoiningDriver().Holding().BecomesMember("a", "b");

        [Fact]
        public void Neither_forms_nor_joins() => Assert.Empty(_node.Pass(20, First).Answer(First, "m", "a").TakeMoves());

        [Fact]
        public void Queries_every_two_seconds_and_reports_its_members() =>
            Assert.Equal(
                [$"{AddressOf("m")},{AddressOf("a")},{AddressOf("b")}", $"{AddressOf("m")},{AddressOf("a")},{AddressOf("b")}"],
                _node.Pass(4, First).TakeQuestions());

        [Fact]
        public void Reports_only_reachable_members() =>
            Assert.Equal([AddressOf("m"), AddressOf("b")], _node.Change(book => book.Mark("a#1", isReachable: false)).State.Answer.Members);

        [Fact]
        public void A_member_that_has_left_neither_joins_nor_queries_again()
        {
            _node.Change(book => book.Put("m#1", AddressOf("m"), "m", MemberPhase.Leaving)).Change(book => book.Remove("m#1"));

            Assert.Empty(_node.Hear("x", forming: false, "z").Pass(20).TakeMoves());
            Assert.Empty(_node.Pass(20).TakeQuestions());
            Assert.Equal([], _node.State.Answer.Members);
            Assert.False(_node.State.Answer.Forming);
        }
    }

    public class Two_clusters
    {
        private static JoiningDriver Told(JoiningDriver node, int seconds, params string[] others)
        {
            for (var i = 0; i < seconds; i++)
                node.Hear("x", forming: false, others).Pass(1);
            return node;
        }

        [Fact]
        public void The_smaller_cluster_yields_after_thirty_seconds()
        {
            var node = Told(new JoiningDriver().BecomesMember(), 30, "a", "b");
            Assert.Empty(node.TakeMoves());

            Assert.Equal(["give up 1 for 2"], node.Hear("x", forming: false, "a", "b").TakeMoves());
        }

        [Fact]
        public void The_larger_cluster_does_not_yield() =>
            Assert.Empty(Told(new JoiningDriver().BecomesMember("p", "q"), 100, "a", "b").TakeMoves());

        [Theory]
        [InlineData("a", 1)] // a comes before m
        [InlineData("z", 0)]
        public void Of_two_equal_clusters_the_one_with_the_lowest_address_survives(string other, int moves) =>
            Assert.Equal(moves, Told(new JoiningDriver().BecomesMember(), 40, other).TakeMoves().Count);

        [Fact]
        public void A_report_that_includes_this_node_resets_the_split_timer()
        {
            var node = Told(new JoiningDriver().BecomesMember(), 25, "a", "b");
            node.Hear("x", forming: false, "a", "b", "m");

            Assert.Empty(Told(node, 29, "a", "b").TakeMoves());
        }

        [Fact]
        public void A_pause_in_the_reports_resets_the_split_timer()
        {
            var node = Told(new JoiningDriver().BecomesMember(), 25, "a", "b").Pass(10);

            Assert.Empty(Told(node, 29, "a", "b").TakeMoves());
        }
    }
}
