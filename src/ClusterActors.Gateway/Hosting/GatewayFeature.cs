using System.Diagnostics.Metrics;
using Akka.Actor;
using ClusterActors.Core;
using ClusterActors.Core.Certificates;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Hosting;
using ClusterActors.Core.Telemetry;
using ClusterActors.Gateway.Links;
using ClusterActors.Protocol.Reloading;
using ClusterActors.Transport.Listening;
using ClusterActors.Transport.Loops;
using ClusterActors.Transport.Tls;

namespace ClusterActors.Gateway.Hosting;

/// <summary>Creates the gateway before all features that use it, and lets it listen after they have added their routes.</summary>
internal sealed class GatewayFeature : INodeFeature
{
    // A manager replies within twice the command timeout: once in its queue, once waiting for the worker.
    private static readonly TimeSpan CommandAnswerMargin = TimeSpan.FromSeconds(5);

    public static GatewaySettings ToGateway(NodeSettings settings, LiveSettings live) => new()
    {
        Node = settings.Node,
        Host = settings.Host,
        ClusterHost = settings.ClustersHost,
        ClusterEndpoint = settings.ClustersSwitch ? ListenAddress.Endpoint(settings.ClustersBindAddress, settings.ClustersPort) : null,
        PortalEndpoints = settings.RunsWorker
            ? []
            : [.. settings.Ports.Select(port => ListenAddress.Endpoint(settings.BusinessBindAddress, port))],
        Managers = settings.ClustersSwitch ? settings.ClustersServer : [],
        Witnesses = settings.ClustersSwitch ? settings.ClustersWitness : [],
        IsWorker = settings.RunsWorker,
        IsManager = settings.RunsManager,
        OtherManager = settings.ClustersServer.Count > 0 ? settings.ClustersServer[0] : null,
        Listen = new ListenSettings { Backlog = settings.Connection.Backlog, KeepAlive = settings.Connection.KeepAlive },
        HandshakeTimeout = settings.Connection.HandshakeTimeout,
        MaxHandshakeBytes = settings.Connection.MaxHandshakeBytes,
        MaxHttpHeadBytes = settings.Connection.MaxHttpHeadBytes,
        MaxMessageBytes = settings.Connection.MaxMessageBytes,
        Compresses = settings.Connection.Compression,
        PingAfter = settings.Connection.PingAfter,
        IdleTimeout = settings.Connection.IdleTimeout,
        LinkTimeout = settings.Links.Timeout,
        RedialMin = settings.Links.RedialMin,
        RedialMax = settings.Links.RedialMax,
        CommandAnswerLimit = (settings.Manager.CommandTimeout * 2) + CommandAnswerMargin,
        Page = settings.RunsWorker ? WorkerPage.Of(settings.Worker) : null,
        CurrentOrigins = live.Derive(static current => new OriginPolicy(current.Security.AllowedOrigins, ClientExposure.IsLocal(current))),
        Proxies = TrustedProxies.Of(settings.Security),
        Access = new AccessPolicy(() => live.Current.Security, settings.Compat.Peers),
        ClusterTls = settings.Security.Secret is null ? null : new TlsRole.Listener(OwnCertificate.Create(), TakesPlain: true),
        ClientPortTls = new ClientPortTls(settings.Tls),
        CshBBrainAllocationReplies = settings.Compat.AllocationReply == AllocationReply.CshBBrain,
    };

    public void Start(StartStage stage, NodeContext node)
    {
        if (stage == StartStage.Transport)
            Create(node);
        else if (stage == StartStage.Services)
            StartReloader(node);
        else if (stage == StartStage.Listen)
            node.GetActor<GatewayActor>().Tell(new GatewayCommands.Listen(node.Get<IManagerLinks>()), ActorRefs.NoSender);
    }

    private static void Create(NodeContext node)
    {
        var settings = node.Add(ToGateway(node.Settings, node.Live));
        var health = HealthWatch.Of(node.System);
        health.Add("event loop", new StuckLoops(node.Loops, node.Time).Check, TimeSpan.Zero, isLocal: true);
        health.Add("ports", static () => DescriptorReserve.IsNext() ? $"this node cannot accept connections: {DescriptorReserve.Reason}" : null);
        if (settings.ClientPortTls is { All.Count: > 0 } tls)
        {
            health.Add("certificate", () => tls.All.FirstOrDefault(each => each.Current.End <= node.Time.GetUtcNow()) is { } expired
                ? $"the certificate in {expired.Settings.Certificate} has expired, so clients refuse to connect"
                : null);
            node.System.ActorOf(CertificateActor.Props(tls.All, node.Time), "certificates");
            node.Metrics.Meter.CreateObservableGauge(
                "clusteractors.certificate.time_left",
                () => (tls.All.Min(each => each.Current.End) - node.Time.GetUtcNow()).TotalSeconds,
                "s",
                "Time until the first client port certificate expires; negative after expiry.");
        }

        var readiness = Readiness.Of(node.System);
        node.Metrics.Meter.CreateObservableUpDownCounter(
            "clusteractors.node.impairments",
            () => new[] { CountImpairments(readiness, isLocal: true), CountImpairments(readiness, isLocal: false) },
            "{impairment}",
            "Parts of this node that cannot do their work, by whether other nodes can.");
        var links = new ConnectionLimit(node.Settings.Links.MaxCount) { IdleProbe = new IdleConnectionProbe(node.Loops, node.Time) };
        var portalClients = new ConnectionLimit(node.Settings.Worker.MaxClientCount) { IdleProbe = new IdleConnectionProbe(node.Loops, node.Time) };
        node.Live.Changed += (_, next) => (links.Limit, portalClients.Limit) = (next.Links.MaxCount, next.Worker.MaxClientCount);
        var options = new GatewayOptions(
            settings, node.GetActor<IoActor>(), node.Loops, links, portalClients, node.Add(new RequestRoutes()), node.Startup, node.Time, Random.Shared);
        node.StartActor<GatewayActor>(GatewayActor.Props(options).WithDispatcher(SleepingDispatcher.Name), "gateway");
    }

    private static Measurement<long> CountImpairments(Readiness readiness, bool isLocal) =>
        Measurements.Of(readiness.Impairments.Values.Count(each => each.IsLocal == isLocal), Measurements.State, isLocal ? "not_ready" : "degraded");

    private static void StartReloader(NodeContext node)
    {
        var reloader = node.Live.Reloader = node.System.ActorOf(ReloadActor.Props(node.Live, node.Time), "reload");
        node.Get<RequestRoutes>().Add<ReloadRequest>((request, source) => new Route(reloader, new ReloadOrder(request, source.Address)));
    }
}
