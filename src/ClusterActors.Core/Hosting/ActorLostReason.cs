using Akka.Actor;

namespace ClusterActors.Core.Hosting;

/// <summary>A node ends because one of its <see cref="VitalActors"/> has stopped.</summary>
/// <param name="path">The path of that actor.</param>
internal sealed class ActorLostReason(string path) : CoordinatedShutdown.Reason
{
    /// <summary>The cause, for an operator.</summary>
    public string Why { get; } = $"the actor {path} has stopped, and the node cannot work without it";

    /// <inheritdoc/>
    public override int ExitCode => 1;

    /// <summary>Returns the reason if the node is ending for it, and otherwise null.</summary>
    public static ActorLostReason? Of(ActorSystem system) => CoordinatedShutdown.Get(system).ShutdownReason as ActorLostReason;
}
