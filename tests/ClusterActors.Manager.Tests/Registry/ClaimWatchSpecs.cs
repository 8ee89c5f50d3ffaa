using ClusterActors.Gateway;
using ClusterActors.Manager.Registry;
using ClusterActors.Protocol.Messages;
using static ClusterActors.Manager.Tests.Registry.ManagerDriver;

namespace ClusterActors.Manager.Tests.Registry;

/// <summary>Workers that clients cannot reach. "far" takes no connection; "near" does, and has more clients, so that its load is higher.</summary>
public sealed class ClaimWatchSpecs
{
    private readonly ManagerDriver _manager = new();
    private readonly List<string> _claimed = [];
    private int _near = 40;
    private int _places = 1000;

    public ClaimWatchSpecs() => Report();

    [Fact]
    public void A_client_that_names_the_worker_it_could_not_reach_gets_another_one()
    {
        Assert.Equal("far", _manager.Grant().Node);

        Assert.All(Enumerable.Range(0, 9), _ => Assert.Equal("near", _manager.Grant(avoid: ["far"]).Node));
        Assert.Equal("near", _manager.Grant("any key", avoid: ["far"]).Node);
    }

    [Fact]
    public void A_client_that_avoids_all_workers_still_gets_an_allocation() =>
        Assert.IsType<ManagerQueries.AllocationGranted>(_manager.Ask(avoid: ["far", "near"]));

    [Fact]
    public void A_client_whose_lease_stays_unclaimed_gets_another_worker_on_its_next_request()
    {
        Assert.Equal("far", _manager.Grant(from: "10.1.1.1").Node);
        Pass(4);

        Assert.Equal("near", _manager.Grant(from: "10.1.1.1").Node);
        Assert.Equal("far", _manager.Grant(from: "10.1.1.2").Node);
        Pass(35);
        Assert.Equal("far", _manager.Grant(from: "10.1.1.1").Node);
    }

    [Fact]
    public void One_unused_lease_does_not_send_all_clients_of_an_address_to_one_worker()
    {
        _near = 0;
        Report();
        _manager.Grant(from: "10.1.1.1");
        Pass(11);

        var nodes = Enumerable.Range(0, 20).Select(_ => _manager.Grant(from: "10.1.1.1").Node).ToArray();

        Assert.Equal(10, nodes.Count(node => node == "far"));
    }

    [Fact]
    public void Each_unused_lease_redirects_one_request()
    {
        for (var client = 0; client < 2; client++)
            Assert.False(Connect("10.1.1.1"));
        Pass(4);

        Assert.Equal([true, true, false], Enumerable.Range(0, 3).Select(_ => Connect("10.1.1.1")));
    }

    [Fact]
    public void A_client_that_only_retries_gets_past_two_unreachable_workers()
    {
        var nodes = new List<string>();
        for (var attempt = 0; attempt < 3; attempt++)
        {
            _manager.Report(3, AWorker("also-far", max: 1000));
            nodes.Add(_manager.Grant(from: "10.1.1.1").Node);
            for (var second = 0; second < 4; second++)
            {
                Pass(1);
                _manager.Report(3, AWorker("also-far", max: 1000));
            }
        }

        Assert.Equal(["also-far", "far", "near"], nodes.Order());
    }

    [Fact]
    public void Clients_that_only_retry_find_the_last_free_connection_slot()
    {
        // The case that was reported: twenty clients that try again each second, one place, and a worker behind a firewall.
        (_near, _places) = (49, 50);
        Report();
        var served = new List<int>();
        for (var second = 0; second < 10; second++)
        {
            for (var client = 0; client < 20; client++)
            {
                if (!served.Contains(client) && Connect($"10.1.1.{client}"))
                    served.Add(client);
            }

            Pass(1);
        }

        Assert.Single(served);
        Assert.Equal(50, _near);
    }

    [Fact]
    public void A_worker_whose_leases_stay_unclaimed_gets_few_clients_and_a_status_note()
    {
        BringIntoDoubt();

        var given = Enumerable.Range(0, 200).Select(_ => _manager.Grant().Node).Count(node => node == "far");

        // One at a time, and then only one request in ten.
        Assert.Equal(1, given);
        var view = _manager.View().Servers.Single(server => server.Node == "far");
        Assert.Equal(ServerState.Up, view.State);
        Assert.Matches(@"^unreached: none of its last \d+ leases was claimed, so it gets only a few clients: can they reach 10\.0\.0\.1:9090\?$", Assert.Single(view.Notes));
        Assert.Empty(_manager.View().Servers.Single(server => server.Node == "near").Notes);
    }

    [Fact]
    public void Status_flags_a_worker_that_never_had_a_client_after_one_unclaimed_lease()
    {
        Assert.False(Connect("10.1.1.1"));
        Pass(4);
        Assert.True(Connect("10.1.1.1"));
        Pass(1);
        Assert.False(Connect("10.1.1.2"));
        Assert.True(Connect("10.1.1.1", "far"));
        Pass(4);

        Assert.Equal(
            "no client yet: no client that was sent to it has connected: can clients reach 10.0.0.1:9090?",
            Assert.Single(_manager.View().Servers.Single(server => server.Node == "far").Notes));
        Assert.Empty(_manager.View().Servers.Single(server => server.Node == "near").Notes);
    }

