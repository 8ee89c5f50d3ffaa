using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR.Client;

/// <summary>Thrown when a command is refused, or its outcome is unknown.</summary>
/// <param name="message">The reason of the refusal, or what has failed.</param>
/// <param name="innerException">The last error of the hub or the connection.</param>
public sealed class CommandException(string message, Exception? innerException = null) : HubException(message, innerException)
{
    /// <summary>The <see cref="Code"/> of a command that has got no result in time. Look at the room's state before you make it again.</summary>
    public const string OutcomeUnknown = "outcome-unknown";

    /// <summary>The code of the refusal, if it has one, or <see cref="OutcomeUnknown"/>.</summary>
    public string? Code { get; init; }

    /// <summary>
    /// Whether the command may have taken effect: its outcome is unknown, the hub itself has refused a repeat of it, or the room has refused it
    /// after a call to another room.
    /// </summary>
    public bool MayHaveHappened { get; init; }
}
