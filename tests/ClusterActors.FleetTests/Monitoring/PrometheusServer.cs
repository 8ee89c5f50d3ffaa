using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ClusterActors.FleetTests.Monitoring;

/// <summary>One series of a query's result.</summary>
internal sealed record Series(IReadOnlyDictionary<string, string> Labels, double Value);

/// <summary>A Prometheus with the shipped configuration and rules. Only its targets and its intervals differ.</summary>
internal sealed partial class PrometheusServer : IAsyncDisposable
{
    private readonly TemporaryFiles _files = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri($"http://127.0.0.1:{FreePort.Next()}") };
    private readonly NodeProcess _process;

    /// <param name="nodes">The HTTP ports of the job <c>cluster-actors</c>.</param>
    /// <param name="instances">The ports of the job <c>cluster-actors-shop</c>.</param>
    public PrometheusServer(int[] nodes, int[] instances)
    {
        var targets = new Queue<int[]>([instances, nodes]);
        var config = Targets().Replace(File.ReadAllText(PathOf("prometheus.yml")), _ => Format(targets.Dequeue()))
            .Replace("15s", "1s", StringComparison.Ordinal)
            .Replace("alerts.yml", PathOf("alerts.yml"), StringComparison.Ordinal);
        _process = NodeProcess.StartTool(
            "prometheus",
            _files.Root,
            $"--config.file={_files.Write("prometheus.yml", config)}",
            $"--storage.tsdb.path={_files.Root}/data",
            $"--web.listen-address={_http.BaseAddress.Authority}");

        static string Format(int[] ports) => $"- targets: [{string.Join(", ", ports.Select(port => $"\"127.0.0.1:{port}\""))}]";
    }

    public static string PathOf(string file) => Path.Combine(Repository.Root, "monitoring", file);

    public Task IsReadyAsync() => Eventually.HoldsAsync(
        async () =>
        {
            try
            {
                using var reply = await _http.GetAsync(new Uri("/-/ready", UriKind.Relative));
                return reply.IsSuccessStatusCode;
            }
            catch (HttpRequestException)
            {
                return false;
            }
        },
        () => $"Prometheus is ready:\n{_process.Output}");

    /// <summary>Evaluates a query now. It fails if Prometheus rejects the query.</summary>
    public async Task<Series[]> QueryAsync(string query)
    {
        var data = await GetAsync($"query?query={Uri.EscapeDataString(query)}");
        return
        [
            .. data["result"]!.AsArray().Select(series => new Series(
                series!["metric"]!.AsObject().ToDictionary(label => label.Key, label => (string)label.Value!),
                double.TryParse((string)series["value"]![1]!, CultureInfo.InvariantCulture, out var value) ? value : double.NaN)),
        ];
    }

    /// <summary>Lists the alerts as Prometheus has loaded them.</summary>
    public async Task<(string Name, string Query)[]> RulesAsync() =>
    [
        .. (await GetAsync("rules"))["groups"]!.AsArray()
            .SelectMany(group => group!["rules"]!.AsArray())
            .Select(rule => ((string)rule!["name"]!, (string)rule["query"]!)),
    ];

    /// <summary>Lists the alerts of a job that are pending or firing.</summary>
    public async Task<string[]> AlertsAsync(string job) =>
        [.. (await QueryAsync($"ALERTS{{job=\"{job}\"}}")).Select(alert => alert.Labels["alertname"]).Distinct().Order(StringComparer.Ordinal)];

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        _http.Dispose();
        _files.Dispose();
    }

    [GeneratedRegex(@"(?<=^ +)- targets: \[.*\]", RegexOptions.Multiline)]
    private static partial Regex Targets();

    private async Task<JsonNode> GetAsync(string path)
    {
        using var reply = await _http.GetAsync(new Uri($"/api/v1/{path}", UriKind.Relative));
        var text = await reply.Content.ReadAsStringAsync();
        Assert.True(reply.IsSuccessStatusCode, $"{Uri.UnescapeDataString(path)}: {text}");
        return JsonNode.Parse(text)!["data"]!;
    }
}
