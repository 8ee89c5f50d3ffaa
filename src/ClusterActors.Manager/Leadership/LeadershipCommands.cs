using System.Collections.Immutable;
using System.Globalization;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Configuration;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Manager.Registry;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Leadership;

/// <summary>Commands for the <see cref="LeadershipActor"/>.</summary>
internal static class LeadershipCommands
{
    /// <summary>
    /// Starts the protocol once the cluster port is open. The sender receives <see cref="GatewayCommands.DialManager"/>.
    /// </summary>
    /// <param name="Name">This node's cluster address, by which all other nodes know it.</param>
    /// <param name="Voters">The cluster addresses of the voters.</param>
    /// <param name="Rank">The zero-based position among the voting managers; null if this node is not one.</param>
    public sealed record Open(string Name, ImmutableArray<string> Voters, int? Rank) : INoSerializationVerificationNeeded;

    /// <summary>
    /// Sends a command on a worker's link if this node may command the worker now. Otherwise the sender receives
    /// <see cref="ManagerEvents.CommandAnswered"/> with the reason. A CshBBrain worker does not support epochs.
    /// </summary>
    public sealed record Order(IActorRef Link, LinkId Id, PeerKind Kind, CommandRequest Request) : INoSerializationVerificationNeeded;

    /// <summary>
    /// Hands leadership over, if this node has it, and starts no more elections. The reply is
    /// <see cref="LeadershipEvents.LeaveCompleted"/>.
    /// </summary>
    public sealed record Leave : INoSerializationVerificationNeeded
    {
        /// <summary>The ids of the nodes that must not become the successor, because they stop too.</summary>
        public IReadOnlyList<string> AlsoStopping { get; init; } = [];
    }
}

/// <summary>Leadership messages for a link to send.</summary>
internal static class PeerNotices
{
    /// <summary>Sends a leadership message. Delivery is not guaranteed.</summary>
    public sealed record Notify(LeadershipMessage Message) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Sends this node's identity and voter status to the peer.</summary>
    public sealed record Introduce(PeerStatus OwnPeerStatus) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>Announces the current or upcoming leader to the peer (action 6).</summary>
    /// <param name="Leader">The leader's cluster address.</param>
    /// <param name="Epoch">The leader's epoch.</param>
    public sealed record Announce(string Leader, long Epoch) : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}

/// <summary>Events from the gateway to the <see cref="LeadershipActor"/>, and from it to other actors.</summary>
internal static class LeadershipEvents
{
    /// <summary>A link that this node dialed is open. <c>Name</c> is the address that was dialed.</summary>
    public sealed record LinkOpened(IActorRef Link, string Name) : INoSerializationVerificationNeeded;

    /// <summary>This server is both manager and worker and has a link to itself.</summary>
    /// <param name="Link">Accepts <see cref="LinkCommands"/> and delivers them to this server.</param>
    public sealed record SelfLinked(IActorRef Link) : INoSerializationVerificationNeeded;

    /// <summary>A server reported its status. <c>Accepted</c> is true if the peer dialed the link.</summary>
    public sealed record StatusReceived(IActorRef Link, bool Accepted, PeerStatus Status) : INoSerializationVerificationNeeded;

    /// <summary>A leadership message arrived on a link.</summary>
    public sealed record MessageReceived(IActorRef Link, LeadershipMessage Message) : INoSerializationVerificationNeeded;

    /// <summary>A manager announced a change of leader (action 6, PROTOCOL.md section 4.5).</summary>
    /// <param name="Leader">The cluster address of the current or designated leader.</param>
    /// <param name="Epoch">The epoch at the time of the announcement.</param>
    public sealed record Moved(string Leader, long Epoch) : INoSerializationVerificationNeeded;

    /// <summary>
    /// Gives the manager the new leader's cluster address, so that it can notify servers that have no other source.
    /// </summary>
    public sealed record LeaderChanged(string Leader, long Epoch, bool IsSelf) : INoSerializationVerificationNeeded;

    /// <summary>The handover has finished or timed out, or this node was not the leader.</summary>
    public sealed record LeaveCompleted : INoSerializationVerificationNeeded;
}

