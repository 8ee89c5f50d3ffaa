using Akka.Actor;
using Akka.Event;

namespace ClusterActors.Transport;

/// <summary>A supervisor strategy whose log line names the actor that failed, and what became of it.</summary>
internal class LoggedStrategy(IDecider decider) : OneForOneStrategy(decider)
{
    private const string Line = "{Actor} at {Path} failed and {Outcome}. {Failure}: {Reason}";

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
