using ClusterActors.Rooms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Primitives;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Tells a client whether to try again. A code cannot, because rooms choose their own.</summary>
internal enum PageErrorKind
{
    /// <summary>It ends a call.</summary>
    Refused,

    /// <summary>It passes. A client repeats its call until the timeout.</summary>
    Unavailable,

    /// <summary>It is a bug, unless the instance is stopping. A client repeats its call a few times.</summary>
    Failed,
}

/// <summary>Why an attempt of a call, or a stream, has ended. A page can show the message to its user.</summary>
internal sealed record PageError(PageErrorKind Kind, string Code, string Message, bool MayHaveHappened = false)
{
    /// <summary>The error of a call that has not run.</summary>
    public static PageError Unavailable { get; } = new(PageErrorKind.Unavailable, "unavailable", "The server is not available.");

    private static PageError Failed { get; } = new(PageErrorKind.Failed, "failed", "An error has occurred on the server.");

    /// <summary>For the code <c>trimmed</c>, the number of the oldest stored entry.</summary>
    public long? FirstEntry { get; init; }

    /// <param name="failure">What has left the application's filters.</param>
    /// <param name="cause">The room's exception that it is, or that a filter has turned into it.</param>
    /// <param name="calls">The calls to rooms that the attempt has made.</param>
    public static PageError OfCall(Exception failure, RoomException? cause, CommandScope calls)
    {
        if ((ClientRefusal.Of(failure) ?? CommandReplies.FinalRefusalOf(failure)) is { } refusal)
            return Refusal(refusal.Message, refusal.Code) with { MayHaveHappened = !calls.ProvesNoEffect(refusal) };
        var error = CommandReplies.IsWorthRepeating(cause) ? Unavailable : failure is HubException ? OfFilter(failure, cause) : Failed;
        return error with { MayHaveHappened = failure is not RoomException room || !calls.ProvesNoEffect(room) };
    }

    /// <inheritdoc cref="OfCall" path="/param[@name='failure' or @name='cause']"/>
    public static PageError OfStream(Exception failure, RoomException? cause) => failure switch
    {
        _ when ClientRefusal.Of(failure) is { } refusal => Refusal(refusal.Message, refusal.Code) with { FirstEntry = refusal.FirstEntry },
        HubException => OfFilter(failure, cause) with { FirstEntry = cause?.FirstEntry },
        RoomException { Error: RoomError.Overloaded, Code: ClientRefusal.OverloadedCode } =>
            new(PageErrorKind.Unavailable, ClientRefusal.OverloadedCode, "The server is too busy."),
        RoomException { Error: RoomError.Timeout or RoomError.Overloaded or RoomError.Unavailable or RoomError.Unknown } => Unavailable,
        RoomException { Error: RoomError.TooLarge } => new(PageErrorKind.Failed, InvalidInput.TooLarge, "This is too large to show."),
        _ => Failed,
    };

    private static PageError Refusal(string reason, string? code) => new(PageErrorKind.Refused, code ?? "refused", reason);

    private static PageError OfFilter(Exception failure, RoomException? cause)
    {
        var (reason, code) = CommandReplies.Split(failure.Message);
        return Refusal(reason, code ?? cause?.Code);
    }
}