/// <summary>
/// Operator requests about leadership (PROTOCOL.md section 4.5). Each gets exactly one <see cref="Answer"/>. <c>From</c> is
/// the caller's address, for the audit log.
/// </summary>
internal static class LeadershipQueries
{
    /// <summary>Action 6 with a node: makes that server the leader.</summary>
    public sealed record Move(AuthorityMove Request, string From) : INoSerializationVerificationNeeded;

    /// <summary>Action 71: continues with the given voters. The other voters are stopped.</summary>
    public sealed record Force(ForceAuthorityRequest Request, string From) : INoSerializationVerificationNeeded;

    /// <summary>Action 72: readmits this voter after it lost its ballot.</summary>
    public sealed record Readmit(ReadmitRequest Request, string From) : INoSerializationVerificationNeeded;

    /// <summary>Action 110: adds or removes a voter.</summary>
    public sealed record ChangeVoters(VoterChangeRequest Request, string From) : INoSerializationVerificationNeeded;

    /// <summary>
    /// Action 48, sent by a node and not by an operator: reads or changes a register. Gets exactly one
    /// <see cref="RegisterAnswer"/>.
    /// </summary>
    public sealed record Register(RegisterRequest Request) : INoSerializationVerificationNeeded;

    /// <summary>The result of a register request.</summary>
    /// <param name="Reply">Includes the request's <c>Seq</c>.</param>
    /// <param name="Epoch">The reply may be sent only while this node leads this epoch; null if it may always be sent.</param>
    public sealed record RegisterAnswer(Reply Reply, long? Epoch) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    /// <summary>The reply to an operator request, without the request's <c>Seq</c>.</summary>
    public sealed record Answer(Reply Reply) : INoSerializationVerificationNeeded;
}

/// <summary>Error replies to requests that only the leader may serve (PROTOCOL.md section 3).</summary>
internal static class LeadershipReplies
{
    /// <summary><c>not-authority</c>, with the leader's address if another server is known to be the leader.</summary>
    public static Reply NotAuthority(LeadershipGate gate)
    {
        if (gate.Newest is not { } newest)
            return Reply.Failed(FailureCode.NotAuthority, "this server has just started and does not know the leader yet; try again");
        var state = newest.State;
        if (state.Leader is not { } leader || leader.Node == state.Self.Node || !HostAndPort.TryParse(leader.Node, out var address))
            return Reply.Failed(FailureCode.NotAuthority, $"{newest.Node} is not the leader: {NoLeader.Why(newest, gate.Now)}");
        return Reply.Failed(
            FailureCode.NotAuthority,
            $"{newest.Node} is not the leader; send the request to {newest.NodeOf(leader.Node)} at {leader.Node}",
            new Parameter("ip", address.Host),
            new Parameter("port", address.Port.ToString(CultureInfo.InvariantCulture)),
            new Parameter("epoch", leader.Epoch.ToString(CultureInfo.InvariantCulture)));
    }

    /// <summary>
    /// The reply to a register request that was in flight when this node lost leadership. Its outcome is unknown.
    /// </summary>
    public static Reply Interrupted(string? seq)
    {
        const string Words = "this server lost leadership during the request; read the register again to see whether it was changed";
        return Reply.Failed(FailureCode.Timeout, Words) with { Seq = seq };
    }

    /// <summary><c>stale-epoch</c>, with the newest epoch that this worker accepted.</summary>
    public static Reply Stale(LeadershipState state, FenceVerdict verdict, long epoch)
    {
        var fence = state.Fencing?.Fence;
        var reason = verdict switch
        {
            FenceVerdict.Unknown => "this server lost its fence and rejects commands until a majority of the voters has reported the newest epoch",
            FenceVerdict.AnotherLeader => $"epoch {epoch} belongs to {fence?.Leader?.Node ?? "another server"} in another run",
            _ => $"epoch {epoch} is stale; this server accepts commands from {fence?.Leader?.Node ?? "the leader"} at epoch {fence?.Epoch ?? 0}",
        };
        return Reply.Failed(
            FailureCode.StaleEpoch, reason, new Parameter("epoch", (fence?.Epoch ?? 0).ToString(CultureInfo.InvariantCulture)));
    }
}

/// <summary>Another server's newest status, when it arrived, and whether a link to the server is open.</summary>
internal sealed record KnownServer(PeerStatus Status, TimeSpan At, bool IsLinked)
{
    private static readonly TimeSpan MaxStatusAge = TimeSpan.FromSeconds(3);

