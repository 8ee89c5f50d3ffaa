using System.Buffers;
using System.Globalization;
using Akka.Actor;
using ClusterActors.Actors.Leadership;
using ClusterActors.Actors.Manager;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.Protocol.Partitions;
using ClusterActors.Protocol.Reloading;
using ClusterActors.Protocol.Rooms;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Actors.Gateway.Links;

/// <summary>
/// Passes a connection's requests to this node's manager, leadership or backup actor, and writes the replies. It handles
/// one request at a time, so that replies keep their order (PROTOCOL.md section 3).
/// </summary>
internal sealed class ManagerRequestHandler(RequestContext context, Connection connection)
{
    private Message? _open;
    private string? _from;

    /// <summary>Whether a request is pending.</summary>
    public bool IsWaiting => _open is not null;

    /// <summary>The pending request.</summary>
    public Message? Open => _open;

    // The client's address is final only after the handshake.
    private string From => _from ??= connection.Remote.Address.ToString();

    /// <summary>Forwards a request, or replies immediately if it is unknown or this node has no manager.</summary>
    public void Ask(Message request, IActorRef self, IBufferWriter<byte> output)
    {
        var (duty, question) = Question(request, self);
        if (question is null)
        {
            output.WriteMessage(Reply.Failed(FailureCode.UnknownAction, "this request is not served here") with { Seq = request.Seq });
        }
        else if (duty is null)
        {
            output.WriteMessage((request is RoomsRequest ? Membership.LivingCluster.NotAMember : NoManager()) with { Seq = request.Seq });
        }
        else
        {
            _open = request;
            duty.Tell(question, self);
        }
    }

    /// <summary>
    /// Forwards an allocation request from a client port when this node is not the leader. Such a client, especially a
    /// browser, cannot follow a redirect to the leader's cluster port.
    /// </summary>
    /// <returns>False if the request was not forwarded and still needs a reply.</returns>
    public bool TryForwardToLeader(IActorRef self)
    {
        if (context.IsClusterPort || _open is not AllocateRequest allocate)
            return false;
        context.Gateway.Tell(new GatewayCommands.AskAllocation(allocate), self);
        return true;
    }

    /// <summary>Writes the manager's answer as a reply.</summary>
    /// <returns>Whether <paramref name="answer"/> completed the pending request.</returns>
    public bool TryAnswer(object answer, IBufferWriter<byte> output)
    {
        if (_open is not { } request)
            return false;
        if (context.Settings.CshBBrainAllocationReplies && request is AllocateRequest { Seq: null } && AddressIn(answer) is { } address)
            output.WriteCshBBrainAllocation(address.Ip, address.Port);
        else if (answer is ManagerQueries.FleetView view)
            output.WriteView(ManagerReplies.Of(view), request.Seq);
        else if (ManagerReplies.Of(answer, request, context.Gate) is { } reply)
            output.WriteMessage(reply);
        else
            return false;

        _open = null;
        return true;
    }

    /// <summary>Fails the pending request with a timeout. A late reply must not be applied to the next request.</summary>
    public void GiveUp(IBufferWriter<byte> output)
    {
        var asked = _open is BackupStreamRequest ? "the backup service" : "the manager";
        output.WriteMessage(Reply.Failed(FailureCode.Timeout, $"{asked} did not answer in time") with { Seq = _open!.Seq });
        _open = null;
    }

    /// <summary>Returns the allocated address for a CshBBrain reply; null for any other reply.</summary>
    private (string Ip, int Port)? AddressIn(object answer) => answer switch
    {
        ManagerQueries.AllocationGranted granted when context.Gate.MayAct(granted.Epoch) => (granted.Ip, granted.Port),
        GatewayEvents.AllocationAnswered { Reply: { } reply } when AllocationReply.TryRead(reply, out var allocation, out _) => (allocation!.Ip, allocation.Port),
        _ => null,
    };

    private (IActorRef? Duty, object? Question) Question(Message request, IActorRef self) => request switch
    {
        BackupStreamRequest stream when StoresOf(stream) is { } stores => (stores, new PeerLinkEvents.Offered(self, stream.Origin, stream.Use, stream.Node)),
        PlacementRequest when context.IsClusterPort => (context.Planner, request),
        InventoryRequest when context.Inventory is not null => (context.Manager.Current is null ? null : context.Inventory, request),
        AuthorityMove move => (context.Manager.Current is null ? null : context.Authority, new LeadershipQueries.Move(move, From)),
        ForceAuthorityRequest force => (context.Authority, new LeadershipQueries.Force(force, From)),
        RoomsRequest => (context.Cluster?.RoomSurveys, request),
        VoterChangeRequest change => (context.Manager.Current is null ? null : context.Authority, new LeadershipQueries.ChangeVoters(change, From)),
        ReloadRequest reload => (context.Settings.Live?.Reloader, new Configuration.ReloadOrder(reload, From)),
        ReadmitRequest readmit => (context.Authority, new LeadershipQueries.Readmit(readmit, From)),
        _ => (context.Manager.Current, ManagerReplies.Question(request, From)),
    };

    private IActorRef? StoresOf(BackupStreamRequest stream) =>
        stream.Use == StreamUse.Forward || FleetPartitions.NumberOf(stream.Origin) is not null ? context.Partitions : context.Backup;

    private Reply NoManager()
    {
        if (context.Gate.Leader is not null)
            return LeadershipReplies.NotAuthority(context.Gate);
        return context.Settings.OtherManager is { } other
            ? Reply.Failed(
                FailureCode.NotAuthority,
                $"this server is not a manager; ask {other}",
                new Parameter("ip", other.Host),
                new Parameter("port", other.Port.ToString(CultureInfo.InvariantCulture)),
                new Parameter("epoch", "0"))
            : Reply.Failed(FailureCode.NotAuthority, "this server is not a manager and knows none");
    }
}

/// <summary>Converts requests to manager queries, and their results to replies (PROTOCOL.md sections 3 and 4).</summary>
internal static class ManagerReplies
{
    /// <summary>
    /// Returns the query, or null if it is not for the manager. <paramref name="from"/> is the caller's IP address.
    /// </summary>
    public static object? Question(Message request, string from) => request switch
    {
        AllocateRequest allocate => new ManagerQueries.Allocate(allocate.Key, allocate.Explain) { Origin = allocate.Origin, Avoid = allocate.Avoid?.Keys ?? [], IsSecure = allocate.Secure, From = from },
        ViewRequest view => new ManagerQueries.ViewFleet { Events = view.Events },
        WorkersRequest workers => new ManagerQueries.ListWorkers(workers.Origin),
        CommandRequest command => new ManagerQueries.Command(command, from),
        _ => null,
    };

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
            ManagerQueries.Workers workers => WorkerLists.Write(workers.Settled, workers.Living.Select(one => new LivingWorker(one.Key, one.Value) { IsLeaving = workers.Leaving.Contains(one.Key) })),
            ManagerQueries.FleetView view => Of(view).ToReply(),
            ManagerQueries.CommandAnswer command => command.Reply,
            Reply rooms when request is RoomsRequest => rooms,
            Reply reloaded when request is ReloadRequest => reloaded,
            PeerLinkCommands.Accept accept => Reply.Done(new Parameter("node", accept.Node)),
            PeerLinkCommands.Refuse refuse => Reply.Failed(refuse.Code, refuse.Msg),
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
        };

    private static bool Asked(Message request) => request is AllocateRequest { Explain: true };
}
