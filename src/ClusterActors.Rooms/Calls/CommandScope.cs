using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Calls;

/// <summary>Counts the calls to rooms of one attempt of a command, or of one HTTP request, so that its refusal can tell of them. Thread-safe.</summary>
internal sealed class CommandScope
{
    private static readonly AsyncLocal<CommandScope?> Ambient = new();

    private int _mayHaveEffects;

    /// <summary>Stands for the scope of a call that nothing has counted.</summary>
    public static object None { get; } = new();

    /// <summary>The scope that the calling code belongs to.</summary>
    public static CommandScope? Current => Ambient.Value;

    /// <summary>Whether one of the calls may have taken effect, or still may.</summary>
    public bool MayHaveEffects => Volatile.Read(ref _mayHaveEffects) > 0;

    /// <summary>The id of the command's invocation, if that is known.</summary>
    public string? InvocationId { get; private init; }

    /// <summary>Whether the command has ended with the failure of a call that has changed nothing.</summary>
    public bool HasFailedWithoutEffect { get; set; }

    /// <summary>Whether the next call with the command's key asks its room for a version.</summary>
    public bool WantsVersion { get; set; }

    /// <summary>The room of that call, and the version of its reply.</summary>
    public (RoomKey Room, RoomVersion Version)? Saved { get; private set; }

    /// <summary>Begins a scope for the rest of the calling asynchronous method.</summary>
    public static CommandScope Enter(string? invocationId = null) => Ambient.Value = new CommandScope { InvocationId = invocationId };

    /// <summary>Ends the scope for the rest of the calling asynchronous method.</summary>
    public static void Leave() => Ambient.Value = null;

    /// <summary>Whether a refusal or a failure proves that this attempt has changed no room.</summary>
    /// <remarks>One from another scope has come through a queue, whose reader may have made more calls.</remarks>
    public bool ProvesNoEffect(RoomException refusal) => !refusal.MayHaveHappened && !MayHaveEffects && (refusal.Scope ?? this) == this;

    /// <summary>Notes a call that begins.</summary>
    public CommandScope NoteCall()
    {
        Interlocked.Increment(ref _mayHaveEffects);
        return this;
    }

    public void NoteVersion(RoomKey room, RoomVersion version) => (Saved, WantsVersion) = ((room, version), false);

    /// <summary>Notes that one of the calls has ended, and has certainly changed nothing.</summary>
    public void NoteNoEffect() => Interlocked.Decrement(ref _mayHaveEffects);
}
