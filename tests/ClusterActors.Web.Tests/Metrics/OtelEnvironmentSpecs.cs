using ClusterActors.Web.Metrics;

namespace ClusterActors.Web.Tests.Metrics;

public sealed class OtelEnvironmentSpecs
{
    private const string Endpoint = "EXPORTER_OTLP_ENDPOINT=http://collector:4317";

    [Theory]
    [InlineData("", null, null)]
    [InlineData(Endpoint, "collector", null)]
    [InlineData(Endpoint + " EXPORTER_OTLP_METRICS_ENDPOINT=https://metrics/v1/metrics", "metrics", null)]
    [InlineData(Endpoint + " METRICS_EXPORTER=none", null, null)]
    [InlineData(Endpoint + " METRICS_EXPORTER=None", null, null)]
    [InlineData(Endpoint + " METRICS_EXPORTER=prometheus", null, null)]
    [InlineData(Endpoint + " METRICS_EXPORTER=prometheus,otlp", "collector", null)]
    [InlineData(Endpoint + " METRICS_EXPORTER=", "collector", null)]
    [InlineData(Endpoint + " METRICS_EXPORTER=console", "collector", "names 'console', which is ignored")]
    [InlineData(Endpoint + " SDK_DISABLED=true", null, null)]
    [InlineData("METRICS_EXPORTER=otlp", null, "OTEL_EXPORTER_OTLP_ENDPOINT is not an http or https URL")]
    [InlineData("EXPORTER_OTLP_ENDPOINT=collector:4317", null, "OTEL_EXPORTER_OTLP_ENDPOINT is not an http or https URL")]
    public void OTEL_environment_variables_select_the_metrics_collector(string variables, string? host, string? warning)
    {
        ArgumentNullException.ThrowIfNull(variables);
        var values = variables.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(pair => pair.Split('='))
            .ToDictionary(pair => $"OTEL_{pair[0]}", pair => pair[1]);
        var warnings = new List<string>();

        var collector = new OtelEnvironment(values.GetValueOrDefault).FindCollector(warnings.Add);

        Assert.Equal(host, collector?.Host);
        if (warning is null)
            Assert.Empty(warnings);
        else
            Assert.Contains(warning, Assert.Single(warnings), StringComparison.Ordinal);
    }
}
