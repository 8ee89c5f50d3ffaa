using Akka.Actor;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Core.Worker;

/// <summary>An action that the <c>WorkerCommandQueue</c> has decided on.</summary>
internal closed record CommandEffect
{
    private CommandEffect()
    {
    }

    /// <summary>Start a command as execution number <paramref name="Run"/>.</summary>
    internal sealed record Begin(long Run, CommandRequest Request) : CommandEffect;

    /// <summary>Reply to a call. <paramref name="Repeated"/> means that the command ran for an earlier call.</summary>
    internal sealed record Answer(CommandCall Call, Reply Reply, bool Repeated = false) : CommandEffect;

    /// <summary>Report the real result of a command that got the reply <c>timeout</c>.</summary>
    internal sealed record Late(CommandCall Call, Reply Reply) : CommandEffect;
}

/// <summary>The result of executing a command.</summary>
internal closed record CommandOutcome
{
    private CommandOutcome()
    {
    }

    /// <summary>The command succeeded. The reply contains the old and the new value.</summary>
    internal sealed record Done(string Before, string After) : CommandOutcome
    {
        /// <summary>Additional values for the reply.</summary>
        public IReadOnlyList<Parameter> Values { get; init; } = [];

        /// <summary>
        /// The change to persist if <c>worker.keepChanges</c> is on; <see langword="null"/> if it is never persisted.
        /// </summary>
        public WorkerChanges? Change { get; init; }
    }

    /// <summary>
    /// The command was refused with a <see cref="FailureCode"/> and a human-readable reason. Nothing has changed.
    /// </summary>
    internal sealed record Refused(string Code, string Reason) : CommandOutcome;
}

/// <summary>A command request, with the link that gets the reply and the address of the sending manager.</summary>
internal sealed record CommandCall(IActorRef Link, CommandRequest Request, string Manager);
