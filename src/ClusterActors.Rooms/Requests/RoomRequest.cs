using System.Text.Json;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Requests;

/// <summary>Identifies a call. Every attempt of the call has the same id.</summary>
/// <remarks>
/// A caller has one call at a time in each slot, as in NFS 4.1 sessions (RFC 8881 section 2.10.6). A room therefore needs to
/// remember only the last call of each slot.
/// </remarks>
/// <param name="Caller">A random number that a worker chooses when it starts.</param>
/// <param name="Slot">The call's position in the caller's table of calls in flight.</param>
/// <param name="Sequence">Greater than that of every earlier call in the slot.</param>
internal readonly record struct RoomCallId(long Caller, int Slot, long Sequence);

/// <summary>One attempt to call a room.</summary>
/// <param name="Room">The room.</param>
/// <param name="Body">What is asked for.</param>
/// <param name="Id">The id of the call.</param>
/// <param name="SentAt">The time of the first attempt, in Unix milliseconds.</param>
/// <param name="Deadline">When the caller stops waiting, in Unix milliseconds.</param>
internal sealed record RoomRequest(RoomKey Room, RequestBody Body, RoomCallId Id, long SentAt, long Deadline)
{
    /// <summary>What is asked for. Only <see cref="Keys.KeyAliases"/> replaces it, with the same request under the key of its first run.</summary>
    public RequestBody Body { get; set; } = Body;

    /// <summary>Whether an earlier attempt may have reached the room, or still may.</summary>
    public bool IsResend { get; init; }

    /// <summary>Whether the caller of this resend understands <see cref="RoomReply.MarkType"/>. Version 0.17 sends and reads it.</summary>
    public bool CanRestart { get; init; }

    /// <summary>Whether the caller needs the <see cref="RoomReply.Version"/>.</summary>
    public bool WantsVersion { get; init; }

    /// <summary>The rooms that wait for this call, outermost first.</summary>
    public RoomKey[] Callers { get; init; } = [];

    /// <summary>The span of the caller.</summary>
    public TraceOrigin? Trace { get; init; }

    /// <summary>Receives the reply in this process. It is not serialized. Without it, the reply goes to the message's sender.</summary>
    public IRoomReplyTarget? ReplyTo { get; init; }

    /// <summary>The calls that the room's code has made for this request, if any. It is not serialized.</summary>
    public INestedCalls? Nested { get; set; }

    /// <summary>Returns a reply that tells whether those calls may have taken effect.</summary>
    public RoomReply WithEffects(RoomReply reply) => Nested is { MayHaveEffects: true } ? reply with { MayHaveEffects = true } : reply;
}

/// <summary>The reply to one attempt.</summary>
/// <param name="Id">The id of the call.</param>
/// <param name="Status">The outcome.</param>
/// <param name="Json">The result as JSON; empty if there is none.</param>
internal sealed record RoomReply(RoomCallId Id, RoomStatus Status, byte[] Json)
{
    /// <summary>The <see cref="ErrorType"/> of a call that would wait for itself.</summary>
    public const string CycleType = "cycle:";

    /// <summary>The <see cref="ErrorType"/> of <see cref="RoomStatus.Overloaded"/> after a failed allocation. The caller makes a few more attempts.</summary>
    public const string MemoryType = "System.OutOfMemoryException";

    /// <summary>Begins the <see cref="ErrorType"/> of a refusal, and is followed by its code.</summary>
    public const string RefusalType = "refusal:";

    /// <summary>The <see cref="ErrorType"/> with which a room refuses a one-way call for good, so that its sender sets it aside.</summary>
    public const string CrashType = "crash:";

    /// <summary>The <see cref="ErrorType"/> of the receipt that stands for a large reply of a call that has changed nothing. The caller starts anew.</summary>
    public const string MarkType = "mark:";

    /// <summary>The <see cref="ErrorType"/> of a retry that cannot continue its earlier run (R20), and of the outer calls that fail because of it.</summary>
    public const string DivergedType = "diverged:";

    private const int MaxErrorLength = 2000;

    /// <summary>The result as JSON; empty if there is none.</summary>
    public byte[] Json
    {
        get => Shared?.Json ?? field;
        init
        {
            field = value;
            Shared = null;
        }
    } = Json;

    /// <summary>The result itself, if a caller in this process can use it in place of <see cref="Json"/>.</summary>
    public SharedValue? Shared { get; init; }

    /// <summary>Whether the outcome is stored with the room's state, so that no other attempt can have another.</summary>
    public bool IsRecorded { get; init; }

    /// <summary>Whether the call may have had an effect, whatever its status, such as through a nested call.</summary>
    public bool MayHaveEffects { get; init; }

    /// <summary>Whether access rules have denied the caller. A stored receipt does not have it.</summary>
    public bool IsDenial { get; init; }

    /// <summary>Whether a nested call has just run and changed nothing, although it may be recorded. No earlier run has used its key either.</summary>
    public bool HasOnlyRead { get; init; }

    /// <summary>Whether the call has published or called another room, so that it must not start anew. It is not serialized.</summary>
    public bool HasActed { get; init; }

    /// <summary>The version from which the room's views have the call's save, if the caller has asked for it.</summary>
    public RoomVersion? Version { get; init; }

    /// <summary>For a reply to a <see cref="WatchPoll"/>, whether it is still needed. It is not serialized.</summary>
    public FeedInterest? Interest { get; init; }

    /// <summary>Why the call failed.</summary>
    public string? Error { get; init; }

    /// <summary>The full name of the exception that the room threw. It is only ever used as text.</summary>
    public string? ErrorType { get; init; }

    /// <summary>Returns the reply without its result if its <see cref="Interest"/> has ended.</summary>
    public RoomReply AsNeededNow() => Interest is { HasEnded: true } ? this with { Json = [] } : this;

    /// <summary>Creates the reply of a request whose result is a number.</summary>
    public static RoomReply WithNumber(RoomRequest request, int number) => new(request.Id, RoomStatus.Done, JsonSerializer.SerializeToUtf8Bytes(number));

    /// <summary>Creates a reply without a result.</summary>
    public static RoomReply Of(RoomRequest request, RoomStatus status, string? error = null) => Of(request.Id, status, error);

    /// <inheritdoc cref="Of(RoomRequest, RoomStatus, string?)"/>
    /// <remarks>It limits the error text, and replaces halves of surrogate pairs, which JSON and UTF-8 cannot hold.</remarks>
    public static RoomReply Of(RoomCallId id, RoomStatus status, string? error) =>
        new(id, status, []) { Error = error is null ? null : string.Concat(error[..Math.Min(error.Length, MaxErrorLength)].EnumerateRunes()) };
}

/// <summary>Receives replies.</summary>
internal interface IRoomReplyTarget
{
    /// <summary>Called on any thread, at most once for each attempt, apart from the pushes to a <see cref="WatchPoll"/>. Must not block or throw.</summary>
    void OnReply(RoomReply reply);
}

/// <summary>Receives a reply that may have to wait for the network.</summary>
internal interface IQueuedReplyTarget : IRoomReplyTarget
{
    /// <summary>Whether the reply has not left this worker yet. If it is dropped, its caller learns of that. Read on any thread.</summary>
    bool IsQueued { get; }
}
