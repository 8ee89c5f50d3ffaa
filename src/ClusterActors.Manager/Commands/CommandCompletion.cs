using System.Globalization;
using Akka.Event;
using ClusterActors.Core.Logs;
using ClusterActors.Gateway;
using ClusterActors.Gateway.Links;
using ClusterActors.Manager.Registry;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Messages;
using static ClusterActors.Manager.Registry.ManagerEvents;

namespace ClusterActors.Manager.Commands;

/// <summary>Completes commands when the worker replies, its link closes, or the timeout expires.</summary>
internal static class CommandCompletion
{
    // A message has at most 64 parameters (PROTOCOL.md section 3), and node is added.
    private const int MaxValues = 58;

    /// <summary>Handles a reply to the command in flight. Drops late replies to commands that timed out.</summary>
    public static CommandStep HandleAnswer(ManagerState state, CommandAnswered answered, TimeSpan now)
    {
        var (link, reply) = answered;
        if (!state.Commands.TryGetValue(link, out var queue) || (queue.InFlight.Request.Seq is { } seq && seq != reply.Seq))
            return CommandStep.Of(state.Note(new ManagerNotice.ReplyDropped(link, reply.Seq)));
        var command = queue.InFlight;
        return CommandStep.Of(Adopt(state, link, command, reply, now))
            .End(command, Named(reply, command.Node), now, isOfWorker: true)
            .Next(link, queue.Waiting, now);
    }

    /// <summary>Fails the command in flight and the queued commands of a closed link.</summary>
    public static CommandStep Lose(ManagerState state, LinkClosed closed, TimeSpan now)
    {
        if (!state.Commands.TryGetValue(closed.Link, out var queue))
            return CommandStep.Of(state);
        var step = CommandStep.Of(state with { Commands = state.Commands.Remove(closed.Link) }).End(
            queue.InFlight,
            Reply.Failed(
                FailureCode.Unreachable, $"the link of {queue.InFlight.Node} was lost before it answered ({closed.Reason}); {MayBeDone(queue.InFlight)}"),
            now);
        foreach (var command in queue.Waiting)
            step = step.End(
                command, Reply.Failed(FailureCode.Unreachable, $"the link of {command.Node} was lost ({closed.Reason}); the command was not sent"), now);
        return step;
    }

    /// <summary>
    /// Fails overdue commands. <see cref="ManagerSettings.CommandTimeout"/> applies separately to queueing and to execution.
    /// </summary>
    public static CommandStep Expire(ManagerState state, TimeSpan now)
    {
        var step = CommandStep.Of(state);
        foreach (var (link, queue) in state.Commands)
        {
            if (queue.DueAt(state.Settings.CommandTimeout) <= now)
                step = Expire(step, link, queue, now);
        }

        return step;
    }

    /// <summary>Returns the time of the next timeout, on the manager's clock.</summary>
    public static TimeSpan? NextDue(ManagerState state) => state.Commands.IsEmpty
        ? null
        : state.Commands.Values.Min(queue => queue.DueAt(state.Settings.CommandTimeout));

    private static CommandStep Expire(CommandStep step, LinkId link, CommandQueue queue, TimeSpan now)
    {
        var timeout = step.State.Settings.CommandTimeout;
        var limit = string.Create(CultureInfo.InvariantCulture, $"{timeout.TotalSeconds:0.###} s");
        var waiting = queue.Waiting;
        while (!waiting.IsEmpty && waiting[0].OrderedAt + timeout <= now)
        {
            step = step.End(
                waiting[0],
                Reply.Failed(FailureCode.Timeout, $"the command waited {limit} in the queue for {waiting[0].Node} and was not sent"),
                now);
            waiting = waiting.RemoveAt(0);
        }

        if (queue.SentAt + timeout > now)
            return step with { State = step.State with { Commands = step.State.Commands.SetItem(link, queue with { Waiting = waiting }) } };
        var command = queue.InFlight;
        return step
            .End(command, Reply.Failed(FailureCode.Timeout, $"{command.Node} did not answer within {limit}; {MayBeDone(command)}"), now)
            .Next(link, waiting, now);
    }

    /// <summary>Applies a drain as soon as the worker confirms it, without waiting for the next report.</summary>
    private static ManagerState Adopt(ManagerState state, LinkId link, OrderedCommand command, Reply reply, TimeSpan now)
    {
        if (!reply.IsDone
            || command.Request.Command is not ServerCommand.Drain(var on)
            || state.Registry.Find(command.Node) is not { Presence: Presence.Linked } server
            || server.Server.Link != link)
            return state;
        var clients = int.TryParse(reply.Find("clients"), NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            ? count
            : server.Report.ClientCount;
        return state.Put(server with { Report = server.Report with { Draining = on, ClientCount = clients } }, now);
    }

    private static Reply Named(Reply reply, string node) => reply with
    {
        Seq = null,
        Values = [.. reply.Values.Where(value => value.Name != "node").Take(MaxValues), new Parameter("node", node)],
    };

    private static string MayBeDone(OrderedCommand command) => command.Request.Seq is { } seq
        ? $"the command may still be executed: repeat it with seq {seq} to get its outcome"
        : "the command may still be executed";
}

/// <summary>Refuses, sends or queues an operator's command (PROTOCOL.md section 4.4).</summary>
internal static class CommandDispatch
{
    /// <summary>The operator name of a command that has none.</summary>
    public const string Anonymous = LinkAuthenticator.Anonymous;

