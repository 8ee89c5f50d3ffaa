using System.Net;
using Akka.Actor;
using ClusterActors.Actors;
using ClusterActors.Actors.Gateway;
using ClusterActors.TestSupport;
using ClusterActors.Web.Health;
using ClusterActors.Web.Tests.Harness;

namespace ClusterActors.Web.Tests.Health;

public sealed class HealthSpecs
{
    [Fact]
    public async Task A_node_is_ready_until_it_drains()
    {
        await using var node = await WebNode.StartAsync();
        Assert.Equal("ok\n", await node.Client.GetStringAsync(new Uri("/livez", UriKind.Relative)));
        Assert.Equal("ok\n", await node.Client.GetStringAsync(new Uri("/readyz", UriKind.Relative)));

        Readiness.Of(node.System).WhyNot = "this server is draining";

        using var response = await node.SendAsync("GET", "/readyz");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        Assert.Equal("this server is draining\n", await response.Content.ReadAsStringAsync());
        Assert.Equal("ok\n", await node.Client.GetStringAsync(new Uri("/livez", UriKind.Relative)));
    }

    [Fact]
    public void What_is_not_open_yet_is_said_with_what_it_waits_for()
    {
        var startup = new Startup(clusterPort: true, businessPorts: 1);
        Assert.Equal(["not all ports are open yet"], HealthEndpoints.WhyNotReady(startup, null));
        startup.WaitsFor = "the copies do not answer";
        Assert.Equal(["the client ports are not open yet: the copies do not answer", "no"], HealthEndpoints.WhyNotReady(startup, "no"));
        startup.ClusterPortOpened(1);
        startup.BusinessPortOpened(0, 2);
        Assert.Empty(HealthEndpoints.WhyNotReady(startup, null));
    }

    [Fact]
    public async Task A_port_that_is_taken_is_no_reason_not_to_start()
    {
        using var taken = TcpPort.Open();
        await using var node = await WebNode.StartAsync($"http.port={taken.Port}");

        Assert.NotEqual(taken.Port, node.Client.BaseAddress!.Port);
        Assert.Equal("ok\n", await node.Client.GetStringAsync(new Uri("/readyz", UriKind.Relative)));
    }
}
