using System.Buffers;
using System.Globalization;
using Akka.Actor;
using ClusterActors.Gateway;
using ClusterActors.Gateway.Links;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Registry;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Links;

/// <summary>Routes requests to this node's manager and leadership actor, and to other actors that serve only on the leader.</summary>
/// <param name="links">The manager and its leadership.</param>
/// <param name="settings">The gateway's settings.</param>
/// <param name="gateway">Passes allocations on to the leader.</param>
internal sealed class ManagerRoutes(ManagerLinks links, GatewaySettings settings, IActorRef gateway)
{
    private sealed record ViewRoute(Route Plain) : Route(Plain)
    {
        // The view of a large fleet is written without building a reply first.
        public override bool TryWrite(object answer, Message request, IBufferWriter<byte> output)
        {
            if (answer is not ManagerQueries.FleetView view)
                return base.TryWrite(answer, request, output);
            output.WriteView(ManagerReplies.Of(view), request.Seq);
            return true;
        }
    }

    private sealed record AllocationRoute(Route Plain, ManagerRoutes Owner, AllocateRequest Request, RequestSource Source) : Route(Plain)
    {
        // A client, especially a browser, cannot follow a redirect to the leader's cluster port.
        public override bool TryForward(object answer)
        {
            if (answer is not ManagerQueries.NotAuthority || Source.IsClusterPort)
                return false;
            Owner.AskLeader(Request, Source.Link);
            return true;
        }

        public override bool TryWrite(object answer, Message request, IBufferWriter<byte> output)
        {
            if (request.Seq is not null || Owner.CshBBrainAddressIn(answer) is not { } address)
                return base.TryWrite(answer, request, output);
            output.WriteCshBBrainAllocation(address.Ip, address.Port);
            return true;
        }

        // What passed the gate must not stay in a buffer while the process is paused (A4).
        public override bool MustFlush(object answer) => answer is ManagerQueries.AllocationGranted;
    }

    public void AddTo(RequestRoutes routes)
    {
        routes.Add<AllocateRequest>((request, source) => new AllocationRoute(Query(request, ToQuery(request, source.Address)), this, request, source));
        routes.Add<ViewRequest>((request, _) => new ViewRoute(Query(request, new ManagerQueries.ViewFleet { Events = request.Events })));
        routes.Add<WorkersRequest>((request, _) => To(links.Manager.Current, request, new ManagerQueries.ListWorkers(request.Origin)));
        routes.Add<CommandRequest>((request, source) => To(links.Manager.Current, request, new ManagerQueries.Command(request, source.Address)));
        routes.Add<AuthorityMove>((request, source) => OnManager(links.Authority, request, new LeadershipQueries.Move(request, source.Address)));
        routes.Add<VoterChangeRequest>((request, source) => OnManager(links.Authority, request, new LeadershipQueries.ChangeVoters(request, source.Address)));
        routes.Add<ForceAuthorityRequest>((request, source) => To(links.Authority, request, new LeadershipQueries.Force(request, source.Address)));
        routes.Add<ReadmitRequest>((request, source) => To(links.Authority, request, new LeadershipQueries.Readmit(request, source.Address)));
    }

    /// <summary>Returns the route to an actor that answers as the manager does. Without a target, the caller is sent to a manager.</summary>
    public Route To(IActorRef? target, Message request, object question) => target is null
        ? Route.Refuse(NoManager())
        : new Route(target, question) { ToReply = answer => ManagerReplies.Of(answer, request, links.Gate) };

    /// <summary>Like <see cref="To"/>, but only while this node is a manager.</summary>
    public Route OnManager(IActorRef? target, Message request, object question) => To(links.Manager.Current is null ? null : target, request, question);

    private static ManagerQueries.Allocate ToQuery(AllocateRequest request, string from) =>
        new(request.Key, request.Explain) { Origin = request.Origin, Avoid = request.Avoid?.Keys ?? [], IsSecure = request.Secure, From = from };

    private Route Query(Message request, object question) => To(links.Manager.Current, request, question) with { Timeout = Route.QueryTimeout };

