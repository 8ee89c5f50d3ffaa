namespace ClusterActors.Web.Metrics;

/// <summary>The standard OpenTelemetry variables that decide whether metrics are exported. The SDK reads all others.</summary>
/// <param name="variable">Returns the value of an environment variable.</param>
internal sealed class OtelEnvironment(Func<string, string?> variable)
{
    private const string Otlp = "otlp";

    // The Prometheus exporter is always available at /metrics.
    private static readonly string[] KnownExporters = [Otlp, "prometheus", "none"];

    /// <summary>The environment of this process.</summary>
    public static OtelEnvironment OfProcess { get; } = new(Environment.GetEnvironmentVariable);

    /// <summary>Whether <c>OTEL_SDK_DISABLED</c> turns off every exporter.</summary>
    public bool IsDisabled => bool.TryParse(Value("OTEL_SDK_DISABLED"), out var disabled) && disabled;

    /// <summary>Decides where metrics are sent by OTLP.</summary>
    /// <param name="warn">Called for each variable that cannot be applied.</param>
    /// <returns>The collector's address, or <see langword="null"/> if nothing is to be sent.</returns>
    public Uri? FindCollector(Action<string> warn)
    {
        if (IsDisabled)
            return null;
        var exporters = (Value("OTEL_METRICS_EXPORTER") ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var unknown in exporters.Except(KnownExporters, StringComparer.OrdinalIgnoreCase))
            warn($"OTEL_METRICS_EXPORTER names '{unknown}', which is ignored. Use otlp, prometheus or none.");
        if (!exporters.Contains(Otlp) && exporters.Overlaps(KnownExporters))
            return null;

        var name = Value("OTEL_EXPORTER_OTLP_METRICS_ENDPOINT") is null ? "OTEL_EXPORTER_OTLP_ENDPOINT" : "OTEL_EXPORTER_OTLP_METRICS_ENDPOINT";
        if (Uri.TryCreate(Value(name), UriKind.Absolute, out var collector) && collector.Scheme is "http" or "https")
            return collector;
        if (Value(name) is not null || exporters.Contains(Otlp))
            warn($"Metrics are not exported, because {name} is not an http or https URL. Use a value such as http://collector:4317.");
        return null;
    }

    private string? Value(string name) => variable(name)?.Trim() is { Length: > 0 } value ? value : null;
}
