using Akka.Actor;
using Akka.Event;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Gateway;

/// <summary>Events that the actor of a listening port sends to its parent.</summary>
internal static class PortEvents
{
    /// <summary>The port is open.</summary>
    /// <param name="Port">The bound port, which the system chooses if 0 was requested.</param>
    public sealed record Opened(int Port) : INoSerializationVerificationNeeded;

    /// <summary>The port cannot be opened.</summary>
    /// <param name="Reason">A human-readable reason that names the port.</param>
    /// <param name="Code">A <see cref="FailureCode"/>: port-in-use, out-of-range (privileged) or internal.</param>
    public sealed record Failed(string Reason, string Code = FailureCode.Internal) : INoSerializationVerificationNeeded;

    /// <summary>The port is closed. The actor keeps running while its connections drain.</summary>
    /// <param name="Port">The port.</param>
    public sealed record Closed(int Port) : INoSerializationVerificationNeeded;
}

/// <summary>Commands for the actor of a listening port.</summary>
internal static class PortCommands
{
    /// <summary>Closes the port. The parent receives <see cref="PortEvents.Closed"/>.</summary>
    /// <param name="DrainAfter">How long its connections may stay after an immediate close frame; null leaves them open.</param>
    public sealed record Close(TimeSpan? DrainAfter) : INoSerializationVerificationNeeded;
}

/// <summary>Messages between a link to a manager and the command executor.</summary>
internal static class CommandEvents
{
    /// <summary>A manager has sent a command. The link receives <see cref="Answered"/> once.</summary>
    /// <param name="Request">The command.</param>
    /// <param name="Manager">Address of the manager, for the log.</param>
    /// <param name="IsCshBBrain">Whether the manager is an existing CshBBrain server, which knows nothing of epochs.</param>
    public sealed record Received(CommandRequest Request, string Manager, bool IsCshBBrain = false) : INoSerializationVerificationNeeded;

    /// <summary>
    /// The reply to a command. It is lost if the link has closed. The manager may retry with the same <c>seq</c>.
    /// </summary>
    /// <param name="Reply">The reply, with the <c>seq</c> of the command.</param>
    /// <param name="Request">The command, the same object as in <see cref="Received"/>.</param>
    public sealed record Answered(Reply Reply, CommandRequest Request) : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}
