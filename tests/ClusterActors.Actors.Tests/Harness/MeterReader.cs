using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Akka.Actor;
using ClusterActors.Core.Telemetry;

namespace ClusterActors.Actors.Tests.Harness;

/// <summary>Listens to the meter of one node, as an exporter would.</summary>
internal sealed class MeterReader : IDisposable
{
    private readonly MeterListener _listener = new();
    private readonly ConcurrentDictionary<string, double> _values = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, Instrument> _instruments = new(StringComparer.Ordinal);

    public MeterReader(ActorSystem system)
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter.Name != NodeMetrics.MeterName || instrument.Meter.Scope != system)
                return;
            _instruments[instrument.Name] = instrument;
            listener.EnableMeasurementEvents(instrument);
        };
        _listener.SetMeasurementEventCallback<int>((instrument, value, tags, _) => Take(instrument, value, tags));
        _listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Take(instrument, value, tags));
        _listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Take(instrument, value, tags));
        _listener.Start();
    }

    /// <summary>Every instrument of the node, by name.</summary>
    public IReadOnlyDictionary<string, Instrument> Instruments => _instruments;

    /// <summary>The newest value of each series: <c>name</c>, or <c>name value-of-attribute ...</c>; of a histogram how many values were recorded.</summary>
    public IReadOnlyDictionary<string, double> Read()
    {
        _listener.RecordObservableInstruments();
        return _values;
    }

    /// <summary>Waits for a series, without the part of the name that all have, to have a value.</summary>
    public Task ShowsAsync(string series, double value) =>
        Eventually.EqualsAsync(value, () => Read().GetValueOrDefault($"clusteractors.{series}", double.NaN), series);

    public void Dispose() => _listener.Dispose();

    private void Take(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        var series = string.Join(' ', [instrument.Name, .. tags.ToArray().Select(tag => $"{tag.Value}")]);
        if (instrument.IsObservable)
            _values[series] = value;
        else
            _values.AddOrUpdate(series, 1, (_, count) => count + 1);
    }
}