    /// <summary>Handles one command. <paramref name="ticket"/> is a unique id for the caller that waits for the reply.</summary>
    public static CommandStep Enqueue(ManagerState state, ManagerQueries.Command order, long ticket, TimeSpan now, Func<string> newSeq)
    {
        var request = order.Request;
        var command = new OrderedCommand(ticket, request.Node ?? "", request, request.By ?? Anonymous, order.From, now);
        if (CommandRules.Refusal(state, request, now) is { } refusal)
            return CommandStep.Of(state).End(command, refusal, now);

        var server = state.Registry.Find(command.Node)!.Server;
        command = command with { Request = ToWorker(request, server.Kind, order.From, newSeq) };
        if (!state.Commands.TryGetValue(server.Link, out var queue))
            return CommandStep.Of(state).Send(server.Link, command, [], now);
        if (queue.Waiting.Count >= ManagerSettings.MaxWaitingCommands)
            return CommandStep.Of(state).End(command, Full(command.Node), now);
        queue = queue with { Waiting = queue.Waiting.Add(command) };
        return CommandStep.Of(state with { Commands = state.Commands.SetItem(server.Link, queue) });
    }

    /// <summary>Refuses a command that this manager may not accept.</summary>
    public static CommandStep Refuse(ManagerState state, ManagerQueries.Command order, long ticket, Reply refusal, TimeSpan now)
    {
        var request = order.Request;
        return CommandStep.Of(state).End(new OrderedCommand(ticket, request.Node ?? "", request, request.By ?? Anonymous, order.From, now), refusal, now);
    }

    private static CommandRequest ToWorker(CommandRequest request, PeerKind kind, string from, Func<string> newSeq) =>
        kind == PeerKind.CshBBrain
            ? new CommandRequest(request.Command)
            : request with
            {
                Node = null,
                By = CommandOrigin.Of(request.By ?? Anonymous, from),
                Seq = string.IsNullOrEmpty(request.Seq) ? newSeq() : request.Seq,
            };

    private static Reply Full(string node) => Reply.Failed(FailureCode.NoCapacity, string.Create(
        CultureInfo.InvariantCulture, $"{ManagerSettings.MaxWaitingCommands} commands are already queued for {node}; this one was not sent, try again later"));
}

/// <summary>The manager's audit trail: each command with its sender, target, old and new value, and duration.</summary>
internal static class CommandLog
{
    private const string None = "none";

    public static void Write(ILoggingAdapter log, ManagerNotice.CommandSent sent) =>
        log.Info("audit: {Command} for {Node} by {By} from {From}, seq {Seq}: sent on link {Link}",
            sent.Command.Request.Command.ToWords(), Node(sent.Command), Wording.Name(sent.Command.By), sent.Command.From, Seq(sent.Command), sent.Link);

    /// <summary>Logs the outcome of a command. Every success gets a line, and repeated refusals are throttled.</summary>
    public static void Write(ILoggingAdapter log, ManagerNotice.CommandEnded ended, LogThrottle throttle)
    {
        var (command, reply) = (ended.Command, ended.Reply);
        object[] who = [command.Request.Command.ToWords(), Node(command), Wording.Name(command.By), command.From, Seq(command)];
        var elapsed = ended.Elapsed.TotalMilliseconds.ToString("0.##", CultureInfo.InvariantCulture);
        if (reply.IsDone)
        {
            log.Info("audit: {Command} for {Node} by {By} from {From}, seq {Seq}: {Before} -> {After} after {Elapsed} ms",
                (object[])[.. who, Value(reply, "before"), Value(reply, "after"), elapsed]);
        }
        else
        {
            var reason = ended.IsWorkerReply ? Wording.Quote(reply.Msg ?? "", Wording.SentenceCharacters) : Wording.WithoutControls(reply.Msg ?? "");
            throttle.Log(log, LogLevel.InfoLevel, $"order {command.From} {command.Request.Command.GetType().Name} {reply.Code}",
                "audit: {Command} for {Node} by {By} from {From}, seq {Seq}: not done, {Code}: {Reason} ({Elapsed} ms)",
                (object[])[.. who, Wording.Name(reply.Code!), reason, elapsed]);
        }
    }

    private static string Node(OrderedCommand command) => command.Node.Length > 0 ? Wording.Name(command.Node) : None;

    private static string Seq(OrderedCommand command) => command.Request.Seq is { Length: > 0 } seq ? Wording.Name(seq) : None;

    private static string Value(Reply reply, string name) => reply.Find(name) switch
    {
        null => "?",
        "" => None,
        var value => Wording.Name(value),
    };
}
