using System.Diagnostics.Metrics;
using System.Text.RegularExpressions;
using ClusterActors.Core.Telemetry;
using ClusterActors.TestSupport;
using ClusterActors.Web.Tests.Harness;

namespace ClusterActors.Web.Tests.Metrics;

/// <summary>The manual lists every metric and alert, and the Prometheus and Grafana files use only metrics that exist.</summary>
public sealed partial class MonitoringFilesSpecs
{
    private static readonly string[] PartsOfHistograms = ["_bucket", "_sum", "_count"];

    private static readonly string[] Labels =
    [
        "clusteractors_reason", "clusteractors_state", "clusteractors_result", "clusteractors_room_type", "clusteractors_work_kind", "clusteractors_schedule",
        "clusteractors_projection", "clusteractors_hub", "clusteractors_method", "clusteractors_room_operation",
    ];

    [Fact]
    public async Task All_metrics_are_documented_and_alerts_and_dashboards_use_only_existing_metrics()
    {
        // Manager and worker with data and a certificate: such a node has every instrument but those of rooms.
        using var authority = new TestAuthority();
        using var certificate = authority.Issue();
        await using var node = await WebNode.StartAsync(
            files => [$"tls.certificate=\"{files.Write("own.pem", certificate.ExportCertificatePem() + "\n" + TestAuthority.KeyOf(certificate))}\""], ["worker.handler=data", "store.reserve=0"]);
        await using var withRooms = await WebNode.StartWithRoomsAsync();
        var instruments = new List<Instrument>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Name == NodeMetrics.MeterName && instrument.Meter.Scope == (instrument.Name.Contains(".rooms.", StringComparison.Ordinal) ? withRooms : node).System)
                instruments.Add(instrument);
        };
        listener.Start();

        var explained = Explained().Matches(await ReadAsync("docs/reference/metrics.md")).Select(row => $"{row.Groups["name"]}: {row.Groups["type"]}");
        var published = instruments.Select(instrument => $"{instrument.Name}: {PrometheusType(instrument)}{(UnitOf(instrument) is { } unit ? ", " + unit : "")}");
        Assert.Equal(published.Order(StringComparer.Ordinal), explained.Order(StringComparer.Ordinal));

        var names = instruments.SelectMany(PrometheusNames).ToHashSet(StringComparer.Ordinal);
        var scraped = await node.Client.GetStringAsync(new Uri("/metrics", UriKind.Relative));
        Assert.Subset(names, Series().Matches(scraped).Select(series => series.Value).ToHashSet(StringComparer.Ordinal));
        foreach (var file in new[] { "monitoring/alerts.yml", "monitoring/grafana-dashboard.json" })
        {
            var used = Used().Matches(await ReadAsync(file)).Select(name => name.Value).Except(Labels).ToHashSet(StringComparer.Ordinal);
            Assert.NotEmpty(used);
            Assert.Subset(names, used);
        }
    }

    [Fact]
    public async Task Every_alert_is_documented()
    {
        var alerts = (await ReadAsync("monitoring/alerts.yml")).Split("- alert: ")[1..];

        Assert.NotEmpty(alerts);
        Assert.All(alerts, alert => Assert.Matches("\n +description: \"[^\"]", alert));
    }

    private static IEnumerable<string> PrometheusNames(Instrument instrument)
    {
        var name = instrument.Name.Replace('.', '_') + (UnitOf(instrument) is { } unit ? "_" + unit : "");
        return PrometheusType(instrument) switch
        {
            "histogram" => PartsOfHistograms.Select(part => name + part),
            "counter" => [name + "_total"],
            _ => [name],
        };
    }

    private static string PrometheusType(Instrument instrument) => instrument.GetType().Name.Split('`')[0] switch
    {
        "Histogram" => "histogram",
        "Counter" or "ObservableCounter" => "counter",
        _ => "gauge",
    };

    private static string? UnitOf(Instrument instrument) => instrument.Unit switch { "s" => "seconds", "By" => "bytes", _ => null };

    private static Task<string> ReadAsync(string file) => File.ReadAllTextAsync(Path.Combine(Repository.Root, file));

    [GeneratedRegex(@"^\| `(?<name>clusteractors\.[a-z_.]+)` \| (?<type>[^|]+) \|", RegexOptions.Multiline)]
    private static partial Regex Explained();

    [GeneratedRegex(@"^clusteractors_[a-z_]+", RegexOptions.Multiline)]
    private static partial Regex Series();

    [GeneratedRegex(@"\bclusteractors_[a-z_]+")]
    private static partial Regex Used();
}
