using System.Text.RegularExpressions;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Calls;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR;

/// <summary>The errors of commands. Their clients take these texts apart, so the wording is part of the wire format.</summary>
/// <remarks>
/// A refusal is a prefix, the reason, and <c>(CODE; may have happened)</c> with either part optional. The application's words are enclosed
/// on both sides, so they cannot be taken for anything else. A client of version 0.10 takes both prefixes for that of a hub's own exception,
/// which proves nothing about earlier attempts. The tests of both clients list the texts in command-histories.json.
/// </remarks>
internal static partial class CommandReplies
{
    /// <summary>The client repeats its command after this, until its timeout. It gives up sooner after an unexpected exception.</summary>
    public const string NoResult = "The room has given no result. (outcome-unknown)";

    private const string Prefix = "An error occurred invoking the command. HubException: ";
    private const string PrefixWithProof = "An error occurred invoking the command, and no attempt has changed anything. HubException: ";
    private const string Effects = "; may have happened";

    /// <summary>Returns the error for a refusal that proves nothing about earlier attempts.</summary>
    public static string Refusal(string reason, string? code, bool mayHaveHappened) => $"{Prefix}{reason} ({code}{(mayHaveHappened ? Effects : "")})";

    /// <summary>Returns the error for a room's refusal that has ended a hub method.</summary>
    /// <remarks>The room's proof covers the keys of one user. If the key names none, an earlier attempt may have run for another.</remarks>
    public static string Refusal(RoomException refusal, CommandScope calls, string key) => calls.IsProvenBy(refusal) && CommandUsers.NamesUser(key)
        ? $"{PrefixWithProof}{refusal.Message} ({refusal.Code})"
        : Refusal(refusal.Message, refusal.Code, refusal.MayHaveHappened || calls.MayHaveEffects);

    /// <summary>Returns the exception for a hub's own refusal after a call that may have taken effect.</summary>
    public static HubException AfterEffects(HubException refusal) =>
        new(EndsWithCode().IsMatch(refusal.Message) ? $"{refusal.Message[..^1]}{Effects})" : $"{refusal.Message} ({Effects})", refusal);

    [GeneratedRegex(@" \([A-Za-z0-9._-]{1,64}\)\z")]
    private static partial Regex EndsWithCode();
}
