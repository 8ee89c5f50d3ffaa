using ClusterActors.Protocol.Messages;
using static ClusterActors.Manager.Tests.Registry.ManagerDriver;

namespace ClusterActors.Manager.Tests.Registry;

/// <summary>Clients that want the data which began at <c>w-1</c>.</summary>
public class StorePrimariesSpecs
{
    private readonly ManagerDriver _manager = new();

    private static ServerReport With(ServerReport report, OriginState state, string origin = "w-1", string? owner = null, string? why = null) =>
        report with { Origins = [.. report.Origins, new OriginView(origin, state) { Owner = owner, Why = why }] };

    [Fact]
    public void Clients_of_a_store_are_sent_to_its_primary_regardless_of_load_and_key()
    {
        _manager.Report(1, With(AWorker("w-1"), OriginState.Elsewhere, owner: "w-2"));
        _manager.Report(2, With(With(AWorker("w-2", clients: 40), OriginState.Serving, "w-2"), OriginState.Degraded));
        _manager.Report(3, With(AWorker("w-3"), OriginState.Serving, "w-3"));

        for (var i = 0; i < 5; i++)
            Assert.Equal("w-2", _manager.Grant($"key {i}", origin: "w-1").Node);
        Assert.Equal(5, _manager.Entry("w-2").Leases.Count);
        Assert.Equal(
            [("w-1", "does not serve the requested data"), ("w-2", "chosen: it serves the requested data"), ("w-3", "does not serve the requested data")],
            _manager.Grant(explain: true, origin: "w-1").Explain.Select(candidate => (candidate.Node, candidate.Reason)));
    }

    [Fact]
    public void A_primary_that_rejects_writes_is_chosen_only_when_no_writable_primary_exists()
    {
        _manager.Report(1, With(AWorker("w-1"), OriginState.Waiting, owner: "w-1"));
        Assert.Equal("w-1", _manager.Grant(origin: "w-1").Node);

        _manager.Report(2, With(AWorker("w-2"), OriginState.Serving));
        _manager.Report(1, With(AWorker("w-1"), OriginState.Waiting, owner: "w-1"));
        Assert.Equal("w-2", _manager.Grant(origin: "w-1").Node);
    }

    [Fact]
    public void Clients_of_a_store_reach_a_primary_that_drains_only_because_its_own_store_has_moved()
    {
        _manager.Report(2, With(With(AWorker("w-2"), OriginState.Serving, "w-2"), OriginState.Serving) with { Draining = true });
        Refuses("w-2 has the data of w-1 but accepts no clients now: draining: accepts no new clients");

        _manager.Report(2, With(With(AWorker("w-2"), OriginState.Elsewhere, "w-2", owner: "w-3"), OriginState.Serving) with { Draining = true });
        Assert.Equal("w-2", _manager.Grant(origin: "w-1").Node);
        Assert.Equal("no-capacity", _manager.Refusal().Code);
    }

    [Fact]
    public void The_refusal_explains_why_no_primary_is_available()
    {
        Refuses("this manager knows of no store named w-1; 'backup status' lists the stores");

        _manager.Report(1, With(AWorker("w-1"), OriginState.Elsewhere, owner: "w-2"));
        Refuses("w-2 is the primary for w-1 but has not reported that to this manager; see 'backup status w-1'");

        _manager.Report(2, With(AWorker("w-2"), OriginState.Restoring, why: "it asks the copies"));
        Refuses("the data of w-1 is restoring at w-2: it asks the copies; see 'backup status w-1'");

        _manager.Report(2, With(AWorker("w-2", clients: 50), OriginState.Serving));
        Refuses("w-2 has the data of w-1 but accepts no clients now: full (50 of 50)");

        _manager.Close(2);
        Refuses("w-2 has the data of w-1 but accepts no clients now: unreachable for 0.0 s: connection reset; 'backup adopt w-1 --by NODE' moves it to another worker");
    }

    private void Refuses(string sentence)
    {
        var refused = _manager.Refusal(origin: "w-1");
        Assert.Equal(("no-capacity", sentence), (refused.Code, refused.Message));
    }
}