    [Fact]
    public void A_worker_suspected_to_be_unreachable_still_gets_occasional_clients()
    {
        BringIntoDoubt();
        var tried = 0;
        for (var second = 0; second < 100; second++)
        {
            for (var client = 0; client < 10; client++)
                tried += _manager.Grant().Node == "far" ? 1 : 0;
            Pass(1);
        }

        Assert.InRange(tried, 6, 11);
    }

    [Theory]
    [InlineData("claim")]
    [InlineData("client without a lease")]
    [InlineData("client that left again")]
    [InlineData("restart")]
    public void A_connected_client_or_a_restart_clears_the_suspicion_that_a_worker_is_unreachable(string sign)
    {
        BringIntoDoubt();
        _manager.TakeNotices();
        var far = AWorker("far", max: 1000) with { ClientTotal = 0 };
        if (sign == "restart")
            _manager.Close(1);

        _manager.Report(1, sign switch
        {
            "claim" => far with { Leases = ["lease-1"] },
            "client without a lease" => far with { ClientCount = 1, ClientTotal = null },
            "client that left again" => far with { ClientTotal = 1 },
            _ => far,
        });

        Assert.Empty(_manager.View().Servers.Single(server => server.Node == "far").Notes);
        Assert.Equal(sign != "restart", _manager.TakeNotices().OfType<ManagerNotice.ReachableByClients>().Any());
        Assert.Equal("far", _manager.Grant().Node);
    }

    [Fact]
    public void No_worker_is_marked_unreachable_when_no_lease_is_claimed_anywhere()
    {
        // 'allocate --count 100' on the console of a fleet without clients, and a key that is asked for again and again.
        var home = _manager.Grant("user-5").Node;
        for (var second = 0; second < 30; second++)
        {
            for (var request = 0; request < 3; request++)
                _manager.Ask(from: "10.1.1.1");
            Assert.Equal(home, _manager.Grant("user-5", from: "10.1.1.1").Node);
            Pass(1);
        }

        Assert.All(_manager.View().Servers, server => Assert.Empty(server.Notes));
        Assert.DoesNotContain(_manager.TakeNotices(), notice => notice is ManagerNotice.UnreachableByClients);
    }

    [Fact]
    public void A_worker_suspected_to_be_unreachable_gets_all_clients_when_it_is_the_only_one()
    {
        BringIntoDoubt();
        _manager.Close(2);

        Assert.All(Enumerable.Range(0, 20), _ => Assert.Equal("far", _manager.Grant().Node));
        Assert.Equal("far", _manager.Grant("key").Node);
    }

    [Fact]
    public void Keys_move_away_from_a_worker_suspected_to_be_unreachable_and_return_when_it_recovers()
    {
        var key = Enumerable.Range(0, 100).Select(n => $"key-{n}").First(key => _manager.Grant(key).Node == "far");
        Pass(11);
        BringIntoDoubt();
        Assert.True(Enumerable.Range(0, 50).Count(_ => _manager.Grant(key).Node == "far") <= 1);

        _manager.Report(1, AWorker("far", clients: 1));

        Assert.Equal("far", _manager.Grant(key).Node);
    }

    [Fact]
    public void A_server_that_never_reports_leases_is_not_marked_unreachable()
    {
        _manager.Close(1, left: true);
        _manager.Report(3, new ServerReport { Port = 7074 }, PeerKind.CshBBrain);
        for (var second = 0; second < 20; second++)
        {
            Connect("10.1.1.1");
            Pass(1);
        }

        Assert.All(_manager.View().Servers, server => Assert.Empty(server.Notes));
    }

    /// <summary>Clients come until those that were sent to "near" are there and the others are missed.</summary>
    private void BringIntoDoubt()
    {
        for (var second = 0; !_manager.Entry("far").IsSuspect; second++)
        {
            Assert.InRange(second, 0, 20);
            for (var client = 0; client < 3; client++)
                Connect($"10.1.{second}.{client}");
            Connect("10.1.255.1", "far");
            Pass(1);
        }

        Assert.Single(_manager.TakeNotices().OfType<ManagerNotice.UnreachableByClients>());
        Pass(11);
    }

    private bool Connect(string from, params string[] avoid)
    {
        if (_manager.Ask(from: from, avoid: avoid) is not ManagerQueries.AllocationGranted { Node: "near", Lease: var lease })
            return false;
        _claimed.Add(lease);
        _near++;
        return true;
    }

    private void Pass(int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            _manager.Advance(1);
            Report();
            _manager.Tick();
        }
    }

    private void Report()
    {
        if (_manager.State.Registry.Find("far") is not { Presence: not Presence.Linked })
            _manager.Report(1, AWorker("far", max: 1000) with { ClientTotal = 0 });
        _manager.Report(2, AWorker("near", clients: _near, max: _places) with { Leases = [.. _claimed] });
        _claimed.Clear();
    }
}