    public bool IsManager => ServerRole.IsManager(Status.Role);

    public bool IsWorker => ServerRole.IsWorker(Status.Role);

    /// <summary>Whether the server is connected, and its status is recent.</summary>
    public bool IsCurrent(TimeSpan now) => IsLinked && now - At < MaxStatusAge;
}

/// <summary>A voter's self-reported status, for display.</summary>
/// <param name="Promised">The highest epoch it has promised.</param>
/// <param name="Admitted">Whether it may vote and acknowledge.</param>
/// <param name="Silent">The rest of its silent period after a start, or zero.</param>
/// <param name="Lease">The rest of the lease that it granted to <paramref name="Leader"/>, or zero.</param>
/// <param name="Leader">The address to which it last granted a lease; null if it has granted none since it started.</param>
/// <param name="Epoch">The epoch of the newest leader it knows, or 0.</param>
internal sealed record VoterReport(long Promised, bool Admitted, TimeSpan Silent, TimeSpan Lease, string? Leader, long Epoch);

/// <summary>The status that a node sends on every new link, and periodically to the voters. No election depends on it.</summary>
/// <param name="Address">Its advertised cluster address.</param>
/// <param name="Run">The random id of its run.</param>
/// <param name="Set">The voter set that it uses.</param>
/// <param name="Node">Its node id.</param>
/// <param name="Role">1 worker, 2 manager, 3 both.</param>
/// <param name="Workers">How many workers report to it.</param>
/// <param name="Voter">Null if it is not a voter.</param>
internal sealed record PeerStatus(string Address, string Run, VoterSetId Set, string Node, int Role, int Workers, VoterReport? Voter)
{
    /// <summary>The version of its program.</summary>
    public string? Release { get; init; }

    /// <summary>Milliseconds since its process started.</summary>
    public long? Uptime { get; init; }

    /// <summary>The URL of its dashboard; null if it offers none.</summary>
    public string? Dashboard { get; init; }

    /// <summary>The identity of the database that it uses; null while that does not work.</summary>
    public string? Database { get; init; }

    /// <summary>The identity of another database that it has been led to, until it has accepted that one.</summary>
    public string? NextDatabase { get; init; }

    /// <summary>Its <c>authority.lease</c>, in whole milliseconds.</summary>
    public TimeSpan? Lease { get; init; }

    /// <summary>Whether it can run its rooms and actors.</summary>
    public HostState Host { get; init; }

    /// <summary>The load of a dedicated manager. It is null for a worker, whose reports have it.</summary>
    public ManagerLoad? Load { get; init; }
}

/// <summary>The CPU and memory usage of a dedicated manager, for display. The figures have the names and units of a <see cref="ServerReport"/>.</summary>
internal sealed record ManagerLoad(double? CpuUsage, double? ProcessCpuUsage, long? MemoryTotal, long? MemoryUsed, long? ProcessMemory);

/// <summary>What a node reports about its rooms and actors (M7).</summary>
internal enum HostState
{
    /// <summary>It has none, or is in neither of the other states.</summary>
    Unknown,

    /// <summary>It holds a member's lease, and is ready.</summary>
    Serving,

    /// <summary>It keeps failing to join a running Akka.Cluster.</summary>
    LockedOut,
}

/// <summary>
/// Chooses the successor of a leader that shuts down: the first connected manager with a recent status that votes, or
/// that the database lists. One that is locked out comes last, because it could grant no leases (M7).
/// </summary>
internal static class Successor
{
    /// <summary>Returns the successor's cluster address, or null if there is none.</summary>
    public static string? Of(LeadershipSnapshot newest, TimeSpan now)
    {
        var listed = newest.State.Database?.View?.Others.Select(other => other.Run.Node);
        var names = (listed ?? newest.State.Voters.Voters).OrderBy(name => newest.Servers.GetValueOrDefault(name)?.Status.Host == HostState.LockedOut);
        return names.FirstOrDefault(name =>
            newest.Servers.GetValueOrDefault(name) is { IsManager: true } server
            && (listed is not null || server.Status.Voter is { Admitted: true })
            && server.IsCurrent(now));
    }
}
