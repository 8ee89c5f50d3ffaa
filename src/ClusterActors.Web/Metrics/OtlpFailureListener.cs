using System.Diagnostics.Tracing;
using System.Globalization;

namespace ClusterActors.Web.Metrics;

/// <summary>Forwards the warnings and errors of the OTLP exporter, which reports them only to an event source.</summary>
/// <param name="failed">Called on the exporter's thread with the name of the event and a message without a stack trace.</param>
internal sealed class OtlpFailureListener(Action<string, string> failed) : EventListener
{
    private const string Source = "OpenTelemetry-Exporter-OpenTelemetryProtocol";

    protected override void OnEventSourceCreated(EventSource eventSource)
    {
        if (eventSource.Name == Source)
            EnableEvents(eventSource, EventLevel.Warning);
    }

    protected override void OnEventWritten(EventWrittenEventArgs eventData)
    {
        if (eventData is not { Level: EventLevel.Critical or EventLevel.Error or EventLevel.Warning, Message: { } template })
            return;
        object?[] values = [.. eventData.Payload?.Select(FirstLine) ?? []];
        failed(eventData.EventName ?? Source, string.Format(CultureInfo.InvariantCulture, template, values));
    }

    private static string? FirstLine(object? value) => Convert.ToString(value, CultureInfo.InvariantCulture)?.Split('\n', 2)[0].Trim();
}
