using System.Diagnostics.Metrics;
using ClusterActors.Actors.Backup;
using ClusterActors.Actors.Exchange;
using ClusterActors.Actors.Gateway;
using ClusterActors.Actors.Leadership;
using ClusterActors.Actors.Manager;
using ClusterActors.Actors.Worker;
using ClusterActors.Actors.Worker.Threads;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Actors.Metrics;

/// <summary>
/// What a node shows of itself, beside the durations of <see cref="NodeMetrics"/>: each instrument reads what its part of the node keeps anyway, when somebody looks. Names and
/// units follow OpenTelemetry's semantic conventions; <c>docs/monitoring.md</c> explains them. No attribute tells of a client, and each has a few fixed values.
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

    private static readonly (ClientCount Count, string Reason)[] Ends =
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

    private static readonly (CopyState State, string Name)[] CopyStates =
        [(CopyState.InSync, "in_sync"), (CopyState.CatchingUp, "catching_up"), (CopyState.Unreachable, "unreachable")];

    private enum CopyState
    {
        InSync,
        CatchingUp,
        Unreachable,
    }

    /// <summary>Shows what every node has.</summary>
    public static void ShowNode(Meter meter, NodeFigures node)
    {
        meter.CreateObservableUpDownCounter("clusteractors.output.usage", node.Output, "By", "Output that waits for slow clients and links, all together.");
        meter.CreateObservableUpDownCounter("clusteractors.output.limit", () => node.OutputLimit, "By", "Above this the connections for which the most waits are closed.");
        meter.CreateObservableUpDownCounter("clusteractors.input.usage", node.Input, "By", "Parts of messages that wait for their rest, all together.");
        meter.CreateObservableUpDownCounter("clusteractors.input.limit", () => node.InputLimit, "By", "Above this those that have waited the longest with the most are given up.");
        meter.CreateObservableUpDownCounter("clusteractors.reader_writer.count", node.ReaderWriters, "{thread}", "Threads that read and write connections.");
        if (node.CertificateEnd is { } end)
            meter.CreateObservableGauge("clusteractors.certificate.time_left", () => (end() - node.Time.GetUtcNow()).TotalSeconds, "s", "Time until the first certificate of a business port ends; negative when it has.");
    }

    /// <summary>Shows what a worker has.</summary>
    public static void ShowWorker(Meter meter, WorkerFigures worker)
    {
        meter.CreateObservableUpDownCounter("clusteractors.client.count", () => worker.Clients.Taken, "{client}", "Clients that are connected.");
        meter.CreateObservableUpDownCounter("clusteractors.client.limit", () => worker.Clients.Limit, "{client}", "Clients that may be connected: worker.maxClientCount.");
        meter.CreateObservableCounter("clusteractors.client.accepted_connections", () => worker.Total(ClientCount.Accepted), "{connection}", "Connections of clients that were accepted.");
        meter.CreateObservableCounter("clusteractors.client.refused_connections", () => Totals(worker, Reason, Refusals), "{connection}", "Connections that were refused.");
        meter.CreateObservableCounter("clusteractors.client.closed_connections", () => Totals(worker, Reason, Ends), "{connection}", "Connections of clients that have ended.");
        meter.CreateObservableCounter(
            "clusteractors.client.messages",
            () => Totals(worker, Direction, [(ClientCount.MessagesReceived, "receive"), (ClientCount.MessagesSent, "transmit")]),
            "{message}",
            "Messages of clients and to them; one to all clients counts for each.");
        meter.CreateObservableCounter(
            "clusteractors.client.io",
            () => Totals(worker, Direction, [(ClientCount.BytesReceived, "receive"), (ClientCount.BytesSent, "transmit")]),
            "By",
            "Content of those messages, without frames and compression.");
        meter.CreateObservableCounter("clusteractors.handler.failures", () => Failures(worker.Failures), "{failure}", "Exceptions of business code, by the handler and their type.");
        meter.CreateObservableUpDownCounter("clusteractors.worker_thread.count", () => worker.Threads.Count, "{thread}", "Threads for business code that may block.");
        meter.CreateObservableUpDownCounter("clusteractors.handler.queue.length", () => worker.Threads.Waiting, "{client}", "Clients whose messages wait for a worker thread, or are handled there.");
        meter.CreateObservableGauge("clusteractors.worker.draining", () => worker.Readiness.WhyNot is null ? 0 : 1, unit: null, "1 while no new clients are wanted here: the worker drains, leaves or takes no writes.");
    }

    /// <summary>Shows the messages between workers that did not take the normal path.</summary>
    public static void ShowDelivery(Meter meter, DeliveryCounters counters)
    {
        meter.CreateObservableCounter("clusteractors.delivery.refused_messages", () => counters[DeliveryCount.Refused], "{message}", "Sends to groups, users or all workers that returned false.");
        meter.CreateObservableCounter("clusteractors.delivery.resent_messages", () => counters[DeliveryCount.Resent], "{message}", "Messages sent to another worker again after a link was lost.");
        meter.CreateObservableCounter("clusteractors.delivery.dropped_messages", () => counters[DeliveryCount.Dropped], "{message}", "Messages for another worker that were given up unconfirmed.");
        meter.CreateObservableCounter("clusteractors.delivery.gaps", () => counters[DeliveryCount.Gaps], "{gap}", "Gaps in the messages from other workers.");
    }

    /// <summary>Shows what a manager has; nothing while the node is none.</summary>
    public static void ShowManager(Meter meter, ManagerFigures manager)
    {
        meter.CreateObservableUpDownCounter<long>("clusteractors.fleet.server.count", () => Servers(manager), "{server}", "Servers that this manager knows, by their state.");
        meter.CreateObservableUpDownCounter<long>("clusteractors.fleet.client.count", () => IfAny(manager.ClientCount), "{client}", "Clients of all workers that this manager hears from.");
        meter.CreateObservableUpDownCounter<long>("clusteractors.fleet.client.limit", () => IfAny(manager.ClientLimit), "{client}", "Clients that the workers take which are up.");
        meter.CreateObservableCounter<long>("clusteractors.manager.allocations", () => Allocations(manager), "{allocation}", "Requests for a worker, by what came of them.");
        meter.CreateObservableCounter<long>("clusteractors.manager.unclaimed_leases", () => IfAny(manager.UnclaimedLeases), "{lease}", "Places that clients were given and did not come for.");
    }

    /// <summary>Shows what a member of a fleet knows of management authority.</summary>
    public static void ShowAuthority(Meter meter, LeadershipGate gate)
    {
        meter.CreateObservableGauge("clusteractors.authority.held", () => gate.Epoch is null ? 0 : 1, unit: null, "1 while this node holds management authority.");
        meter.CreateObservableGauge("clusteractors.authority.epoch", () => Math.Max(gate.Holder?.Epoch ?? 0, gate.FenceEpoch), unit: null, "Newest epoch of management authority that this node knows.");
    }

    /// <summary>Shows how the data stands that a worker keeps.</summary>
    /// <param name="meter">Where.</param>
    /// <param name="origins">What is known of the data.</param>
    /// <param name="freeBytes">Free bytes on the disk of the data.</param>
    public static void ShowData(Meter meter, OriginStatusTable origins, Func<long> freeBytes)
    {
        meter.CreateObservableUpDownCounter<long>("clusteractors.data.origin.count", () => Origins(origins), "{origin}", "Bodies of data that this worker owns or that began here, by their state.");
        meter.CreateObservableUpDownCounter<long>("clusteractors.data.replica.count", () => Copies(origins), "{replica}", "Copies on other workers of the data that this one owns.");
        meter.CreateObservableUpDownCounter("clusteractors.data.replica.desired", () => Owned(origins).Sum(origin => (long)origin.Wanted), "{replica}", "Copies that there should be: backup.copies.");
        meter.CreateObservableGauge("clusteractors.data.replica.lag", () => Lag(origins), "s", "For how long the copy that is furthest behind has lacked something.");
        meter.CreateObservableUpDownCounter("clusteractors.data.filesystem.available", () => Free(() => origins.Disk.FreeBytes ?? freeBytes()), "By", "Free space on the disk of the data.");
        meter.CreateObservableGauge("clusteractors.data.disk.stalled", () => origins.Disk.Stall is null ? 0 : 1, unit: null, "1 while the data disk does not respond: store.stallTimeout.");
    }

    private static IEnumerable<Measurement<long>> Totals(WorkerFigures worker, string attribute, (ClientCount Count, string Value)[] counts) =>
        counts.Select(each => Of(worker.Total(each.Count), attribute, each.Value));

    private static IEnumerable<Measurement<long>> Failures(BusinessFailures failures) => failures.ByType.Select(
        type => new Measurement<long>(type.Value, new("clusteractors.handler.name", failures.Handler), new("error.type", type.Key)));

    private static IEnumerable<Measurement<long>> Servers(ManagerFigures manager) => manager.IsThere
        ? ServerStates.Select(each => Of(manager.ServersIn(each.State), State, each.Name))
        : [];

    private static IEnumerable<Measurement<long>> Allocations(ManagerFigures manager) => manager.IsThere
        ?
        [
            Of(manager.Granted, Result, "granted"),
            Of(manager.WithoutCapacity, Result, "no_capacity"),
            Of(manager.Wrong, Result, "bad_request"),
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

    private static IEnumerable<Measurement<long>> Copies(OriginStatusTable origins)
    {
        var counts = Owned(origins).SelectMany(origin => origin.Copies).CountBy(StateOf).ToDictionary();
        return CopyStates.Select(each => Of(counts.GetValueOrDefault(each.State), State, each.Name));
    }

    private static CopyState StateOf(CopyView copy) => copy switch
    {
        { IsThere: false } => CopyState.Unreachable,
        { Counts: true } => CopyState.InSync,
        _ => CopyState.CatchingUp,
    };

    private static double Lag(OriginStatusTable origins) =>
        Owned(origins).SelectMany(origin => origin.Copies).Select(copy => copy.BehindMs).DefaultIfEmpty().Max() / 1000.0;

    private static IEnumerable<OriginView> Owned(OriginStatusTable origins) => origins.Current.Where(origin => origin.State != OriginState.Elsewhere);

    private static IEnumerable<Measurement<long>> Free(Func<long> freeBytes)
    {
        try
        {
            return [new Measurement<long>(freeBytes())];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Not known is not zero.
            return [];
        }
    }

    private static Measurement<long> Of(long value, string attribute, string text) => new(value, new KeyValuePair<string, object?>(attribute, text));
}

