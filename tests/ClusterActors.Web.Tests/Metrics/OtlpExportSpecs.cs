using System.Net;
using System.Text;
using Akka.Actor;
using Akka.Hosting;
using ClusterActors.Actors;
using ClusterActors.Actors.Configuration;
using ClusterActors.TestSupport;
using ClusterActors.Web.Metrics;
using ClusterActors.Web.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.Web.Tests.Metrics;

/// <summary>The export to a collector. These tests change the environment of the process, so they run alone.</summary>
[Collection(nameof(OtlpExportSpecs))]
[CollectionDefinition(nameof(OtlpExportSpecs), DisableParallelization = true)]
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class OtlpExportSpecs : IDisposable
{
    private readonly TemporaryFiles _files = new();
    private readonly HttpListener _collector = new();
    private readonly List<string> _variables = [];

    public OtlpExportSpecs()
    {
        var address = $"http://127.0.0.1:{FreePort.Next()}/";
        _collector.Prefixes.Add(address);
        _collector.Start();
        Set("OTEL_EXPORTER_OTLP_ENDPOINT", address);
        Set("OTEL_EXPORTER_OTLP_PROTOCOL", "http/protobuf");
    }

    public void Dispose()
    {
        _files.Dispose();
        _collector.Close();
        _variables.ForEach(name => Environment.SetEnvironmentVariable(name, null));
    }

    [Fact]
    public async Task Metrics_are_exported_to_the_configured_collector_by_shutdown()
    {
        var sent = await ExportOnceAsync();

        Assert.All(
            ["clusteractors.client.limit", "dotnet.process.cpu.time", "sender", "cluster-actors"],
            part => Assert.Contains(part, sent, StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_environment_names_the_service_and_the_node_id_names_the_instance()
    {
        Set("OTEL_SERVICE_NAME", "corner-shop");
        Set("OTEL_RESOURCE_ATTRIBUTES", "service.instance.id=pod-7,deployment.environment=staging");

        var sent = await ExportOnceAsync();

        Assert.All(["corner-shop", "staging", "sender"], part => Assert.Contains(part, sent, StringComparison.Ordinal));
        Assert.All(["cluster-actors", "pod-7"], part => Assert.DoesNotContain(part, sent, StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_variables_for_metrics_override_the_general_ones()
    {
        Set("OTEL_EXPORTER_OTLP_METRICS_ENDPOINT", $"{_collector.Prefixes.Single()}ingest");
        Set("OTEL_EXPORTER_OTLP_METRICS_PROTOCOL", "http/protobuf");

        Assert.Contains("clusteractors.client.limit", await ExportOnceAsync("/ingest"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_failed_export_is_logged_with_its_cause_and_without_a_stack_trace()
    {
        Set("OTEL_METRIC_EXPORT_INTERVAL", "100");
        using var host = await StartAsync();
        var system = host.Services.GetRequiredService<ActorSystem>();
        var warnings = WarningRecorder.Start(system);

        var request = await _collector.GetContextAsync().WaitAsync(Eventually.Limit);
        request.Response.StatusCode = (int)HttpStatusCode.Unauthorized;
        request.Response.Close();

        await Eventually.HoldsAsync(() => warnings.Any(IsFailure), "the failure is logged");
        Assert.Contains("401", warnings.First(IsFailure), StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", warnings.First(IsFailure), StringComparison.Ordinal);
        _collector.Close();
        await system.Terminate().WaitAsync(Eventually.Limit);

        static bool IsFailure(string line) => line.Contains("The export of metrics to", StringComparison.Ordinal);
    }

    [Fact]
    public async Task With_the_SDK_disabled_a_scrape_gets_the_reason()
    {
        Set("OTEL_SDK_DISABLED", "true");
        await using var node = await WebNode.StartAsync("clustersSwitch=0");

        using var response = await node.SendAsync("GET", "/metrics");

        Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
        Assert.Contains("OTEL_SDK_DISABLED", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    private void Set(string name, string value)
    {
        _variables.Add(name);
        Environment.SetEnvironmentVariable(name, value);
    }

    private async Task<IHost> StartAsync()
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        string[] settings =
        [
            "node=sender", "port=0", "clustersSwitch=off", "worker.handler=echo", $"dataDirectory=\"{_files.Root}\"",
            "akka.stdout-loglevel=OFF", "akka.loglevel=WARNING", "akka.loggers=[]",
        ];
        builder.Services.AddAkka("otlp", akka => akka.AddClusterActors(ConfigurationLoader.Load(null, settings)).AddOtlpExport());
        var host = builder.Build();
        await host.StartAsync().WaitAsync(Eventually.Limit);
        return host;
    }

    private async Task<string> ExportOnceAsync(string path = "/v1/metrics")
    {
        using var host = await StartAsync();
        var end = host.Services.GetRequiredService<ActorSystem>().Terminate();
        var request = await _collector.GetContextAsync().WaitAsync(Eventually.Limit);
        using var body = new MemoryStream();
        await request.Request.InputStream.CopyToAsync(body);
        request.Response.Close();
        await end.WaitAsync(Eventually.Limit);

        Assert.Equal(path, request.Request.Url!.AbsolutePath);
        return Encoding.Latin1.GetString(body.ToArray());
    }
}
