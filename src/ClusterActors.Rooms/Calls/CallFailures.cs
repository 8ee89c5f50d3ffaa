using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Calls;

/// <summary>Words the exceptions of a call that has ended.</summary>
/// <param name="room">Its room.</param>
/// <param name="body">Its request.</param>
/// <param name="effects">What it may have changed elsewhere.</param>
internal readonly struct CallFailures(RoomKey room, RequestBody body, CallEffects effects)
{
    public const string ReplyWasQueued = "Its reply was waiting behind others for the network, which is overloaded";

    public static string NoResult(long timeout, string? problem) =>
        FormattableString.Invariant($"There was no result within {Math.Max(timeout, 0) / 1000.0:0.###} s. {problem}").TrimEnd();

    /// <summary>Returns whether the room has refused the call. That is no failure, so it is not counted.</summary>
    public static bool IsRefusal(RoomReply reply) => reply.ErrorType?.StartsWith(RoomReply.RefusalType, StringComparison.Ordinal) == true;

    public RoomException OfRefusal(RoomReply reply, bool mayHaveHappened)
    {
        var code = reply.ErrorType![RoomReply.RefusalType.Length..];
        return new RoomException(RoomError.Refused, reply.Error ?? "")
        {
            Code = RoomNames.IsName(code) ? code : null,
            MayHaveHappened = mayHaveHappened || effects.MayHaveHappened,
            HasNestedEffects = effects.AreNested,
            IsDenial = reply.IsDenial,
            Scope = effects.Command ?? CommandScope.None,
        };
    }

    /// <summary>For a final reply that is neither a result nor a refusal.</summary>
    public RoomException OfReply(RoomReply reply, bool mayHaveHappened)
    {
        var (error, type) = reply.ErrorType == RoomReply.CycleType ? (RoomError.Cycle, null) : (ErrorOf(reply.Status), reply.ErrorType);
        return Of(error, reply.Error ?? $"The room replied with status {reply.Status}.", mayHaveHappened, type);
    }

    public RoomException OfUnreadableResult(Exception failure) => OutOfMemory.HasCaused(failure)
        ? Of(RoomError.Overloaded, $"The call has completed, but its reply cannot be read. {OutOfMemory.Problem}", mayHaveHappened: true)
        : Of(RoomError.Failed, $"The call has completed, but its reply cannot be read: {failure.Message}", mayHaveHappened: true, failure.GetType().FullName);

    public RoomException Of(RoomError error, string problem, bool mayHaveHappened, string? exceptionType = null)
    {
        mayHaveHappened &= !effects.IsQuery;
        var outcome = mayHaveHappened ? "It may have taken effect."
            : effects.AreNested ? "It has saved nothing, but an earlier run of it or one of its calls to other rooms may have taken effect."
            : "It has saved nothing.";
        return new RoomException(error, $"The call {body.Name} to {room} failed. {problem}{(problem.EndsWith('.') ? "" : ".")} {outcome}")
        {
            MayHaveHappened = mayHaveHappened || effects.MayHaveHappened,
            HasNestedEffects = effects.AreNested,
            ExceptionType = exceptionType,
            Scope = effects.Command ?? CommandScope.None,
        };
    }

    private static RoomError ErrorOf(RoomStatus status) => status switch
    {
        RoomStatus.Failed => RoomError.Failed,
        RoomStatus.Forgotten => RoomError.Timeout,
        RoomStatus.Overloaded => RoomError.Overloaded,
        RoomStatus.Unknown => RoomError.Unknown,
        RoomStatus.Unreadable => RoomError.UnreadableState,
        RoomStatus.TooLarge => RoomError.TooLarge,
        _ => RoomError.Unavailable,
    };
}
