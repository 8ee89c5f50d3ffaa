using System.Net;
using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Hosting;
using ClusterActors.Actors;
using ClusterActors.Actors.Configuration;
using ClusterActors.Actors.Hosting;
using ClusterActors.Core.Hosting;
using ClusterActors.Gateway;
using ClusterActors.Manager.Hosting;
using ClusterActors.TestSupport;
using ClusterActors.Web.Health;
using ClusterActors.Web.Http;
using ClusterActors.Web.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.Web.Tests.Health;

public sealed class HealthSpecs
{
    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_node_is_ready_until_it_drains()
    {
        await using var node = await WebNode.StartAsync();
        Assert.Equal("ok\n", await node.Client.GetStringAsync(new Uri("/livez", UriKind.Relative)));
        await IsReadyAsync(node);

        Readiness.Of(node.System).SetWorker(new WorkerFacts(IsDrained: true));

        using var response = await node.SendAsync("GET", "/readyz");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        Assert.Equal("this server is draining\n", await response.Content.ReadAsStringAsync());
        Assert.Equal("ok\n", await node.Client.GetStringAsync(new Uri("/livez", UriKind.Relative)));
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Both_probes_fail_while_a_node_ends_because_it_has_lost_an_actor()
    {
        // The shutdown waits for the lost actor for most of this phase.
        await using var node = await WebNode.StartAsync("clustersSwitch=0", "akka.coordinated-shutdown.phases.before-service-unbind.timeout=4s");
        await IsReadyAsync(node);
        var probed = new TaskCompletionSource();
        node.System.OnStop(StopStage.HandOver, "wait-for-the-test", () => probed.Task);

        node.System.ActorSelection("/user/exchange").Tell(PoisonPill.Instance);
        await Eventually.HoldsAsync(() => ActorLostReason.Of(node.System) is not null, "the node is ending");

        using var live = await node.SendAsync("GET", "/livez");
        using var ready = await node.SendAsync("GET", "/readyz");
        probed.SetResult();
        Assert.Equal((HttpStatusCode.ServiceUnavailable, HttpStatusCode.ServiceUnavailable), (live.StatusCode, ready.StatusCode));
        Assert.StartsWith("the actor /user/exchange has stopped", await live.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        await node.System.WhenTerminated.WaitAsync(Eventually.Limit);
    }

    [Fact]
    public async Task Readiness_reports_unopened_ports_and_the_reason_for_the_wait()
    {
        await using var node = await WebNode.StartAsync("clustersSwitch=0");
        var (startup, readiness) = (new Startup(clusterPort: true, businessPorts: 1), Readiness.Of(node.System));
        Assert.Equal(["not all ports are open yet"], HealthEndpoints.WhyNotReady(startup, readiness));
        (startup.WaitsFor, readiness.FleetProblem) = ("the copies do not answer", "no");
        Assert.Equal(["the client ports are not open yet: the copies do not answer", "no"], HealthEndpoints.WhyNotReady(startup, readiness));
        startup.ClusterPortOpened(1);
        startup.BusinessPortOpened(0, 2);
        readiness.FleetProblem = null;
        Assert.Empty(HealthEndpoints.WhyNotReady(startup, readiness));
    }

    [Theory]
    [InlineData(1, "")]
    [InlineData(2, "0")]
    [InlineData(3, "0")]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_node_that_reaches_no_other_node_is_live_but_not_ready(int role, string canVote)
    {
        var ports = Enumerable.Range(0, 3).Select(_ => FreePort.Next()).ToList();
        await using var node = await WebNode.StartAsync(
            $"clustersRole={role}", $"clustersPort={(role == 1 ? 0 : ports[0])}", $"clustersServer=[{string.Join(',', ports.Select(port => $"\"127.0.0.1:{port}\""))}]");

        await Eventually.HoldsAsync(() => Readiness.Of(node.System).FleetProblem != FleetContact.NotJoined, "the first check has run");

        using var response = await node.SendAsync("GET", "/readyz");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        Assert.Contains("cannot reach a majority of the voters", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        var metrics = await node.Client.GetStringAsync(new Uri("/metrics", UriKind.Relative));
        Assert.Matches(@"\nclusteractors_node_in_fleet\S* 0", metrics);
        Assert.Equal(canVote, Regex.Match(metrics, @"\nclusteractors_authority_can_vote\S* (\d)").Groups[1].Value);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_node_is_live_while_a_hosted_service_of_its_handler_starts()
    {
        var (port, started) = (FreePort.Next(), new TaskCompletionSource());
        var settings = ConfigurationLoader.Load(null, ["clustersSwitch=0", "port=0", $"http.port={port}", "akka.stdout-loglevel=OFF", "akka.loggers=[]"]);
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        var handler = HandlerServices.OfTest<EchoHandler>(TimeProvider.System, services => services.AddHostedService(_ => new SlowService(started.Task)));
        builder.Services.AddAkka("web", akka => akka
            .AddNode(settings.Settings, new Startup(clusterPort: false, businessPorts: 1), handler, TimeProvider.System, settings.Akka).AddClusterActorsHttp());
        using var host = builder.Build();
        var system = host.Services.GetRequiredService<ActorSystem>();
        var starting = host.StartAsync();

        await Eventually.HoldsAsync(() => NodeParts.Find<HttpPort>(system) is not null, "the HTTP port is on its way");
        using var client = new HttpClient { BaseAddress = await HttpPort.AddressIn(system).WaitAsync(Eventually.Limit) };
        Assert.Equal("ok\n", await client.GetStringAsync(new Uri("/livez", UriKind.Relative)));
        using var response = await client.GetAsync(new Uri("/readyz", UriKind.Relative));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);

        started.SetResult();
        await starting.WaitAsync(Eventually.Limit);
        await host.StopAsync().WaitAsync(Eventually.Limit);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task The_node_starts_on_another_HTTP_port_if_the_configured_port_is_in_use()
    {
        using var taken = TcpPort.Open();
        await using var node = await WebNode.StartAsync($"http.port={taken.Port}");

        Assert.NotEqual(taken.Port, node.Client.BaseAddress!.Port);
        await IsReadyAsync(node);
    }

    private static async Task IsReadyAsync(WebNode node)
    {
        await Eventually.EqualsAsync(null, () => Readiness.Of(node.System).FleetProblem, "the problem with the fleet");
        Assert.Equal("ok\n", await node.Client.GetStringAsync(new Uri("/readyz", UriKind.Relative)));
    }

    private sealed class SlowService(Task started) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => started;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
