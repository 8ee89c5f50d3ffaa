using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Akka.Actor;
using ClusterActors.Gateway;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Registry;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Commands;

/// <summary>Maps links and tickets to actors, and delivers command effects. Only the manager actor uses it.</summary>
/// <param name="authority">The leadership actor. It forwards a command only while this node is the leader.</param>
internal sealed class CommandRouter(IActorRef authority)
{
    private readonly Dictionary<LinkId, (IActorRef Actor, PeerKind Kind)> _links = [];
    private readonly Dictionary<long, IActorRef> _operators = [];
    private long _lastTicket;

    public long NextTicket() => ++_lastTicket;

    /// <summary>Registers the actor that sends a link's reports as the receiver of its commands.</summary>
    public void Remember(LinkedServer server, IActorRef actor) => _links[server.Link] = (actor, server.Kind);

    public void Forget(LinkId link) => _links.Remove(link);

    /// <summary>Registers the actor that waits for the reply to a ticket.</summary>
    public void Await(long ticket, IActorRef actor) => _operators[ticket] = actor;

    public void Deliver(ImmutableList<CommandEffect> effects)
    {
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case CommandEffect.Send send when _links.TryGetValue(send.Link, out var link):
                    authority.Tell(new LeadershipCommands.Order(link.Actor, send.Link, link.Kind, send.Request));
                    break;
                case CommandEffect.Answer answer when _operators.Remove(answer.Ticket, out var waiting):
                    waiting.Tell(new ManagerQueries.CommandAnswer(answer.Reply));
                    break;
                case CommandEffect.Send or CommandEffect.Answer:
                    // The link or the operator has gone.
                    break;
            }
        }
    }
}

/// <summary>The commands for one link: one in flight, and the rest in arrival order. No queue exists for an idle link.</summary>
internal sealed record CommandQueue(OrderedCommand InFlight, TimeSpan SentAt, ImmutableList<OrderedCommand> Waiting)
{
    /// <summary>Returns the time of the earliest timeout.</summary>
    public TimeSpan DueAt(TimeSpan timeout) =>
        timeout + (Waiting.IsEmpty || SentAt < Waiting[0].OrderedAt ? SentAt : Waiting[0].OrderedAt);
}

/// <summary>Builds the <c>by</c> parameter, which identifies the operator to a worker (PROTOCOL.md section 4.4).</summary>
internal static class CommandOrigin
{
    /// <summary>
    /// Returns <c>alice@ops-1 (10.0.0.7)</c>, with the name truncated to fit <see cref="CommandRequest.MaxNameBytes"/>.
    /// </summary>
    /// <param name="by">The name that the operator supplied.</param>
    /// <param name="from">The operator's address without the port, so that a repeated command is identical.</param>
    public static string Of(string by, string from)
    {
        var place = $" ({from})";
        var room = CommandRequest.MaxNameBytes - Encoding.UTF8.GetByteCount(place);
        if (Encoding.UTF8.GetByteCount(by) <= room)
            return by + place;
        var cut = 0;
        foreach (var rune in by.EnumerateRunes())
        {
            room -= rune.Utf8SequenceLength;
            if (room < 0)
                break;
            cut += rune.Utf16SequenceLength;
        }

        return by[..cut] + place;
    }
}

/// <summary>An operator's command that has no reply yet.</summary>
/// <param name="Ticket">Identifies the caller that waits for the reply.</param>
/// <param name="Node">The target worker.</param>
/// <param name="Request">The request to send to the worker.</param>
/// <param name="By">The name that the operator supplied.</param>
/// <param name="From">The operator's address.</param>
/// <param name="OrderedAt">The arrival time, on the manager's clock.</param>
internal sealed record OrderedCommand(long Ticket, string Node, CommandRequest Request, string By, string From, TimeSpan OrderedAt);

/// <summary>Decides whether a command can be sent to a server (PROTOCOL.md sections 4.4 and 5).</summary>
internal static class CommandRules
{
    private const int ShownNodes = 5;

