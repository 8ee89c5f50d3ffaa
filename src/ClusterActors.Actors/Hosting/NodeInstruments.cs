using System.Diagnostics.Metrics;
using ClusterActors.Actors.Backup;
using ClusterActors.Actors.Exchange;
using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Leadership;
using ClusterActors.Actors.Manager;
using ClusterActors.Actors.Telemetry;
using ClusterActors.Actors.Worker;
using ClusterActors.Actors.Worker.Threads;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Actors.Hosting;

/// <summary>
/// A node's observable instruments, which read existing state on collection. The durations are in <see cref="NodeMetrics"/>. Names and units
/// follow OpenTelemetry's conventions (<c>docs/reference/metrics.md</c>). Attributes have few, fixed values and never identify a client.
/// </summary>
internal static class NodeInstruments
{
    private const string Reason = "clusteractors.reason";
    private const string State = "clusteractors.state";
    private const string Result = "clusteractors.result";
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

    private static readonly (ServerState State, string Name)[] ServerStates =
    [
        (ServerState.Up, "up"),
        (ServerState.Draining, "draining"),
        (ServerState.Late, "late"),
        (ServerState.Unreachable, "unreachable"),
        (ServerState.Gone, "gone"),
    ];

    private static readonly (ReplicaHealth State, string Name)[] ReplicaStates =
        [(ReplicaHealth.InSync, "in_sync"), (ReplicaHealth.CatchingUp, "catching_up"), (ReplicaHealth.Unreachable, "unreachable")];

    private enum ReplicaHealth
    {
        InSync,
        CatchingUp,
        Unreachable,
    }

    /// <summary>Registers the instruments of every node.</summary>
    public static void RegisterNode(Meter meter, NodeFigures node)
    {
        meter.CreateObservableUpDownCounter("clusteractors.output.usage", node.Output, "By", "Total pending output for slow clients and links.");
        meter.CreateObservableUpDownCounter("clusteractors.output.limit", () => node.OutputLimit, "By", "Limit of pending output. Above it, the connections with the most are closed.");
        meter.CreateObservableUpDownCounter("clusteractors.input.usage", node.Input, "By", "Total size of incomplete incoming messages.");
        meter.CreateObservableUpDownCounter("clusteractors.input.limit", () => node.InputLimit, "By", "Limit of incomplete messages. Above it, the connections with the largest and oldest are closed.");
        meter.CreateObservableUpDownCounter("clusteractors.reader_writer.count", node.ReaderWriters, "{thread}", "Event loops.");
        if (node.CertificateExpiry is { } end)
            meter.CreateObservableGauge("clusteractors.certificate.time_left", () => (end() - node.Time.GetUtcNow()).TotalSeconds, "s", "Time until the first client port certificate expires; negative after expiry.");
    }

    /// <summary>Registers a worker's instruments.</summary>
    public static void RegisterWorker(Meter meter, WorkerFigures worker)
    {
        meter.CreateObservableUpDownCounter("clusteractors.client.count", () => worker.Clients.Taken, "{client}", "Connected clients.");
        meter.CreateObservableUpDownCounter("clusteractors.client.limit", () => worker.Clients.Limit, "{client}", "Maximum number of clients (worker.maxClientCount).");
        meter.CreateObservableCounter("clusteractors.client.accepted_connections", () => worker.Total(ClientCount.Accepted), "{connection}", "Accepted client connections.");
        meter.CreateObservableCounter("clusteractors.client.refused_connections", () => Totals(worker, Reason, Refusals), "{connection}", "Refused client connections, by reason.");
        meter.CreateObservableCounter("clusteractors.client.closed_connections", () => Totals(worker, Reason, CloseReasons), "{connection}", "Closed client connections, by reason.");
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
        meter.CreateObservableCounter("clusteractors.handler.failures", () => Failures(worker.Failures), "{failure}", "Handler exceptions, by handler and exception type.");
        meter.CreateObservableUpDownCounter("clusteractors.worker_thread.count", () => worker.Threads.Count, "{thread}", "Worker threads, which run handlers that may block.");
        meter.CreateObservableUpDownCounter("clusteractors.handler.queue.length", () => worker.Threads.Waiting, "{client}", "Clients with messages queued for or running on a worker thread.");
        meter.CreateObservableGauge("clusteractors.worker.draining", () => worker.Readiness.WhyNot is null ? 0 : 1, unit: null, "1 while the worker wants no new clients because it is draining, shutting down or unable to write.");
    }

