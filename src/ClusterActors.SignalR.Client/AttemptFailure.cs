using System.Text.RegularExpressions;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR.Client;

/// <summary>What the error of one invocation means for its command. live.js has the same rules, and both pass command-histories.json.</summary>
internal closed partial record AttemptFailure
{
    /// <summary>Whether the server states that this attempt has changed nothing.</summary>
    public bool HasProof { get; init; }

    /// <summary>The connection is lost, or the room has given no result. The command is repeated until its timeout.</summary>
    public sealed record NoOutcome : AttemptFailure;

    /// <summary>The hub has thrown, or a message cannot be read. The command is repeated a few times.</summary>
    public sealed record Fault : AttemptFailure;

    /// <summary>The server has refused the attempt, which ends the command.</summary>
    /// <param name="Reason">The text for the user.</param>
    /// <param name="Code">The code, if it has one.</param>
    public sealed record Refusal(string Reason, string? Code) : AttemptFailure;

    private const string Proof = "An unexpected error occurred invoking 'a command that has changed nothing' on the server.";
    private const string NoResult = "The room has given no result. (outcome-unknown)";

    /// <summary>Reads an error. It looks for SignalR's words only at the start, where those of the application cannot be.</summary>
    public static AttemptFailure Of(Exception failure)
    {
        if (failure is AttemptException known)
            return known.Failure;
        if (failure is not HubException { Message: var message })
            return new NoOutcome();
        var prefix = RefusalPrefix().Match(message);
        var text = message[prefix.Length..];
        var hasProof = message.StartsWith(Proof, StringComparison.Ordinal);
        if (prefix.Success && text == NoResult)
            return new NoOutcome { HasProof = hasProof };
        if (FaultPrefix().IsMatch(message) && !prefix.Success)
            return new Fault { HasProof = hasProof };
        if (message.StartsWith("The server closed the connection with the following error: ", StringComparison.Ordinal))
            return new NoOutcome();

        var isNotInvoked = NotInvoked().IsMatch(message);
        if (!prefix.Success && !isNotInvoked)
            return new Fault();
        var parts = RefusalParts().Match(text).Groups;
        var code = parts["code"].Success ? parts["code"].Value : null;
        return new Refusal(parts["reason"].Value, code) { HasProof = hasProof || isNotInvoked };
    }

    [GeneratedRegex(@"^An (?:error occurred invoking the command|unexpected error occurred invoking '[^']*' on the server)\. HubException: ")]
    private static partial Regex RefusalPrefix();

    [GeneratedRegex(@"^(?<reason>.*?)(?: \((?<code>[A-Za-z0-9._-]{1,64})?(?:; may have happened)?\))?\z", RegexOptions.Singleline)]
    private static partial Regex RefusalParts();

    // The words of SignalR for an exception that the hub has not meant for its client, for a result that does not fit its type, and for a
    // message that the server cannot read, such as one that is too large.
    [GeneratedRegex(
        "^(An unexpected error occurred invoking '[^']*' on the server|Error trying to deserialize result"
        + "|The server closed the connection with the following error: Connection closed with an error)")]
    private static partial Regex FaultPrefix();

    // The words of SignalR for a method that it has not run.
    [GeneratedRegex("^(Failed to invoke|The client attempted to invoke the streaming) '")]
    private static partial Regex NotInvoked();
}

/// <summary>Carries a failure whose meaning is known, so that its text is not read.</summary>
internal sealed class AttemptException(AttemptFailure failure, string message, Exception? cause = null) : Exception(message, cause)
{
    public AttemptFailure Failure => failure;
}
