using ClusterActors.Protocol;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms;

/// <summary>Thrown when a call to a room fails, or the room refuses it.</summary>
/// <param name="error">The kind of failure.</param>
/// <param name="message">What failed and why.</param>
public sealed class RoomException(RoomError error, string message) : Exception(message)
{
    /// <summary>The <see cref="Code"/> with which access rules deny a caller, unless they name another.</summary>
    internal const string ForbiddenCode = "forbidden";

    /// <summary>The kind of failure.</summary>
    public RoomError Error { get; } = error;

    /// <summary>
    /// Whether the call, or a call that it has made to another room, may have run and saved, or still may. Ask the room to find out,
    /// or repeat the call with its key. If false, the call has saved nothing and never will, so you can make it again.
    /// </summary>
    /// <remarks>
    /// It describes this call. If you repeat a key, an earlier call with that key can have called another room before a crash.
    /// Once it was true for a key, treat it as true until a repeat succeeds.
    /// </remarks>
    public bool MayHaveHappened { get; init; }

    /// <summary>For <see cref="RoomError.Failed"/>, the full name of the exception type that the room threw.</summary>
    /// <remarks>For <see cref="RoomError.Overloaded"/>, it names <see cref="OutOfMemoryException"/> if the room has kept running out of memory.</remarks>
    public string? ExceptionType { get; init; }

    /// <summary>For <see cref="RoomError.Refused"/>, the code that the room has given, if any. A new watch can have <c>overloaded</c>.</summary>
    /// <exception cref="ArgumentException">The code does not have 1 to 64 ASCII letters, digits, dots, hyphens or underscores.</exception>
    public string? Code
    {
        get;
        init => field = value is null || RoomNames.IsName(value)
            ? value
            : throw new ArgumentException(
                $"The code {Wording.Quote(value)} must have 1-64 ASCII letters, digits, dots, hyphens or underscores.", nameof(value));
    }

    /// <summary>Whether access rules have denied the caller, with whatever code.</summary>
    internal bool IsDenial { get; init; }

    /// <summary>Whether the refusal stands for an argument that was rejected before anything was sent.</summary>
    internal bool IsInvalidInput { get; init; }

    /// <summary>For the code <c>trimmed</c>, the number of the oldest entry that the history has.</summary>
    internal long? FirstEntry { get; init; }

    /// <summary>Identifies the calls that the failed one was counted among; <see langword="null"/> if no call has begun.</summary>
    internal object? Scope { get; init; }

    /// <summary>Whether the room has reported that its calls to other rooms may have taken effect.</summary>
    internal bool HasNestedEffects { get; init; }
}

/// <summary>The kinds of <see cref="RoomException"/>.</summary>
public enum RoomError
{
    /// <summary>The room threw an exception, or the call, its reply or the state would not survive its trip as JSON.</summary>
    Failed,

    /// <summary>No reply arrived in time.</summary>
    Timeout,

    /// <summary>The room's mailbox is full, its worker or this one is short of memory, or this worker has too many calls in flight.</summary>
    Overloaded,

    /// <summary>The call, its reply or the state is over its size limit.</summary>
    TooLarge,

    /// <summary>The room type is not registered, or it does not know the call or one of its arguments.</summary>
    /// <remarks>
    /// The room has not run this attempt. This is the opposite of a command's code <c>outcome-unknown</c>, which means that the call may have
    /// taken effect. <see cref="RoomException.MayHaveHappened"/> also covers earlier attempts.
    /// </remarks>
    Unknown,

    /// <summary>The call would wait for a room that is waiting for it.</summary>
    /// <remarks>
    /// It fails after one second. So does a room's unawaited call to itself, if the room stays busy that long. Start background work with
    /// <c>Task.Run</c>, whose calls wait for their turn.
    /// </remarks>
    Cycle,

    /// <summary>The stored state cannot be read. It is left unchanged, and the room can still be deleted.</summary>
    UnreadableState,

    /// <summary>This node cannot use rooms, or it has stopped.</summary>
    Unavailable,

    /// <summary>The room has refused the call. The message is its reason, and is meant for the user.</summary>
    Refused,
}
