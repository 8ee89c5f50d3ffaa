using System.Collections.Concurrent;
using System.Diagnostics;
using ClusterActors.Rooms;
using ClusterActors.TestRooms;
using ClusterActors.TestSupport;
using ClusterActors.Web.Tests.Harness;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace ClusterActors.Web.Tests.Applications;

public sealed class TelemetrySpecs
{
    private sealed class Recorder<T>(Action<T> record) : BaseExporter<T>
        where T : class
    {
        public override ExportResult Export(in Batch<T> batch)
        {
            foreach (var item in batch)
                record(item);
            return ExportResult.Success;
        }
    }

    [Fact]
    public async Task The_hosts_OpenTelemetry_gets_the_nodes_metrics_and_a_room_call_in_the_trace_of_its_request()
    {
        var (metrics, spans) = (new ConcurrentQueue<string>(), new ConcurrentQueue<Activity>());
        await using var app = new WebApp(services => services.AddClusterActors().AddRoom<CounterRoom>().AddOpenTelemetry()
            .WithMetrics(builder => builder.AddMeter("ClusterActors").AddReader(new BaseExportingMetricReader(new Recorder<Metric>(metric => metrics.Enqueue(metric.Name)))))
            .WithTracing(builder => builder.AddSource("Microsoft.AspNetCore", "ClusterActors.Rooms").AddProcessor(new SimpleActivityExportProcessor(new Recorder<Activity>(spans.Enqueue)))));
        app.App.MapGet("/add", async (IRooms rooms) =>
        {
            await rooms.Get<CounterRoom>("traced").CallAsync(new Add(1));
            return Activity.Current!.TraceId.ToString();
        });
        await app.StartAsync();

        var trace = await app.Client.GetStringAsync("/add");

        foreach (var name in new[] { "counter Add", "counter save" })
            await Eventually.HoldsAsync(() => spans.Any(span => span.TraceId.ToString() == trace && span.DisplayName == name), $"the trace has the span {name}");
        Assert.True(app.Get<MeterProvider>().ForceFlush((int)Eventually.Limit.TotalMilliseconds));
        Assert.Contains("clusteractors.store.calls", metrics);
        Assert.Contains(metrics, name => name.StartsWith("clusteractors.room", StringComparison.Ordinal));
    }
}
