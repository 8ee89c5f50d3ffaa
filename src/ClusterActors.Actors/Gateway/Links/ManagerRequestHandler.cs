using System.Buffers;
using System.Globalization;
using Akka.Actor;
using ClusterActors.Actors.Leadership;
using ClusterActors.Actors.Manager;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Actors.Gateway.Links;

/// <summary>
/// Carries a connection's requests to the manager of this node, its authority or its backups, and the answers back, one at a time so that replies keep the
/// order of the requests (PROTOCOL.md section 3).
/// </summary>
/// <param name="context">Who is asked, and how to answer.</param>
/// <param name="connection">Whose requests they are.</param>
internal sealed class ManagerRequestHandler(RequestContext context, Connection connection)
{
    private Message? _open;
    private string? _from;

    /// <summary>Whether a request waits for its answer.</summary>
    public bool IsWaiting => _open is not null;

    /// <summary>The request that waits.</summary>
    public Message? Open => _open;

    // Known once the connection has said where it comes from, which it does with its opening.
    private string From => _from ??= connection.Remote.Address.ToString();

    /// <summary>Takes a request; writes the answer at once where no manager is needed or there is none.</summary>
    public void Ask(Message request, IActorRef self, IBufferWriter<byte> output)
    {
        var (duty, question) = Question(request, self);
        if (question is null)
        {
            output.WriteMessage(Reply.Failed(FailureCode.UnknownAction, "this request is not served here") with { Seq = request.Seq });
        }
        else if (duty is null)
        {
            output.WriteMessage(NoManager() with { Seq = request.Seq });
        }
        else
        {
            _open = request;
            duty.Tell(question, self);
        }
    }

    /// <summary>
    /// The manager of this node does not hold authority. A client of a business port, a browser above all, cannot follow to the cluster port of the holder: it is
    /// asked for him.
    /// </summary>
    /// <returns>Whether it is; otherwise the client is to be answered.</returns>
    public bool AsksHolder(IActorRef self)
    {
        if (context.IsClusterPort || _open is not AllocateRequest allocate)
            return false;
        context.Gateway.Tell(new GatewayCommands.AskAllocation(allocate), self);
        return true;
    }

    /// <summary>Writes the manager's answer as a reply.</summary>
    /// <returns>Whether <paramref name="answer"/> was one that was waited for.</returns>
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

    /// <summary>Answers the request that waits: nobody did. An answer that comes after all must not reach the next request.</summary>
    public void GiveUp(IBufferWriter<byte> output)
    {
        var asked = _open is BackupStreamRequest ? "what keeps the copies here" : "the manager";
        output.WriteMessage(Reply.Failed(FailureCode.Timeout, $"{asked} did not answer in time") with { Seq = _open!.Seq });
        _open = null;
    }

    /// <summary>Where the client is sent, for the answer in the form of old servers; null for any other answer.</summary>
    private (string Ip, int Port)? AddressIn(object answer) => answer switch
    {
        ManagerQueries.AllocationGranted granted when context.Gate.MayAct(granted.Epoch) => (granted.Ip, granted.Port),
        GatewayEvents.AllocationAnswered { Reply: { } reply } when AllocationReply.TryRead(reply, out var allocation, out _) => (allocation!.Ip, allocation.Port),
        _ => null,
    };

    private (IActorRef? Duty, object? Question) Question(Message request, IActorRef self) => request switch
    {
        BackupStreamRequest stream when context.Backup is not null =>
            (context.Backup, new PeerLinkEvents.Offered(self, stream.Origin, stream.Use, stream.Node)),
        AuthorityMove move => (context.Manager.Current is null ? null : context.Authority, new LeadershipQueries.Move(move, From)),
        ForceAuthorityRequest force => (context.Authority, new LeadershipQueries.Force(force, From)),
        ReadmitRequest readmit => (context.Authority, new LeadershipQueries.Readmit(readmit, From)),
        _ => (context.Manager.Current, ManagerReplies.Question(request, From)),
    };

    private Reply NoManager()
    {
        if (context.Gate.Holder is not null)
            return LeadershipReplies.NotAuthority(context.Gate);
        return context.Settings.OtherManager is { } other
            ? Reply.Failed(
                FailureCode.NotAuthority,
                $"this server is no manager; ask {other}",
                new Parameter("ip", other.Host),
                new Parameter("port", other.Port.ToString(CultureInfo.InvariantCulture)),
                new Parameter("epoch", "0"))
            : Reply.Failed(FailureCode.NotAuthority, "this server is no manager and knows none");
    }
}

/// <summary>What the manager of this node is asked for a request, and its answers as replies (PROTOCOL.md sections 3 and 4).</summary>
internal static class ManagerReplies
{
    /// <summary>The question; <see langword="null"/> for a request that is not for the manager.</summary>
    /// <param name="request">What was asked.</param>
    /// <param name="from">Address of the asker, without its port.</param>
    public static object? Question(Message request, string from) => request switch
    {
        AllocateRequest allocate => new ManagerQueries.Allocate(allocate.Key, allocate.Explain) { Origin = allocate.Origin, Avoid = allocate.Avoid?.Keys ?? [], IsSecure = allocate.Secure, From = from },
        ViewRequest view => new ManagerQueries.ViewFleet { Events = view.Events },
        WorkersRequest workers => new ManagerQueries.ListWorkers(workers.Origin),
        CommandRequest command => new ManagerQueries.Command(command, from),
        _ => null,
    };

    /// <summary>The reply, with the mark of its request; <see langword="null"/> for what is no answer.</summary>
    /// <param name="answer">What the manager, or who was asked in its place, said.</param>
    /// <param name="request">What was asked.</param>
    /// <param name="gate">Takes the last look before it leaves: this process may have slept since it was decided.</param>
    public static Reply? Of(object answer, Message request, LeadershipGate gate)
    {
        var reply = answer switch
        {
            ManagerQueries.AllocationGranted stale when !gate.MayAct(stale.Epoch) => LeadershipReplies.NotAuthority(gate),
            ManagerQueries.NotAuthority => LeadershipReplies.NotAuthority(gate),
            LeadershipQueries.Answer said => said.Reply,
            GatewayEvents.AllocationAnswered answered => answered.Reply ?? LeadershipReplies.NotAuthority(gate),
            ManagerQueries.AllocationGranted granted => Write(granted, request),
            ManagerQueries.AllocationRefused refused => Write(refused, request),
            ManagerQueries.Workers workers => WorkerLists.Write(workers.Settled, workers.Living.Select(one => new LivingWorker(one.Key, one.Value))),
            ManagerQueries.FleetView view => Of(view).ToReply(),
            ManagerQueries.CommandAnswer command => command.Reply,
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

    /// <summary>The answer to action 9, which may be too large to be put into a <see cref="Reply"/> first.</summary>
    public static ViewReply Of(ManagerQueries.FleetView view) =>
        new(view.Servers.Length, view.Authority, view.Epoch, view.Manager, view.Servers)
        {
            Holder = view.Holder.Address,
            SinceMs = view.Holder.SinceMs,
            Why = view.Holder.Why,
            Voters = view.Holder.Voters,
            Events = view.Events,
        };

    private static bool Asked(Message request) => request is AllocateRequest { Explain: true };
}