/// <summary>Where the figures of a node come from. What is a function may be called on any thread.</summary>
internal sealed record NodeFigures
{
    /// <summary>Clock.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>Reader-writers that run.</summary>
    public required Func<int> ReaderWriters { get; init; }

    /// <summary>Bytes that wait to be sent.</summary>
    public required Func<long> Output { get; init; }

    /// <summary>Bytes of unfinished messages.</summary>
    public required Func<long> Input { get; init; }

    /// <summary>How much output may wait.</summary>
    public required long OutputLimit { get; init; }

    /// <summary>How much there may be of unfinished messages.</summary>
    public required long InputLimit { get; init; }

    /// <summary>When the first certificate of a business port ends; null where none has one.</summary>
    public Func<DateTimeOffset>? CertificateEnd { get; init; }
}

/// <summary>Where the figures of a worker come from. All of it may be read on any thread.</summary>
/// <param name="Clients">The places of clients.</param>
/// <param name="Total">Adds up what was counted of them.</param>
/// <param name="Threads">The worker threads.</param>
/// <param name="Failures">What business code has thrown.</param>
/// <param name="Readiness">Whether new clients are wanted.</param>
internal sealed record WorkerFigures(ConnectionLimit Clients, Func<ClientCount, long> Total, WorkerThreads Threads, BusinessFailures Failures, Readiness Readiness);