    private void AskLeader(AllocateRequest request, IActorRef link) => gateway.Tell(new GatewayCommands.AskAllocation(request), link);

    /// <summary>Returns the allocated address for a CshBBrain reply; null for any other reply.</summary>
    private (string Ip, int Port)? CshBBrainAddressIn(object answer) => answer switch
    {
        _ when !settings.CshBBrainAllocationReplies => null,
        ManagerQueries.AllocationGranted granted when links.Gate.MayAct(granted.Epoch) => (granted.Ip, granted.Port),
        GatewayEvents.AllocationAnswered { Reply: { } reply } when AllocationReply.TryRead(reply, out var allocation, out _) =>
            (allocation!.Ip, allocation.Port),
        _ => null,
    };

    private Reply NoManager()
    {
        if (links.Gate.Leader is not null)
            return LeadershipReplies.NotAuthority(links.Gate);
        return settings.OtherManager is { } other
            ? Reply.Failed(
                FailureCode.NotAuthority,
                $"this server is not a manager; ask {other}",
                new Parameter("ip", other.Host),
                new Parameter("port", other.Port.ToString(CultureInfo.InvariantCulture)),
                new Parameter("epoch", "0"))
            : Reply.Failed(FailureCode.NotAuthority, "this server is not a manager and knows none");
    }
}

/// <summary>Converts the manager's answers to replies (PROTOCOL.md sections 3 and 4).</summary>
internal static class ManagerReplies
{
    /// <summary>Returns the reply with the <c>seq</c> of its request; null if the message is not a result.</summary>
    /// <remarks>It checks leadership again, because the process may have been paused since the decision.</remarks>
    public static Reply? Of(object answer, Message request, LeadershipGate gate)
    {
        var reply = answer switch
        {
            ManagerQueries.AllocationGranted stale when !gate.MayAct(stale.Epoch) => LeadershipReplies.NotAuthority(gate),
            ManagerQueries.NotAuthority => LeadershipReplies.NotAuthority(gate),
            LeadershipQueries.Answer result => result.Reply,
            GatewayEvents.AllocationAnswered answered => answered.Reply ?? LeadershipReplies.NotAuthority(gate),
            ManagerQueries.AllocationGranted granted => Write(granted, request),
            ManagerQueries.AllocationRefused refused => Write(refused, request),
            ManagerQueries.Workers workers =>
                WorkerLists.Write(
                    workers.Settled, workers.Living.Select(one => new LivingWorker(one.Key, one.Value) { IsLeaving = workers.Leaving.Contains(one.Key) })),
            ManagerQueries.FleetView view => Of(view).ToReply(),
            ManagerQueries.CommandAnswer command => command.Reply,
            _ => null,
        };
        return reply is null ? null : reply with { Seq = request.Seq };
    }

    private static Reply Write(ManagerQueries.AllocationGranted granted, Message request) =>
        new AllocationReply(
            granted.Ip,
            granted.Port,
            granted.Node,
            granted.Lease,
            (int)Math.Round(granted.Expires.TotalSeconds),
            Asked(request) ? granted.Explain : null)
        { Epoch = granted.Epoch, Url = granted.Url }.ToReply(request.Seq);

    private static Reply Write(ManagerQueries.AllocationRefused refused, Message request) =>
        (Asked(request)
            ? AllocationReply.Refused(refused.Code, refused.Message, refused.Explain)
            : Reply.Failed(refused.Code, refused.Message)) with
        { Seq = request.Seq };

    /// <summary>Returns the reply to action 9, which may be too large to build as a <see cref="Reply"/>.</summary>
    public static ViewReply Of(ManagerQueries.FleetView view) =>
        new(view.Servers.Length, view.Authority, view.Epoch, view.Manager, view.Servers)
        {
            Holder = view.Holder.Address,
            SinceMs = view.Holder.SinceMs,
            Why = view.Holder.Why,
            Voters = view.Holder.Voters,
            HasDataView = view.HasDataView,
            Events = view.Events,
            Missing = view.Missing,
        };

    private static bool Asked(Message request) => request is AllocateRequest { Explain: true };
}
