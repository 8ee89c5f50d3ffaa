using System.Diagnostics.Metrics;
using ClusterActors.Core.Telemetry;
using ClusterActors.Gateway;
using ClusterActors.Worker.Exchange;
using ClusterActors.Worker.Threads;
using static ClusterActors.Core.Telemetry.Measurements;

namespace ClusterActors.Worker.Hosting;

/// <summary>The observable instruments of a worker.</summary>
internal static class WorkerInstruments
{
    private const string Direction = "network.io.direction";

    private static readonly (ClientCount Count, string Reason)[] Refusals =
    [
        (ClientCount.RefusedFull, "full"),
        (ClientCount.RefusedLimit, "limit"),
        (ClientCount.RefusedAdmission, "not_admitted"),
        (ClientCount.RefusedTls, "tls"),
        (ClientCount.RefusedOpening, "bad_request"),
        (ClientCount.RefusedTimeout, "timeout"),
        (ClientCount.RefusedLeaving, "leaving"),
    ];

    private static readonly (ClientCount Count, string Reason)[] CloseReasons =
    [
        (ClientCount.ClosedByClient, "client"),
        (ClientCount.ClosedLost, "lost"),
        (ClientCount.ClosedIdle, "idle"),
        (ClientCount.ClosedSlow, "slow_consumer"),
        (ClientCount.ClosedForMemory, "memory"),
        (ClientCount.ClosedByPolicy, "policy"),
        (ClientCount.ClosedForViolation, "protocol_violation"),
        (ClientCount.ClosedByHandler, "handler"),
        (ClientCount.ClosedForFailure, "handler_failure"),
        (ClientCount.ClosedLeaving, "leaving"),
        (ClientCount.ClosedForGap, "message_gap"),
    ];

    /// <summary>Registers a worker's instruments.</summary>
    public static void RegisterWorker(Meter meter, WorkerMetricSources worker)
    {
        meter.CreateObservableUpDownCounter("clusteractors.client.count", () => worker.Clients.Taken, "{client}", "Connected clients.");
        meter.CreateObservableUpDownCounter(
            "clusteractors.client.limit", () => worker.Clients.Limit, "{client}", "Maximum number of clients (worker.maxClientCount).");
        meter.CreateObservableCounter(
            "clusteractors.client.accepted_connections", () => worker.Total(ClientCount.Accepted), "{connection}", "Accepted client connections.");
        meter.CreateObservableCounter(
            "clusteractors.client.refused_connections", () => Totals(worker, Reason, Refusals), "{connection}", "Refused client connections, by reason.");
        meter.CreateObservableCounter(
            "clusteractors.client.closed_connections", () => Totals(worker, Reason, CloseReasons), "{connection}", "Closed client connections, by reason.");
        meter.CreateObservableCounter(
            "clusteractors.client.messages",
            () => Totals(worker, Direction, [(ClientCount.MessagesReceived, "receive"), (ClientCount.MessagesSent, "transmit")]),
            "{message}",
            "Messages from and to clients. A broadcast counts once per client.");
        meter.CreateObservableCounter(
            "clusteractors.client.io",
            () => Totals(worker, Direction, [(ClientCount.BytesReceived, "receive"), (ClientCount.BytesSent, "transmit")]),
            "By",
            "Uncompressed payload of messages from and to clients, without framing.");
        meter.CreateObservableCounter(
            "clusteractors.handler.failures", () => Failures(worker.Failures), "{failure}", "Handler exceptions, by handler and exception type.");
        meter.CreateObservableUpDownCounter(
            "clusteractors.worker_thread.count", () => worker.Threads.Count, "{thread}", "Worker threads, which run handlers that may block.");
        meter.CreateObservableUpDownCounter(
            "clusteractors.handler.queue.length", () => worker.Threads.Waiting, "{client}", "Clients with messages queued for or running on a worker thread.");
        meter.CreateObservableGauge(
            "clusteractors.worker.draining",
            () => worker.Readiness.NotReadyReason is null ? 0 : 1,
            unit: null,
            "1 while the worker wants no new clients because it is starting, draining, shutting down or unable to write.");
    }

    /// <summary>Registers the counters of messages between workers that did not take the normal path.</summary>
    public static void RegisterDelivery(Meter meter, DeliveryCounters counters)
    {
        meter.CreateObservableCounter(
            "clusteractors.delivery.refused_messages",
            () => counters[DeliveryCount.Refused], "{message}", "Sends to groups, users or all workers that returned false.");
        meter.CreateObservableCounter(
            "clusteractors.delivery.resent_messages",
            () => counters[DeliveryCount.Resent], "{message}", "Messages sent to another worker again after a link was lost.");
        meter.CreateObservableCounter(
            "clusteractors.delivery.dropped_messages",
            () => counters[DeliveryCount.Dropped], "{message}", "Messages for another worker that were dropped without confirmation.");
        meter.CreateObservableCounter("clusteractors.delivery.gaps", () => counters[DeliveryCount.Gaps], "{gap}", "Gaps in the messages from other workers.");
    }

    private static IEnumerable<Measurement<long>> Totals(WorkerMetricSources worker, string attribute, (ClientCount Count, string Value)[] counts) =>
        counts.Select(each => Of(worker.Total(each.Count), attribute, each.Value));

    private static IEnumerable<Measurement<long>> Failures(HandlerFailures failures) => failures.ByType.Select(
        type => new Measurement<long>(type.Value, new("clusteractors.handler.name", failures.Handler), new("error.type", type.Key)));
}

/// <summary>The sources of a worker's metrics. All may be read on any thread.</summary>
/// <param name="Clients">The connection slots.</param>
/// <param name="Total">Sums a counter over all lanes.</param>
/// <param name="Threads">The worker threads.</param>
/// <param name="Failures">The handler's exceptions.</param>
/// <param name="Readiness">Whether new clients are wanted.</param>
internal sealed record WorkerMetricSources(
    ConnectionLimit Clients, Func<ClientCount, long> Total, WorkerThreads Threads, HandlerFailures Failures, Readiness Readiness);
