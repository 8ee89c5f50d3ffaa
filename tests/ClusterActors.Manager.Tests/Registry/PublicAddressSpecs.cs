using ClusterActors.Protocol.Messages;
using static ClusterActors.Manager.Registry.ManagerQueries;
using static ClusterActors.Manager.Tests.Registry.ManagerDriver;

namespace ClusterActors.Manager.Tests.Registry;

/// <summary>Where clients from outside are sent.</summary>
public class PublicAddressSpecs
{
    private static readonly Allocate Secure = new(null, false) { IsSecure = true };

    private readonly ManagerDriver _manager = new();

    private static ServerReport Mixed(string node) => AWorker(node) with
    {
        Ports = [7070, 8443, 8444],
        Urls = ["ws://chat.example.com:7070/", "wss://chat.example.com:8443/", "wss://chat.example.com:8444/"],
    };

    [Fact]
    public void An_allocation_returns_the_URL_that_matches_its_port()
    {
        _manager.Report(1, Mixed("a"));

        var granted = Enumerable.Range(0, 6).Select(_ => _manager.Grant()).ToArray();

        Assert.Equal([7070, 8443, 8444], granted.Select(one => one.Port).Distinct().Order());
        Assert.All(granted, one => Assert.Contains($":{one.Port}/", one.Url, StringComparison.Ordinal));
    }

    [Fact]
    public void A_client_that_requires_TLS_gets_only_TLS_ports()
    {
        _manager.Report(1, Mixed("a"));
        _manager.Report(2, AWorker("b"));

        var granted = Enumerable.Range(0, 8).Select(_ => Assert.IsType<AllocationGranted>(_manager.Ask(Secure))).ToArray();

        Assert.All(granted, one => Assert.Equal("a", one.Node));
        Assert.Equal([8443, 8444], granted.Select(one => one.Port).Distinct().Order());
        Assert.All(granted, one => Assert.StartsWith("wss://", one.Url, StringComparison.Ordinal));
    }

    [Fact]
    public void The_refusal_names_the_settings_when_no_worker_has_TLS()
    {
        _manager.Report(1, AWorker("a"));

        var refused = Assert.IsType<AllocationRefused>(_manager.Ask(Secure));

        Assert.Equal("no worker can accept a client that requires TLS: a has no TLS port (set tls or publicAddress on the worker)", refused.Message);
    }

    [Fact]
    public void A_TLS_request_for_a_store_is_refused_when_its_primary_has_no_TLS()
    {
        _manager.Report(1, AWorker("a") with { Origins = [new OriginView("a", OriginState.Serving)] });

        Assert.IsType<AllocationRefused>(_manager.Ask(Secure with { Origin = "a" }));
    }

    [Fact]
    public void URLs_that_do_not_match_the_reported_ports_are_ignored()
    {
        _manager.Report(1, AWorker("a") with { Ports = [7070, 7071], Urls = ["wss://chat.example.com/"] });

        Assert.Null(_manager.Grant().Url);
    }
}