    /// <summary>Why a command cannot be sent, or null when it can.</summary>
    public static Reply? Refusal(ManagerState state, CommandRequest request, TimeSpan now)
    {
        if (request.Node is not { } node)
            return Reply.Failed(FailureCode.BadRequest, "node is missing: it must be the node id of the target worker");
        if (state.Registry.Find(node) is not { } server)
            return Reply.Failed(FailureCode.UnknownNode, $"no server '{node}' is known here; {Known(state.Registry)}");
        if (!ServerRole.IsWorker(server.Role))
            return Reply.Failed(FailureCode.BadRequest, $"node '{node}' is a dedicated manager; the target must be a worker (role 1 or 3)");
        if (server.Server.Kind == PeerKind.CshBBrain && CshBBrainRefusal(request.Command) is { } reason)
            return Reply.Failed(FailureCode.UnknownAction, $"{node} is a CshBBrain (Java) server: {reason}; it supports only add-reader-writers");
        return server.Presence == Presence.Linked
            ? null
            : Reply.Failed(FailureCode.Unreachable, $"{node} cannot be reached: {EligibilityReason.Of(server, state.Settings, now)}");
    }

    private static string? CshBBrainRefusal(ServerCommand command) => command switch
    {
        ServerCommand.AddReaderWriters => null,
        ServerCommand.AddThreads => "adding worker threads drives it into an error storm",
        ServerCommand.RemoveThreads or ServerCommand.RemoveReaderWriters => "it confirms this command but does not execute it",
        _ => "it ignores this command",
    };

    private static string Known(ServerRegistry registry)
    {
        if (registry.Count == 0)
            return "no server has reported to this manager";
        var nodes = registry.Servers.Select(server => server.Node).Order(StringComparer.Ordinal).Take(ShownNodes);
        var more = registry.Count - ShownNodes;
        return $"known servers: {string.Join(", ", nodes)}" + (more > 0 ? string.Create(CultureInfo.InvariantCulture, $" and {more} more") : "");
    }
}

/// <summary>The next state, and the effects to perform in order.</summary>
internal sealed record CommandStep(ManagerState State, ImmutableList<CommandEffect> Effects)
{
    public static CommandStep Of(ManagerState state) => new(state, []);

    /// <summary>Sends a command on a link, with <paramref name="waiting"/> queued after it.</summary>
    public CommandStep Send(LinkId link, OrderedCommand command, ImmutableList<OrderedCommand> waiting, TimeSpan now) => new(
        (State with { Commands = State.Commands.SetItem(link, new CommandQueue(command, now, waiting)) })
            .Note(new ManagerNotice.CommandSent(command, link)),
        Effects.Add(new CommandEffect.Send(link, command.Request)));

    /// <summary>Completes a command with a reply.</summary>
    public CommandStep End(OrderedCommand command, Reply reply, TimeSpan now, bool isOfWorker = false) => new(
        State.Note(new ManagerNotice.CommandEnded(command, reply, now - command.OrderedAt, isOfWorker)),
        Effects.Add(new CommandEffect.Answer(command.Ticket, reply)));

    /// <summary>Sends the next queued command, or removes the link's queue if it is empty.</summary>
    public CommandStep Next(LinkId link, ImmutableList<OrderedCommand> waiting, TimeSpan now) => waiting.IsEmpty
        ? this with { State = State with { Commands = State.Commands.Remove(link) } }
        : Send(link, waiting[0], waiting.RemoveAt(0), now);
}

/// <summary>An action that follows from a decision about a command.</summary>
internal closed record CommandEffect
{
    private CommandEffect()
    {
    }

    /// <summary>Sends a command to a worker over the link on which it reports.</summary>
    public sealed record Send(LinkId Link, CommandRequest Request) : CommandEffect;

    /// <summary>Replies to an operator, exactly once per ticket. The reply carries no <c>seq</c>.</summary>
    public sealed record Answer(long Ticket, Reply Reply) : CommandEffect;
}
