using ClusterActors.Membership.Leases;

namespace ClusterActors.Membership.Tests.Leases;

/// <summary>The leader is a manager. The hosts are "a", "b" and "c". The lease is 5 seconds.</summary>
public class DowningSpecs
{
    private readonly Dictionary<string, int> _requesting = new() { ["a"] = 0, ["b"] = 0, ["c"] = 0 };
    private Downing _state = new Downing("leader").Add("leader", isHost: false).Add("a", isHost: true).Add("b", isHost: true).Add("c", isHost: true);
    private long? _epoch = 1;
    private int _now;

    [Fact]
    public void An_unreachable_member_is_downed_one_lease_after_its_last_grant()
    {
        Pass(10);
        Lose("a");

        Assert.Empty(Pass(4));
        Assert.Equal(["a"], Pass(1));
        Assert.Empty(Pass(60));
    }

    [Fact]
    public void A_silent_member_whose_heartbeats_arrive_is_not_downed()
    {
        Pass(10);
        _requesting.Remove("a");

        Assert.Empty(Pass(60));
    }

    [Fact]
    public void Only_the_leader_downs_and_a_new_one_waits_for_the_grants_of_the_last()
    {
        Pass(10);
        _epoch = null;
        Lose("a");
        Assert.Empty(Pass(60));

        _epoch = 3;
        Assert.Empty(Pass(5));
        Assert.Equal(["a"], Pass(1));
    }

    [Theory]
    [InlineData(2, true, 5, 1)]
    [InlineData(0, true, 5, 6)] // its grant names no epoch
    [InlineData(1, true, 5, 6)] // another leader may have granted it a lease since
    [InlineData(2, false, 5, 6)] // it needs no confirmation from a manager without rooms
    [InlineData(0, true, 8, 9)] // its leases were longer
    public void The_previous_leader_is_downed_at_once_only_if_its_lease_has_ended_with_its_epoch(long epoch, bool isHost, int lease, int seconds)
    {
        var grant = new LeaseReply(1, TimeSpan.Zero, LeaseReplyKind.Granted, TimeSpan.FromSeconds(lease), 0) { Epoch = epoch };
        (_state, _epoch) = (_state.Remove("leader").Add("leader", isHost).Follow("a", grant, TimeSpan.Zero), null);
        Lose("a");
        Pass(10);

        _epoch = 3;
        Assert.Empty(Pass(seconds - 1));
        Assert.Equal(["a"], Pass(1));
    }

    [Fact]
    public void A_member_of_an_older_version_is_downed_one_lease_after_it_became_unreachable()
    {
        _state = _state.Add("old", isHost: false);
        Pass(10);
        Lose("old");

        Assert.Empty(Pass(4));
        Assert.Equal(["old"], Pass(1));
    }

    [Fact]
    public void The_last_hosts_are_downed_only_when_another_one_has_joined()
    {
        Pass(10);
        Array.ForEach(["a", "b", "c"], Lose);
        Assert.Empty(Pass(60));

        _state = _state.Add("d", isHost: true);
        _requesting["d"] = 0;

        Assert.Equal(["a", "b", "c"], Pass(1).Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData(2, 1, "a")]
    [InlineData(1, 1, "c")]
    public void Of_members_that_reach_only_the_leader_the_worst_connected_or_the_youngest_loses_its_lease(int ofA, int ofOthers, string victim)
    {
        Pass(10);
        (_requesting["a"], _requesting["b"], _requesting["c"]) = (ofA, ofOthers, ofOthers);
        foreach (var member in _requesting.Keys)
            _state = _state.Mark(member, isReachable: false, TimeSpan.FromSeconds(_now));

        Assert.Empty(Pass(10));
        Assert.Equal([victim], _state.Members.Where(member => member.Value.IsRevoked).Select(member => member.Key));
        Assert.Empty(Pass(4));
        Assert.Equal([victim], Pass(1));
    }

    [Fact]
    public void A_member_that_a_lost_one_has_marked_as_unreachable_gets_time_to_recover()
    {
        _epoch = null;
        Lose("a");
        _state = _state.Mark("b", isReachable: false, TimeSpan.Zero);
        Pass(20);
        _epoch = 2;

        Assert.Equal(["a"], Pass(10));
        Assert.False(_state.Members["b"].IsRevoked);
        Assert.Equal(["b"], Pass(15));
    }

    private void Lose(string member)
    {
        _requesting.Remove(member);
        _state = _state.Mark(member, isReachable: false, TimeSpan.FromSeconds(_now));
    }

    /// <summary>Returns the members that were downed meanwhile.</summary>
    private List<string> Pass(int seconds)
    {
        List<string> downed = [];
        for (var second = 0; second < seconds; second++)
        {
            var now = TimeSpan.FromSeconds(++_now);
            foreach (var (member, suspects) in _requesting.Where(_ => _epoch is not null))
                _state = _state.Grant(member, suspects, now);
            (_state, var down) = _state.Tick(new LeaderView(_epoch, TimeSpan.FromSeconds(5)) { ExpiredEpoch = _epoch - 1 }, now);
            downed.AddRange(down);
        }

        return downed;
    }
}
