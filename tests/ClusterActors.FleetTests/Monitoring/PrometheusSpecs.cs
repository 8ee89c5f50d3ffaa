using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using ClusterActors.Client;
using ClusterActors.FleetTests.PostgreSql;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.FleetTests.Monitoring;

/// <summary>The shipped dashboard and alerts against a Prometheus that scrapes a web application on PostgreSQL, and a node with a handler.</summary>
public sealed partial class PrometheusSpecs : IAsyncLifetime, IDisposable
{
    /// <summary>A query that must return a number with all of these labels.</summary>
    private sealed record Check(string Source, string Query, string[] Labels);

    private const string ShopJob = "cluster-actors-shop";

    // The rows of the dashboard that the web application alone must fill.
    private static readonly string[] ApplicationRows = ["Application", "Hubs", "Rooms", "Jobs and schedules", "Projections", "Process"];

    private static readonly string Shop = Programs.Published("ClusterActors.MonitoredApp");

    private readonly Stack<IAsyncDisposable> _started = new();
    private readonly DatabaseServer _database = new();
    private readonly TemporaryFiles _files = new();
    private readonly int[] _shopPorts = [FreePort.Next(), FreePort.Next()];
    private readonly ServerAddress _shopManager = new("127.0.0.1", FreePort.Next());

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var each in _started)
            await each.DisposeAsync();
        await _database.DisposeAsync();
    }

    public void Dispose() => _files.Dispose();

    [SkippableFact]
    public async Task Every_query_has_series_faults_raise_their_alerts_and_only_repeated_crashes_raise_one_about_instances()
    {
        Skip.IfNot(Tools.Has("prometheus"), "needs the program prometheus, from the package of that name");
        await _database.CreateAsync();
        var nodePort = FreePort.Next();
        var prometheus = Keep(new PrometheusServer([nodePort], _shopPorts));
        var shop = StartShop("web-0", _shopPorts[0], _shopManager.Port);
        var node = await StartHandlerNodeAsync(nodePort);
        await prometheus.IsReadyAsync();
        await UntilAsync(prometheus, $"clusteractors_node_in_fleet{{job=\"{ShopJob}\"}} == 1 and on (instance) clusteractors_rooms_live", shop);
        await UntilAsync(prometheus, "clusteractors_fleet_data_unserved{job=\"cluster-actors\"} == 0", node);

        var hub = Keep(new HubConnectionBuilder().WithUrl($"http://127.0.0.1:{_shopPorts[0]}/shop").Build());
        await hub.StartAsync();
        await hub.StreamAsChannelAsync<JsonNode>("Watch", "good");
        await Assert.ThrowsAsync<HubException>(() => hub.InvokeAsync("Print", "only-once"));
        var backup = Keep(NodeProcess.Start("backup", "export", Path.Combine(_files.Root, "fleet.backup"), "--manager", node.Manager.ToString()));
        Assert.True(await backup.EndAsync() == 0, backup.Output);

        List<Check> checks = [.. PanelChecks(), .. (await prometheus.RulesAsync()).SelectMany(rule => RuleChecks(rule.Name, rule.Query)), .. FaultChecks()];
        await Eventually.HoldsAsync(
            async () =>
            {
                await MakeTrafficAsync(hub, node);
                foreach (var check in checks.ToList())
                {
                    if ((await prometheus.QueryAsync(check.Query)).Any(series => double.IsFinite(series.Value) && check.Labels.All(series.Labels.ContainsKey)))
                        checks.Remove(check);
                }

                return checks.Count == 0;
            },
            () => $"these queries have a series:\n{string.Join('\n', checks.Select(check => $"{check.Source}: {check.Query}"))}");

        await CrashAsync("web-1");
        await UntilAsync(prometheus, $"clusteractors_fleet_server_crash_streak{{job=\"{ShopJob}\"}} == 1", shop);
        await UntilAsync(prometheus, $"clusteractors_fleet_server_lost{{job=\"{ShopJob}\"}} == 0", shop);

        // A scrape of web-0 that outlasts the short interval makes NodeDown pending until the next one. An alert about web-1 would stay.
        string[] alerts = [];
        await Eventually.HoldsAsync(
            async () => !(alerts = await prometheus.AlertsAsync(ShopJob))
                .Any(name => name is "ClusterActorsNodeDown" or "ClusterActorsInstancesCrash" or "ClusterActorsFleetAlmostFull"),
            () => $"one crash raises no alert about instances: {string.Join(", ", alerts)}");
        Assert.Equal([("web-0", 0)], (await Fleet.ViewAsync(_shopManager))!.Nodes.Select(server => (server.Node, server.Notes.Count)));

        await CrashAsync("web-2");
        await CrashAsync("web-3");
        await UntilAsync(prometheus, "ALERTS{alertname=\"ClusterActorsInstancesCrash\"}", shop);
        Assert.StartsWith("crashes: ", Assert.Single(Assert.Single((await Fleet.ViewAsync(_shopManager))!.Nodes).Notes), StringComparison.Ordinal);
    }

    private static Task UntilAsync(PrometheusServer prometheus, string query, NodeProcess source) =>
        Eventually.HoldsAsync(async () => (await prometheus.QueryAsync(query)).Length > 0, () => $"{query} has a series:\n{source.Output}");

    private static IEnumerable<Check> PanelChecks()
    {
        var row = "";
        foreach (var panel in JsonNode.Parse(File.ReadAllText(PrometheusServer.PathOf("grafana-dashboard.json")))!["panels"]!.AsArray())
        {
            if ((string)panel!["type"]! == "row")
                row = (string)panel["title"]!;
            foreach (var target in panel["targets"]?.AsArray() ?? [])
            {
                string[] legend = [.. LegendLabel().Matches((string)target!["legendFormat"]!).Select(label => label.Value)];
                var query = Interpolate((string)target["expr"]!, ApplicationRows.Contains(row) ? ShopJob : ".*");
                yield return new Check($"{row} / {panel["title"]}", query, legend);
            }
        }
    }

    // A rule has a result only during its fault. A wrong name or label value would keep it silent for ever, so each selector must match.
    private static IEnumerable<Check> RuleChecks(string name, string query) =>
        Selector().Matches(LabelList().Replace(query, "")).Select(selector => new Check(name, selector.Value, []));

    private static IEnumerable<Check> FaultChecks()
    {
        yield return Alert("ClusterActorsHubCallsFail", "clusteractors_hub", "clusteractors_method");
        yield return Alert("ClusterActorsRoomCallsFail", "clusteractors_room_type");
        yield return Alert("ClusterActorsRoomsFail", "clusteractors_room_type", "clusteractors_room_operation");
        yield return Alert("ClusterActorsJobsFail", "clusteractors_room_type");
        yield return Alert("ClusterActorsHandlerFails", "service_instance_id", "error_type");

        // These have failed once, so their counters have never been anything but 1.
        yield return SingleError("Hubs / Errors per second", "clusteractors_method", "Print");
        yield return SingleError("Rooms / Failures per second", "clusteractors_room_type", "receipt");
        yield return SingleError("Rooms / Callers' errors per second", "clusteractors_room_type", "receipt");

        static Check SingleError(string panel, string label, string value) => new(
            $"a single error in {panel}",
            $"({PanelChecks().Single(check => check.Source == panel).Query}) > 0 "
                + $"and on ({label}) label_replace(vector(1), \"{label}\", \"{value}\", \"\", \"\")",
            []);

        static Check Alert(string name, params string[] labels) => new(name, $"ALERTS{{alertname=\"{name}\"}}", labels);
    }

    private static string Interpolate(string query, string job) => query
        .Replace("$__rate_interval_ms", "120000", StringComparison.Ordinal)
        .Replace("$__rate_interval", "120s", StringComparison.Ordinal)
        .Replace("$job", job, StringComparison.Ordinal)
        .Replace("$node", ".+", StringComparison.Ordinal);

    private static async Task MakeTrafficAsync(HubConnection hub, NodeProcess node)
    {
        await hub.InvokeAsync("Add", "good");
        await hub.InvokeAsync("Add", "bad");
        await Assert.ThrowsAsync<HubException>(() => hub.InvokeAsync("CheckOut", "good"));
        await using var client = await TextClient.ConnectAsync(node);
        await client.AskAsync("hello");
        await client.SendAsync("throw");
    }

    [GeneratedRegex(@"(?<=\{\{)\w+(?=\}\})")]
    private static partial Regex LegendLabel();

    [GeneratedRegex(@"\b(by|on) ?\([^)]*\)")]
    private static partial Regex LabelList();

    [GeneratedRegex(@"\b(clusteractors_\w+|up\b)(\{[^}]*\})?")]
    private static partial Regex Selector();

    private T Keep<T>(T started)
        where T : IAsyncDisposable
    {
        _started.Push(started);
        return started;
    }

    private NodeProcess StartShop(string name, int port, int clusterPort) => Keep(NodeProcess.StartTool(
        "dotnet",
        _files.Root,
        Shop,
        $"--Urls=http://127.0.0.1:{port}",
        $"--ConnectionStrings:Fleet=Host=127.0.0.1;Port={_database.Port};Username=postgres;Database=postgres",
        NodeProcess.OfHost($"node={name}"),
        NodeProcess.OfHost("host=127.0.0.1"),
        NodeProcess.OfHost($"clustersPort={clusterPort}"),
        NodeProcess.OfHost("akkaPort=0")));

    private async Task<NodeProcess> StartHandlerNodeAsync(int httpPort)
    {
        using var authority = new TestAuthority();
        using var certificate = authority.Issue();
        var pem = _files.Write("node.pem", $"{certificate.ExportCertificatePem()}\n{TestAuthority.KeyOf(certificate)}");
        int[] ports = [.. new[] { FreePort.Next(), FreePort.Next() }.Order()];
        return Keep(await NodeProcess.RunAsync(
            "node=server", "clustersSwitch=1", "clustersRole=3", "clustersPort=0", "clustersServer=[]", "store.reserve=0", FickleHandler.Setting,
            $"http.port={httpPort}", $"port=[{ports[0]},{ports[1]}]", $"tls.certificate=\"{pem}\"", $"tls.ports.{ports[0]}=off"));
    }

    /// <summary>Starts an instance, and kills it when the fleet has listed it.</summary>
    private async Task CrashAsync(string name)
    {
        var instance = StartShop(name, _shopPorts[1], FreePort.Next());
        await Eventually.HoldsAsync(IsListedAsync, () => $"{name} is listed:\n{instance.Output}");
        instance.Send(Signal.Kill);
        await Eventually.HoldsAsync(async () => !await IsListedAsync(), () => $"{name} is no longer listed");

        async Task<bool> IsListedAsync() => (await Fleet.ViewAsync(_shopManager))?.Nodes.Any(server => server.Node == name) == true;
    }
}
