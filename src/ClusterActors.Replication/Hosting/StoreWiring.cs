using System.Globalization;
using Akka.Actor;
using ClusterActors.Actors;
using ClusterActors.Core;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Gateway;
using ClusterActors.Gateway.Links;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Replication.Replicas;
using ClusterActors.Replication.Rules;
using ClusterActors.Replication.Stores;
using ClusterActors.Store.Files;

namespace ClusterActors.Replication.Hosting;

/// <summary>Connects the stores of a worker to its node.</summary>
internal static class StoreWiring
{
    private const string Workers = "workers";

    public static StoreOptions OptionsOf(NodeContext node) =>
        ToOptions(node.Settings, IsSoleVoter(node), node.Get<OriginStores>(), node.Get<OriginStatusTable>(), node.Startup, node.Time) with
        {
            Gateway = node.GetActor<GatewayActor>(),
            NewFleet = NewFleetOf(node),
            ReplicaLease = node.Find<ReplicaLease>() ?? node.Add(new ReplicaLease(
                node.Settings.Authority.Lease, NodeFolder.PathOf(node.Settings.DataDirectory, node.Settings.Node, ReplicaLease.FileName), node.System.Log)),
        };

    public static NewFleet NewFleetOf(NodeContext node) => node.Find<NewFleet>() ?? node.Add(new NewFleet());

    /// <summary>Returns the route of a link on which a primary may reach this worker's replicas, and records that primary's lease.</summary>
    public static Route StreamTo(IActorRef target, BackupStreamRequest stream, RequestSource source, StoreOptions stores)
    {
        // Only workers can open these two kinds of link.
        if (stream is { LeaseMs: { } lease } and ({ Use: StreamUse.Copy } or { IsShared: true }))
            stores.ReplicaLease?.Note(stream.Node, TimeSpan.FromMilliseconds(lease));
        return StreamTo(target, stream, source);
    }

    /// <summary>Returns the route of a link that offers itself to an actor as a replication stream.</summary>
    public static Route StreamTo(IActorRef target, BackupStreamRequest stream, RequestSource source) =>
        new(target, new PeerLinkEvents.Offered(source.Link, stream.Origin, stream.Use, stream.Node) { FoundedAt = stream.FoundedAt })
        {
            Service = "the backup service",
            Timeout = Route.QueryTimeout,
            ToReply = static answer => answer switch
            {
                PeerLinkCommands.Accept accept => Reply.Done([.. ParametersOf(accept)]),
                PeerLinkCommands.Refuse refuse => ReplyTo(refuse),
                _ => null,
            },
        };

    /// <summary>Whether a stream concerns a local store, and not the fleet store.</summary>
    public static bool IsLocal(BackupStreamRequest stream) => stream.Use != StreamUse.Forward && FleetPartitions.NumberOf(stream.Origin) is null;

    /// <summary>Returns the workers that a refusal names, because they may have the store that its sender lacks.</summary>
    public static IEnumerable<string> WorkersIn(Reply refusal) => (refusal.Find(Workers) ?? "").Split(',').Where(NodeFolder.IsNode);

    /// <summary>Whether a node is the only voter, and other machines can join it. With an empty disk, it cannot tell that its fleet is new.</summary>
    public static bool IsSoleVoter(NodeContext node)
    {
        var gateway = node.Get<GatewaySettings>();
        return MayBeSoleVoter(node.Settings) && VoterNames.Of(gateway, SelfAddress.Of(gateway)) is { Voters.Length: 1, Rank: 0 };
    }

    /// <summary>The part of <see cref="IsSoleVoter"/> that is known before the node starts.</summary>
    public static bool MayBeSoleVoter(NodeSettings settings) =>
        settings is { RunsManager: true, RunsWorker: true, ClustersPort: > 0, IsAdvertisedButLoopbackOnly: false }
        && !NodeSettings.IsLoopback(settings.ClustersHost);

    private static Reply ReplyTo(PeerLinkCommands.Refuse refuse) =>
        Reply.Failed(refuse.Code, refuse.Msg, refuse.Workers is { } workers ? [new Parameter(Workers, string.Join(',', workers))] : []);

    private static IEnumerable<Parameter> ParametersOf(PeerLinkCommands.Accept accept)
    {
        yield return new Parameter("node", accept.Node);
        if (accept.IsShared)
            yield return new Parameter("shared", "1");
        if (accept.Lease is { } lease)
            yield return new Parameter("lease", ((int)lease.TotalMilliseconds).ToString(CultureInfo.InvariantCulture));
    }

    private static StoreOptions ToOptions(
        NodeSettings settings, bool isSoleVoter, OriginStores stores, OriginStatusTable origins, Startup startup, TimeProvider time) => new()
        {
            Node = settings.Node,
            Host = settings.ClustersHost,
            Directory = NodeFolder.PathOf(settings.DataDirectory, settings.Node, ""),
            SegmentBytes = settings.Store.SegmentSize,
            MemoryBytes = settings.Store.Memory,
            ReserveBytes = settings.Store.Reserve,
            StallTimeout = settings.Store.StallTimeout,
            KeepBytes = settings.Backup.Keep,
            ScrubInterval = settings.Backup.ScrubEvery,
            Rules = new BackupRules
            {
                Lease = settings.Authority.Lease,
                Replicas = settings.Backup.Copies,
                Acks = settings.Backup.Acks,
                Degrades = settings.Backup.Degrades,
                IsStandalone = !settings.ClustersSwitch,
                IsSoleVoter = isSoleVoter,
            },
            AdoptAfter = settings.Backup.AdoptAfter,
            Stores = stores,
            Origins = origins,
            Startup = startup,
            FreeBytes = DiskSpace.FreeBytes,
            Time = time,
            Clock = BootClock.Instance,
        };
}
