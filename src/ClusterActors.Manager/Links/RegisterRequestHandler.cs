using Akka.Actor;
using ClusterActors.Gateway.Links;
using ClusterActors.Manager.Leadership;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Links;

/// <summary>
/// Passes a link's register requests to this node's leadership actor (PROTOCOL.md section 4.8), and returns the replies
/// as they complete. Reading continues meanwhile, because the voters' replies may arrive on the same link.
/// </summary>
internal sealed class RegisterRequestHandler(IActorRef? authority, LeadershipGate gate)
{
    private const int MaxPending = 64;

    private int _open;

    /// <summary>
    /// Whether an earlier live server has the peer's node id. Registers name primaries by node id, so the peer would take
    /// over that server's data.
    /// </summary>
    public bool IsSecond { get; set; }

    /// <summary>Forwards a request and returns null, or returns its refusal.</summary>
    public Reply? Ask(RegisterRequest request, IActorRef self)
    {
        if (GetRefusal(request) is { } refusal)
            return refusal with { Seq = request.Seq };
        _open++;
        authority!.Tell(new LeadershipQueries.Register(request), self);
        return null;
    }

    /// <summary>
    /// Returns the reply. Checks leadership again, because the process may have been paused since the decision.
    /// </summary>
    public Reply Answer(LeadershipQueries.RegisterAnswer answer)
    {
        _open--;
        return answer.Epoch is null || gate.MayAct(answer.Epoch) ? answer.Reply : LeadershipReplies.Interrupted(answer.Reply.Seq);
    }

    private Reply? GetRefusal(RegisterRequest request) => request switch
    {
        _ when authority is null => Reply.Failed(FailureCode.NotAuthorized, LinkAuthenticator.NoRegisters),
        { Seq: null } => Reply.Failed(FailureCode.BadRequest, "action 48 needs seq: its replies come in any order"),
        { Value: not null } when IsSecond =>
            Reply.Failed(FailureCode.DuplicateNode, "another server already uses this name (node), so this server cannot take over its data"),
        _ when _open >= MaxPending =>
            Reply.Failed(FailureCode.NoCapacity, $"{MaxPending} register requests of this link are already pending; wait for their replies"),
        _ => null,
    };
}
