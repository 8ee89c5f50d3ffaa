using Akka.Actor;
using Akka.Event;

namespace ClusterActors.Transport;

/// <summary>A supervisor strategy whose log line names the actor that failed, and what became of it.</summary>
internal class LoggedStrategy(IDecider decider) : OneForOneStrategy(decider)
{
    private const string Line = "{Actor} at {Path} failed and {Outcome}. {Failure}: {Reason}";

    /// <summary>Creates a strategy that treats every failure alike.</summary>
    public LoggedStrategy(Directive directive)
        : this(Akka.Actor.Decider.From(directive))
    {
    }

    /// <summary>The type that gives the line its log category.</summary>
    protected virtual Type LogClass => typeof(OneForOneStrategy);

    /// <summary>Whether a child gets this line. Other children get Akka's.</summary>
    protected virtual bool Describes(IActorRef child) => true;

    /// <inheritdoc/>
    protected override void LogFailure(IActorContext context, IActorRef child, Exception cause, Directive directive)
    {
        if (directive == Directive.Escalate || !Describes(child))
        {
            base.LogFailure(context, child, cause, directive);
            return;
        }

        var (level, outcome) = directive switch
        {
            Directive.Resume => (LogLevel.WarningLevel, "was resumed with its state"),
            Directive.Restart => (LogLevel.ErrorLevel, "was restarted"),
            _ => (LogLevel.ErrorLevel, "was stopped"),
        };
        var failure = cause is ActorInitializationException { InnerException: not null } ? cause.GetBaseException() : cause;
        var actor = child is ActorRefWithCell local ? local.Underlying.Props.Type.Name : "The actor";
        new BusLogging(context.System.EventStream, child.Path.ToString(), LogClass, context.System.Settings.LogFormatter)
            .Log(level, cause, Line, [actor, child.Path.ToStringWithoutAddress(), outcome, failure.GetType().Name, failure.Message]);
    }
}

/// <summary>Names the actors that a node cannot work without, and that nothing replaces. The node ends when one of them has stopped.</summary>
/// <remarks>The top-level actors that exist at the end of the node's start are vital without this. Without a node, it has no effect.</remarks>
internal static class VitalActors
{
    /// <summary>Published on the event stream of the node's actor system.</summary>
    internal sealed record Marked(IActorRef Actor, bool IsVital) : INoSerializationVerificationNeeded;

    /// <summary>Marks an actor as vital, and returns it. If it has stopped already, the node ends now.</summary>
    public static IActorRef MarkVital(this ActorSystem system, IActorRef actor)
    {
        system.EventStream.Publish(new Marked(actor, IsVital: true));
        return actor;
    }

    /// <summary>Starts a vital child.</summary>
    public static IActorRef StartVital(this IActorContext context, Props props, string? name = null) => context.System.MarkVital(context.ActorOf(props, name));

    /// <summary>Starts a vital top-level actor after the node's start.</summary>
    public static IActorRef StartVital(this ActorSystem system, Props props, string? name = null) => system.MarkVital(system.ActorOf(props, name));

    /// <summary>Allows a vital actor to stop. Call it before you stop the actor.</summary>
    public static void UnmarkVital(this ActorSystem system, IActorRef actor) => system.EventStream.Publish(new Marked(actor, IsVital: false));
}
