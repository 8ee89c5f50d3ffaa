using System.Net;
using System.Text.RegularExpressions;
using ClusterActors.TestSupport;
using ClusterActors.Web.Tests.Harness;

namespace ClusterActors.Web.Tests.Metrics;

/// <summary>What a Prometheus gets that scrapes a node.</summary>
public sealed partial class MetricsEndpointsSpecs
{
    private const string Secret = "a-secret-for-this-test";

    private static Task<string> ScrapeAsync(WebNode node) => node.Client.GetStringAsync(new Uri("/metrics", UriKind.Relative));

    [Fact]
    public async Task A_scrape_has_runtime_metrics_and_earlier_counts_of_only_its_own_node()
    {
        await using var node = await WebNode.StartAsync("worker.maxClientCount=77");
        await using var other = await WebNode.StartAsync("node=node-2");
        using (var wrong = await TcpPeer.ConnectAsync(new IPEndPoint(IPAddress.Loopback, await node.BusinessPortAsync())))
        {
            await wrong.SendAsync("what is this?\r\n\r\n"u8.ToArray());
            await wrong.ReadToEndAsync();
        }

        var text = await ScrapeAsync(node);

        Assert.Contains("\nclusteractors_client_refused_connections_total{clusteractors_reason=\"bad_request\",service_instance_id=\"node-1\"} 1\n", text, StringComparison.Ordinal);
        Assert.Contains("\nclusteractors_client_limit{service_instance_id=\"node-1\"} 77\n", text, StringComparison.Ordinal);
        Assert.Matches("\ndotnet_process_memory_working_set_bytes{[^\n]*} [1-9]", text);
        Assert.DoesNotContain("node-2", text, StringComparison.Ordinal);
        Assert.All(Series().Matches(text).CountBy(series => series.Value), series => Assert.Equal(1, series.Value));
        Assert.Contains("\nclusteractors_client_limit{service_instance_id=\"node-2\"} 10000\n", await ScrapeAsync(other), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_scrape_needs_a_secret_when_anonymous_view_is_off()
    {
        await using var node = await WebNode.StartAsync(
            files => [$"security.secretFile=\"{files.Write("secret", Secret + "\n")}\""], []);

        using var refused = await node.SendAsync("GET", "/metrics");
        Assert.Equal(HttpStatusCode.Unauthorized, refused.StatusCode);
        using var shown = await node.SendAsync("GET", "/metrics", null, $"Authorization: Bearer {Secret}");
        Assert.Equal(HttpStatusCode.OK, shown.StatusCode);
    }

    [GeneratedRegex("^[a-z][^ ]*", RegexOptions.Multiline)]
    private static partial Regex Series();
}