    /// <summary>Registers the counters of messages between workers that did not take the normal path.</summary>
    public static void RegisterDelivery(Meter meter, DeliveryCounters counters)
    {
        meter.CreateObservableCounter("clusteractors.delivery.refused_messages", () => counters[DeliveryCount.Refused], "{message}", "Sends to groups, users or all workers that returned false.");
        meter.CreateObservableCounter("clusteractors.delivery.resent_messages", () => counters[DeliveryCount.Resent], "{message}", "Messages sent to another worker again after a link was lost.");
        meter.CreateObservableCounter("clusteractors.delivery.dropped_messages", () => counters[DeliveryCount.Dropped], "{message}", "Messages for another worker that were dropped without confirmation.");
        meter.CreateObservableCounter("clusteractors.delivery.gaps", () => counters[DeliveryCount.Gaps], "{gap}", "Gaps in the messages from other workers.");
    }

    /// <summary>Registers a manager's instruments. They report nothing while the node is not a manager.</summary>
    public static void RegisterManager(Meter meter, ManagerFigures manager)
    {
        meter.CreateObservableUpDownCounter<long>("clusteractors.fleet.server.count", () => Servers(manager), "{server}", "Nodes in this manager's registry, by state.");
        meter.CreateObservableUpDownCounter<long>("clusteractors.fleet.client.count", () => IfAny(manager.ClientCount), "{client}", "Clients of all workers that report to this manager.");
        meter.CreateObservableUpDownCounter<long>("clusteractors.fleet.client.limit", () => IfAny(manager.ClientLimit), "{client}", "Total client capacity of the workers that are up.");
        meter.CreateObservableCounter<long>("clusteractors.manager.allocations", () => Allocations(manager), "{allocation}", "Allocation requests, by result.");
        meter.CreateObservableCounter<long>("clusteractors.manager.unclaimed_leases", () => IfAny(manager.UnclaimedLeases), "{lease}", "Reserved connection slots that clients did not claim.");
    }

    /// <summary>Registers a fleet member's leadership instruments.</summary>
    public static void RegisterLeadership(Meter meter, LeadershipGate gate, Readiness readiness)
    {
        meter.CreateObservableGauge("clusteractors.authority.held", () => gate.Epoch is null ? 0 : 1, unit: null, "1 while this node is the leader.");
        meter.CreateObservableGauge("clusteractors.authority.epoch", () => Math.Max(gate.Leader?.Epoch ?? 0, gate.FenceEpoch), unit: null, "Newest leadership epoch known to this node.");
        meter.CreateObservableGauge<long>("clusteractors.authority.can_vote", () => IfAny(CanVote(gate)), unit: null, "1 while this voter can vote. Other nodes report nothing.");
        meter.CreateObservableGauge("clusteractors.node.in_fleet", () => readiness.FleetProblem is null ? 1 : 0, unit: null, "1 while this node passes the fleet checks of /readyz.");
    }

    /// <summary>Registers the instruments of a worker's stores and replicas.</summary>
    public static void RegisterData(Meter meter, OriginStatusTable origins, Func<long> freeBytes)
    {
        meter.CreateObservableUpDownCounter<long>("clusteractors.data.origin.count", () => Origins(origins), "{origin}", "Stores that this worker is the primary of or that originated here, by state.");
        meter.CreateObservableUpDownCounter<long>("clusteractors.data.replica.count", () => Replicas(origins), "{replica}", "Replicas of the stores that this worker is the primary of, by state.");
        meter.CreateObservableUpDownCounter("clusteractors.data.replica.desired", () => Primaries(origins).Sum(origin => (long)origin.Wanted), "{replica}", "Desired number of replicas (backup.copies).");
        meter.CreateObservableGauge("clusteractors.data.replica.lag", () => Lag(origins), "s", "Replication lag of the slowest replica.");
        meter.CreateObservableUpDownCounter("clusteractors.data.filesystem.available", () => Free(() => origins.Disk.FreeBytes ?? freeBytes()), "By", "Free space on the data disk.");
        meter.CreateObservableGauge("clusteractors.data.disk.stalled", () => origins.Disk.Stall is null ? 0 : 1, unit: null, "1 while the data disk does not respond: store.stallTimeout.");
    }

    private static long? CanVote(LeadershipGate gate)
    {
        if (gate.Newest is not { State.IsVoter: true } newest)
            return null;
        return FleetContact.WhyNoVote(newest, gate.Now) is null ? 1 : 0;
    }

