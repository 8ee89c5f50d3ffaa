using System.Diagnostics.Metrics;
using ClusterActors.Protocol.Messages;
using ClusterActors.Replication.Stores;
using static ClusterActors.Core.Telemetry.Measurements;

namespace ClusterActors.Replication.Hosting;

/// <summary>The observable instruments of a worker's local stores and replicas.</summary>
internal static class StoreInstruments
{
    private static readonly (ReplicaHealth State, string Name)[] ReplicaStates =
        [(ReplicaHealth.InSync, "in_sync"), (ReplicaHealth.CatchingUp, "catching_up"), (ReplicaHealth.Unreachable, "unreachable")];

    private enum ReplicaHealth
    {
        InSync,
        CatchingUp,
        Unreachable,
    }

    /// <summary>Registers the instruments of a worker's stores and replicas.</summary>
    public static void RegisterData(Meter meter, OriginStatusTable origins)
    {
        meter.CreateObservableUpDownCounter<long>(
            "clusteractors.data.origin.count",
            () => Origins(origins), "{origin}", "Stores that this worker is the primary of or that originated here, by state.");
        meter.CreateObservableUpDownCounter<long>(
            "clusteractors.data.replica.count", () => Replicas(origins), "{replica}", "Replicas of the stores that this worker is the primary of, by state.");
        meter.CreateObservableUpDownCounter(
            "clusteractors.data.replica.desired",
            () => Primaries(origins).Sum(origin => (long)origin.Wanted), "{replica}", "Desired number of replicas (backup.copies).");
        meter.CreateObservableGauge("clusteractors.data.replica.lag", () => Lag(origins), "s", "Replication lag of the slowest replica.");
    }

    /// <summary>Registers the instruments of a worker's data disk.</summary>
    public static void RegisterDisk(Meter meter, OriginStatusTable origins, Func<long> freeBytes)
    {
        meter.CreateObservableUpDownCounter(
            "clusteractors.data.filesystem.available", () => Free(() => origins.Disk.FreeBytes ?? freeBytes()), "By", "Free space on the data disk.");
        meter.CreateObservableGauge(
            "clusteractors.data.disk.stalled",
            () => origins.Disk.Stall is null ? 0 : 1, unit: null, "1 while the data disk does not respond: store.stallTimeout.");
    }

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
}
