using System.Diagnostics.Metrics;

namespace ClusterActors.Core.Telemetry;

/// <summary>
/// Helpers for observable instruments, which read existing state on collection. Names and units follow OpenTelemetry's
/// conventions (<c>docs/reference/metrics.md</c>). Attributes have few, fixed values and never identify a client.
/// </summary>
internal static class Measurements
{
    public const string Reason = "clusteractors.reason";
    public const string State = "clusteractors.state";
    public const string Result = "clusteractors.result";

    public static Measurement<long> Of(long value, string attribute, string text) => new(value, new KeyValuePair<string, object?>(attribute, text));

    public static IEnumerable<Measurement<long>> IfAny(long? value) => value is { } known ? [new Measurement<long>(known)] : [];
}
