namespace ClusterActors.Rooms.Calls;

/// <summary>Counts the calls to rooms that a hub method makes for one attempt of a command, so that its refusal can tell of them. Thread-safe.</summary>
internal sealed class CommandScope
{
    private static readonly AsyncLocal<CommandScope?> Ambient = new();

    private int _calls;
    private int _mayHaveEffects;

    /// <summary>The scope that the calling code belongs to.</summary>
    public static CommandScope? Current => Ambient.Value;

    /// <summary>Whether one of the calls may have taken effect, or still may.</summary>
    public bool MayHaveEffects => Volatile.Read(ref _mayHaveEffects) > 0;

    /// <summary>Begins a scope for the rest of the calling asynchronous method.</summary>
    public static CommandScope Enter() => Ambient.Value = new CommandScope();

    /// <summary>Whether a refusal proves that no attempt of the command has changed anything. A room cannot know that of any other call.</summary>
    public bool IsProvenBy(RoomException refusal) => refusal.ProvesNoEffect && Volatile.Read(ref _calls) == 1;

    /// <summary>Notes a call that begins.</summary>
    public CommandScope NoteCall()
    {
        Interlocked.Increment(ref _calls);
        Interlocked.Increment(ref _mayHaveEffects);
        return this;
    }

    /// <summary>Notes that one of the calls has ended, and has certainly changed nothing.</summary>
    public void NoteNoEffect() => Interlocked.Decrement(ref _mayHaveEffects);
}
