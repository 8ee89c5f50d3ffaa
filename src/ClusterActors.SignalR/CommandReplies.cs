using System.Text.RegularExpressions;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR;

/// <summary>The errors of commands. Their clients take these texts apart, so the wording is part of the wire format.</summary>
/// <remarks>
/// A refusal is a prefix, the reason, and <c>(CODE; may have happened)</c> with either part optional. The application's words are enclosed
/// on both sides, so they cannot be taken for anything else. Only <see cref="PrefixWithProof"/> tells a client that its attempt has changed
/// nothing. SignalR's text for an exception can begin with the same proof.
/// The tests of both clients list the texts in command-histories.json.
/// </remarks>
internal static partial class CommandReplies
{
    /// <summary>The client repeats its command after this, until its timeout. It gives up sooner after an unexpected exception.</summary>
    public const string NoResult = "The room has given no result. (outcome-unknown)";

    private const string Prefix = "An error occurred invoking the command. HubException: ";
    private const string Proof = "An unexpected error occurred invoking 'a command that has changed nothing' on the server.";
    private const string PrefixWithProof = $"{Proof} HubException: ";
    private const string Effects = "; may have happened";

    /// <summary>Returns the error for a refusal.</summary>
    /// <param name="reason">The text for the user.</param>
    /// <param name="code">The code, if there is one.</param>
    /// <param name="isProven">Whether it is proven that this attempt has changed no room.</param>
    public static string Refusal(string reason, string? code, bool isProven) =>
        isProven ? $"{PrefixWithProof}{reason} ({code})" : $"{Prefix}{reason} ({code}{Effects})";

    /// <summary>Returns the error for a refused stream. Empty parentheses keep a client from taking the end of a reason for a code.</summary>
    public static string StreamRefusal(RoomException refusal) =>
        refusal.Code is null && EndsWithCode().IsMatch(refusal.Message) ? $"{refusal.Message} ()" : ClientRefusal.TextOf(refusal);

    /// <summary>Returns the exception for a refusal that proves nothing. A code in parentheses at the end of its text overrides the given one.</summary>
    public static HubException WithoutProof(string text, Exception cause, string? code = null) =>
        new(EndsWithCode().IsMatch(text) ? $"{text[..^1]}{Effects})" : $"{text} ({code}{Effects})", cause);

    /// <summary>Returns SignalR's text for an exception with the proof that this attempt has changed no room.</summary>
    public static string WithProof(string error) => UnexpectedError().Replace(error, Proof);

    /// <summary>Returns the refusal that ends a command whose repeats would fail in the same way; otherwise null. The room has logged the cause.</summary>
    public static RoomException? FinalRefusalOf(Exception failure) => failure switch
    {
        RoomException { Error: RoomError.TooLarge } large => AsRefusal(large, "The room is full, or its reply is too large.", InvalidInput.TooLarge),
        RoomException { ExceptionType: RoomReply.DivergedType } diverged =>
            AsRefusal(diverged, "A part of the command has taken effect, and the server cannot complete it.", "outcome-unknown"),
        _ => null,
    };

    /// <summary>Whether a failure is one that passes, so that its command is repeated until the timeout.</summary>
    public static bool IsWorthRepeating(RoomException? failure) =>
        failure is { Error: RoomError.Timeout or RoomError.Overloaded or RoomError.Unavailable }
            or { Error: RoomError.Failed, ExceptionType: "ClusterActors.Rooms.RoomException", MayHaveHappened: true };

    /// <summary>Takes the text of an application's <see cref="HubException"/> apart. It can end with a code in parentheses.</summary>
    public static (string Reason, string? Code) Split(string text) =>
        EndsWithCode().Match(text) is { Success: true } end ? (text[..end.Index], end.Value[2..^1]) : (text, null);

    private static RoomException AsRefusal(RoomException failure, string reason, string code) =>
        new(RoomError.Refused, reason) { Code = code, MayHaveHappened = failure.MayHaveHappened, Scope = failure.Scope };

    [GeneratedRegex(@"\AAn unexpected error occurred invoking '[^']*' on the server\.")]
    private static partial Regex UnexpectedError();

    [GeneratedRegex(@" \([A-Za-z0-9._-]{1,64}\)\z")]
    private static partial Regex EndsWithCode();
}