    private static IEnumerable<Measurement<long>> Totals(WorkerFigures worker, string attribute, (ClientCount Count, string Value)[] counts) =>
        counts.Select(each => Of(worker.Total(each.Count), attribute, each.Value));

    private static IEnumerable<Measurement<long>> Failures(HandlerFailures failures) => failures.ByType.Select(
        type => new Measurement<long>(type.Value, new("clusteractors.handler.name", failures.Handler), new("error.type", type.Key)));

    private static IEnumerable<Measurement<long>> Servers(ManagerFigures manager) => manager.IsManager
        ? ServerStates.Select(each => Of(manager.ServersIn(each.State), State, each.Name))
        : [];

    private static IEnumerable<Measurement<long>> Allocations(ManagerFigures manager) => manager.IsManager
        ?
        [
            Of(manager.Granted, Result, "granted"),
            Of(manager.WithoutCapacity, Result, "no_capacity"),
            Of(manager.Invalid, Result, "bad_request"),
            Of(manager.WithoutAuthority, Result, "not_authority"),
        ]
        : [];

    private static IEnumerable<Measurement<long>> IfAny(long? value) => value is { } known ? [new Measurement<long>(known)] : [];

    private static IEnumerable<Measurement<long>> Origins(OriginStatusTable origins)
    {
        var counts = origins.Current.CountBy(origin => origin.State).ToDictionary();
        return Enum.GetValues<OriginState>()
            .Where(state => state != OriginState.Unknown)
            .Select(state => Of(counts.GetValueOrDefault(state), State, state.ToWord()));
    }

    private static IEnumerable<Measurement<long>> Replicas(OriginStatusTable origins)
    {
        var counts = Primaries(origins).SelectMany(origin => origin.Copies).CountBy(StateOf).ToDictionary();
        return ReplicaStates.Select(each => Of(counts.GetValueOrDefault(each.State), State, each.Name));
    }

    private static ReplicaHealth StateOf(CopyView copy) => copy switch
    {
        { IsThere: false } => ReplicaHealth.Unreachable,
        { Counts: true } => ReplicaHealth.InSync,
        _ => ReplicaHealth.CatchingUp,
    };

    private static double Lag(OriginStatusTable origins) =>
        Primaries(origins).SelectMany(origin => origin.Copies).Select(copy => copy.BehindMs).DefaultIfEmpty().Max() / 1000.0;

    private static IEnumerable<OriginView> Primaries(OriginStatusTable origins) => origins.Current.Where(origin => origin.State != OriginState.Elsewhere);

    private static IEnumerable<Measurement<long>> Free(Func<long> freeBytes)
    {
        try
        {
            return [new Measurement<long>(freeBytes())];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Report nothing, because zero would mean a full disk.
            return [];
        }
    }

    private static Measurement<long> Of(long value, string attribute, string text) => new(value, new KeyValuePair<string, object?>(attribute, text));
}

/// <summary>The sources of a node's metrics. The functions may be called on any thread.</summary>
internal sealed record NodeFigures
{
    public required TimeProvider Time { get; init; }

    /// <summary>The number of running event loops.</summary>
    public required Func<int> ReaderWriters { get; init; }

    /// <summary>Bytes that wait to be sent.</summary>
    public required Func<long> Output { get; init; }

    /// <summary>Bytes of unfinished messages.</summary>
    public required Func<long> Input { get; init; }

    /// <summary>The limit of <see cref="Output"/>.</summary>
    public required long OutputLimit { get; init; }

    /// <summary>The limit of <see cref="Input"/>.</summary>
    public required long InputLimit { get; init; }

    /// <summary>The earliest expiry of a client port's certificate; null without TLS.</summary>
    public Func<DateTimeOffset>? CertificateExpiry { get; init; }
}

/// <summary>The sources of a worker's metrics. All may be read on any thread.</summary>
/// <param name="Clients">The connection slots.</param>
/// <param name="Total">Sums a counter over all lanes.</param>
/// <param name="Threads">The worker threads.</param>
/// <param name="Failures">The handler's exceptions.</param>
/// <param name="Readiness">Whether new clients are wanted.</param>
internal sealed record WorkerFigures(ConnectionLimit Clients, Func<ClientCount, long> Total, WorkerThreads Threads, HandlerFailures Failures, Readiness Readiness);
