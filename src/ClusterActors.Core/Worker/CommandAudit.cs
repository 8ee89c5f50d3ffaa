using System.Globalization;
using Akka.Event;
using ClusterActors.Core.Logs;
using ClusterActors.Protocol;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Core.Worker;

/// <summary>
/// Logs an audit line for each command, with its sender, the manager, and the old and new value. Lines for refused
/// commands are throttled.
/// </summary>
internal static class CommandAudit
{
    /// <summary>Logs the reply to a command.</summary>
    public static void Answered(ILoggingAdapter log, LogThrottle throttle, string node, CommandEffect.Answer answer) =>
        Write(log, throttle, node, answer.Call, answer.Reply, answer.Repeated ? ", repeated: executed once, answered again" : "");

    /// <summary>Logs the real result of a command that got the reply <c>timeout</c>.</summary>
    public static void EndedLate(ILoggingAdapter log, LogThrottle throttle, string node, CommandEffect.Late late) =>
        Write(log, throttle, node, late.Call, late.Reply, ", late: it had been answered timeout");

    private static void Write(ILoggingAdapter log, LogThrottle throttle, string node, CommandCall call, Reply reply, string note)
    {
        var outcome = reply.IsDone
            ? $"before {Value(reply, "before")}, after {Value(reply, "after")}, took {reply.Find("took")} ms"
            : $"refused, {reply.Code}: {reply.Msg}";
        const string line = "audit: {Command} at {Node} by {By} through {Manager}, seq {Seq}: {Outcome}";
        object[] values =
        [
            call.Request.Command.ToWords(),
            node,
            Wording.Name(call.Request.By ?? "unknown"),
            call.Manager,
            Wording.Name(call.Request.Seq ?? "none"),
            Wording.WithoutControls(outcome) + (call.Request.Epoch is { } epoch ? string.Create(CultureInfo.InvariantCulture, $", epoch {epoch}") : "") + note,
        ];
        if (reply.IsDone)
            log.Info(line, values);
        else
            throttle.Log(log, LogLevel.InfoLevel, $"command {call.Request.By} {call.Request.Command.GetType().Name} {reply.Code}", line, values);
    }

    /// <summary>A server that drains may have no port.</summary>
    private static string Value(Reply reply, string name) => reply.Find(name) is { Length: > 0 } value ? value : "none";
}

/// <summary>Describes a command's result as a fleet event (PROTOCOL.md section 4.1, <c>events</c>).</summary>
internal static class CommandEventText
{
    /// <summary>Returns the event; <see langword="null"/> for a read-only command or the continuation of a transfer.</summary>
    public static FleetEvent? Of(string node, CommandRequest request, Reply reply)
    {
        // A large transfer takes one command per second, and listing clients changes nothing.
        if (request.Command is ServerCommand.SendEntries { Position.Length: > 0 } or ServerCommand.ListClients)
            return null;
        var (kind, text) = reply.IsDone
            ? (FleetEventKind.Command, $"{node} executed {Words(request.Command)}{Change(reply)}")
            : (FleetEventKind.Refused, $"{node} did not execute {Words(request.Command)} ({reply.Code}): {reply.Msg}");
        return new FleetEvent(0, kind, node, Wording.WithoutControls(text)) { By = request.By };
    }

    // Events omit payloads and client identities, because everyone who can view the fleet can read them.
    private static string Words(ServerCommand command) => command switch
    {
        ServerCommand.Exchange(var to, _) => $"exchange {Wording.Name(to)}",
        ServerCommand.SendEntries(var to, _, _) => $"exchange {Wording.Name(to)} with entries",
        ServerCommand.Disconnect(var which, _) => $"disconnect {which.Id?.ToString(CultureInfo.InvariantCulture)}".TrimEnd(),
        _ => command.ToWords(),
    };

    private static string Change(Reply reply) => (reply.Find("before"), reply.Find("after")) switch
    {
        _ when reply.Find("closed") is { } closed => $": {closed} {(closed == "1" ? "client" : "clients")}",
        ({ Length: > 0 } before, { Length: > 0 } after) => $": {before} -> {after}",
        _ => "",
    };
}

/// <summary>The reply to a command (PROTOCOL.md section 4.4).</summary>
internal static class CommandReplies
{
    /// <summary>
    /// Builds a refusal, or a reply with <c>before</c>, <c>after</c>, further values and <c>took</c> in milliseconds.
    /// </summary>
    public static Reply Of(CommandOutcome outcome, TimeSpan took) => outcome switch
    {
        CommandOutcome.Done done => Reply.Done(
        [
            new Parameter("before", done.Before),
            new Parameter("after", done.After),
            .. done.Values,
            new Parameter("took", took.TotalMilliseconds.ToString("0.##", CultureInfo.InvariantCulture)),
        ]),
        CommandOutcome.Refused refused => Reply.Failed(refused.Code, refused.Reason),
    };
}
