using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR.Client;

/// <summary>Thrown when a command is refused, cannot be sent, or has an unknown outcome.</summary>
/// <remarks>
/// A <c>HubException</c> has a code if its message ends with one in parentheses. SignalR's own refusals have none. A refusal sets
/// <c>MayHaveHappened</c> after a move of the room, or after another call that may have saved. To refuse in a hub that has queued
/// no work, throw a <c>RoomException</c> with <c>RoomError.Refused</c>.
/// </remarks>
/// <param name="message">The reason of the refusal, or what has failed.</param>
/// <param name="innerException">The last error of the hub or the connection.</param>
public sealed class CommandException(string message, Exception? innerException = null) : HubException(message, innerException)
{
    /// <summary>The <see cref="Code"/> of a command that has got no result in time. Look at the room's state before you make it again.</summary>
    public const string OutcomeUnknown = "outcome-unknown";

    /// <summary>The code of the refusal, if it has one, or <see cref="OutcomeUnknown"/>.</summary>
    /// <remarks>A command that has ended without a result, and has certainly changed nothing, has <c>failed</c> or <c>unavailable</c>.</remarks>
    public string? Code { get; init; }

    /// <summary>Whether the command may have taken effect. It is false only if it is proven that nothing has changed.</summary>
    /// <remarks>Each attempt that was sent needs that proof. A lost reply and a hub's own exception never give it.</remarks>
    public bool MayHaveHappened { get; init; }
}
