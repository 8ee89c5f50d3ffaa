using System.Buffers;
using System.Globalization;
using Akka.Actor;
using ClusterActors.Actors.Leadership;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Messages;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Actors.Gateway.Links;

/// <summary>
/// Carries a link's requests for registers (PROTOCOL.md section 4.8) to the authority of this node, and the answers back as they come: the link is read
/// meanwhile, since the voters' answers may come on it.
/// </summary>
/// <param name="authority">Has the registers.</param>
/// <param name="gate">Says whether an answer may still leave.</param>
internal sealed class RegisterRequestHandler(IActorRef? authority, LeadershipGate gate)
{
    private const int MostOpen = 64;

    private int _open;

    /// <summary>
    /// Whether another living server has the node id of this one and was here first. Registers say who owns which data, and go by node ids: the second would take the first one's.
    /// </summary>
    public bool IsSecond { get; set; }

    /// <summary>Takes a request.</summary>
    /// <param name="request">What is asked.</param>
    /// <param name="self">The link's actor.</param>
    /// <returns>The reply to one that is not for here; <see langword="null"/>: it comes later.</returns>
    public Reply? Ask(RegisterRequest request, IActorRef self)
    {
        if (WhyNot(request) is { } refusal)
            return refusal with { Seq = request.Seq };
        _open++;
        authority!.Tell(new LeadershipQueries.Register(request), self);
        return null;
    }

    /// <summary>The reply to a request. It takes the last look before it leaves: this process may have slept since it was decided.</summary>
    public Reply Answer(LeadershipQueries.RegisterAnswer answer)
    {
        _open--;
        return answer.Epoch is null || gate.MayAct(answer.Epoch) ? answer.Reply : LeadershipReplies.Interrupted(answer.Reply.Seq);
    }

    private Reply? WhyNot(RegisterRequest request) => request switch
    {
        { Seq: null } => Reply.Failed(FailureCode.BadRequest, "action 48 needs seq: its replies come in any order"),
        { Value: not null } when IsSecond => Reply.Failed(FailureCode.DuplicateNode, "another server has this one's name (node) and was here first, so its data is not this one's to take over"),
        _ when _open >= MostOpen => Reply.Failed(FailureCode.NoCapacity, $"{MostOpen} requests of this link wait for registers; wait for their answers first"),
        _ => null,
    };
}

/// <summary>Answers a connection's questions which Akka.Cluster lives (PROTOCOL.md section 4.7), and hands on what they tell.</summary>
internal sealed class ClusterRequestHandler(RequestContext context)
{
    // A question comes once a second. What comes faster is answered, and is no news.
    private static readonly TimeSpan Spacing = TimeSpan.FromMilliseconds(500);

    private long? _toldAt;

    /// <summary>Writes the answer, which is at hand.</summary>
    public void Answer(ClusterQuery query, LinkId link, IBufferWriter<byte> output)
    {
        output.WriteMessage((context.Cluster?.Current ?? ClusterAnswer.None).ToReply(query.Seq));
        if (query.Known.Count == 0 || (_toldAt is { } at && context.Time.GetElapsedTime(at) < Spacing))
            return;
        _toldAt = context.Time.GetTimestamp();
        context.Gateway.Tell(new GatewayEvents.ClusterTold(link, query.Known), Akka.Actor.ActorRefs.NoSender);
    }
}
