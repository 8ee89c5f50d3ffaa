using System.Globalization;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Core.Logs;
using ClusterActors.Core.Worker;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Manager.Registry;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Leadership;

/// <summary>
/// Tracks the manager's commands from the leadership check until they reach their link. A command for a newly connected
/// worker waits briefly for that worker to acknowledge the claim. Used by one actor only. The manager sends a worker one
/// command at a time.
/// </summary>
internal sealed class WorkerCommandTracker
{
    // An acknowledgement takes one round trip and one disk write on the worker. The manager's default command timeout is 5 s.
    private static readonly TimeSpan ClaimTimeout = TimeSpan.FromSeconds(3);

    private readonly Dictionary<string, Open> _open = [];
    private readonly List<LeadershipInput.Order> _waiting = [];
    private long _last;

    /// <summary>
    /// Adds a command. <paramref name="manager"/> is notified if it is not sent. <paramref name="worker"/> is null if the
    /// worker has not sent its name.
    /// </summary>
    public LeadershipInput Add(LeadershipCommands.Order order, IActorRef manager, string? worker, TimeSpan now)
    {
        var token = (++_last).ToString(CultureInfo.InvariantCulture);
        _open.Add(token, new Open(order, manager, now + ClaimTimeout));
        return ToInput(order, worker, token);
    }

    /// <summary>
    /// Returns the waiting commands for another check. Called on each tick and after a possible acknowledgement.
    /// </summary>
    /// <param name="nameOf">Returns the name of a link's worker, or null if the worker has not sent it.</param>
    public IReadOnlyList<LeadershipInput> TakeRetries(Func<IActorRef, string?> nameOf)
    {
        if (_waiting.Count == 0)
            return [];
        LeadershipInput[] again = [.. _waiting.Select(order => ToInput(_open[order.Token].Order, nameOf(_open[order.Token].Order.Link), order.Token))];
        _waiting.Clear();
        return again;
    }

    /// <summary>Sends a command that passed the check.</summary>
    public void Send(WorkerRequest.Command command)
    {
        if (_open.Remove(command.Token, out var open))
            open.Order.Link.Tell(new LinkCommands.Send(open.Order.Request with { Epoch = command.Epoch, From = command.From.Node, Run = command.From.Run }));
    }

    /// <summary>Fails a command that did not pass the check, or keeps it for a retry.</summary>
    public void Refuse(LeadershipEffect.RefuseOrder refused, LeadershipGate gate)
    {
        if (!_open.TryGetValue(refused.Order.Token, out var open))
            return;
        if (refused.Reason == OrderRefusal.NotClaimed && gate.Now < open.Until)
        {
            _waiting.Add(refused.Order);
            return;
        }

        _open.Remove(refused.Order.Token);
        var reply = refused.Reason == OrderRefusal.NotLeader
            ? LeadershipReplies.NotAuthority(gate)
            : Reply.Failed(FailureCode.Unreachable, "the worker has not acknowledged this leader yet, so the command was not sent; try again");
        open.Manager.Tell(new ManagerEvents.CommandAnswered(open.Order.Id, reply with { Seq = open.Order.Request.Seq }));
    }

    private static LeadershipInput.Order ToInput(LeadershipCommands.Order order, string? worker, string token) =>
        new(order.Kind == PeerKind.CshBBrain ? null : worker ?? "", token);

    private sealed record Open(LeadershipCommands.Order Order, IActorRef Manager, TimeSpan Until);
}

/// <summary>
/// Tracks the commands that this worker has received while its fence checks them. Accepted commands go to the executor, and
/// the others get an error reply. Used by one actor only. <see cref="LeadershipSettings.MaxWaiting"/> bounds the queue.
/// </summary>
/// <param name="executor">Executes commands; null if this node is not a worker.</param>
/// <param name="log">The audit log for rejected commands. The executor audits the others.</param>
/// <param name="throttle">Throttles repeated refusals.</param>
/// <param name="node">The node id.</param>
internal sealed class AdmittedCommands(IActorRef? executor, ILoggingAdapter log, LogThrottle throttle, string node)
{
    private readonly Dictionary<long, (CommandEvents.Received Received, IActorRef Link)> _open = [];
    private long _last;

    /// <summary>Handles a received command. Returns the request for the fence to check, or null if no check is needed.</summary>
    public WorkerRequest.Command? Admit(CommandEvents.Received received, IActorRef link, LeadershipState state)
    {
        var request = received.Request;
        if (state.Fencing is null || executor is null)
            Answer(received, link, Reply.Failed(FailureCode.BadRequest, "this server is only a manager, not a worker"));
        else if (request is { Epoch: { } epoch, From: { } from, Run: { } run })
            return Track(received, link, new ManagerRun(from, run), epoch, state);
        else if (!received.IsCshBBrain)
            Answer(received, link, Reply.Failed(FailureCode.BadRequest, "epoch, from and run are required: this worker accepts commands only from the leader"));
        else if (state.Fencing.Fence is { Epoch: > 0 })
            Answer(received, link, LeadershipReplies.Stale(state, FenceVerdict.Stale, 0));
        else
            executor.Tell(received, link);
        return null;
    }

    /// <summary>Passes a command that the fence accepted to the executor.</summary>
    public void Admit(WorkerRequest.Command command)
    {
        if (_open.Remove(command.Seq, out var open))
            executor!.Tell(open.Received, open.Link);
    }

    /// <summary>Replies to a command that the fence rejected. Returns false if the verdict was not about a command.</summary>
    public bool Refuse(WorkerReply reply, LeadershipState state)
    {
        if (!_open.Remove(reply.Seq, out var open))
            return false;
        Answer(open.Received, open.Link, LeadershipReplies.Stale(state, reply.Verdict, reply.Epoch));
        return true;
    }

    /// <summary>Fails the commands that the fence dropped because its write failed or its queue was full.</summary>
    public void Drop(LeadershipState state)
    {
        // A voter that is not a worker also drops messages, but it has no commands.
        if (state.Fencing is not { } fencing)
            return;
        var waiting = fencing.Waiting.OfType<WorkerRequest.Command>().Select(command => command.Seq)
            .Concat((fencing.Pending?.After ?? []).OfType<LeadershipEffect.Queue>().Select(queue => queue.Command.Seq))
            .ToHashSet();
        foreach (var (seq, open) in _open.Where(open => !waiting.Contains(open.Key)).ToArray())
        {
            _open.Remove(seq);
            Answer(
                open.Received,
                open.Link,
                Reply.Failed(
                    FailureCode.Internal,
                    "the command was not executed: the newest epoch could not be written to disk, or too many commands are waiting for that write"));
        }
    }

    // The sequence number is negative so that it cannot collide with that of another request.
    private WorkerRequest.Command Track(CommandEvents.Received received, IActorRef link, ManagerRun from, long epoch, LeadershipState state)
    {
        _open.Add(--_last, (received, link));
        return new WorkerRequest.Command(from, state.Voters.Id, _last, epoch, _last.ToString(CultureInfo.InvariantCulture));
    }

    private void Answer(CommandEvents.Received received, IActorRef link, Reply reply)
    {
        CommandAudit.Answered(log, throttle, node, new CommandEffect.Answer(new CommandCall(link, received.Request, received.Manager), reply));
        link.Tell(new CommandEvents.Answered(reply with { Seq = received.Request.Seq }, received.Request));
    }
}
