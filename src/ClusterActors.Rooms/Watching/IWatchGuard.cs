namespace ClusterActors.Rooms.Watching;

/// <summary>Decides whether this worker has the memory for a new watch, or for a read of a history. Thread-safe.</summary>
internal interface IWatchGuard
{
    /// <summary>Asks for the admission of one watch or read.</summary>
    IWatchAdmission Enter(MemoryNeed need = default);
}

/// <summary>What a read asks of the <see cref="IWatchGuard"/>. The default is the start of a watch.</summary>
/// <param name="Bytes">The memory to set aside, if that is more than a watch gets.</param>
/// <param name="IsUrgent">Whether a room, a job or an operator waits for it. Like a call, it then works on a worker that is full of watches.</param>
internal readonly record struct MemoryNeed(long Bytes, bool IsUrgent);

/// <summary>A place among those that wait, and then the memory that is set aside. Disposing of it gives up both.</summary>
internal interface IWatchAdmission : IDisposable
{
    /// <summary>Completes with whether the watch or read may start.</summary>
    Task<bool> IsGranted { get; }

    /// <summary>Whether the start has taken so long that its memory has gone to others, and none is left.</summary>
    bool IsLost { get; }

    /// <summary>Why it is refused or lost, for the operator.</summary>
    string Problem { get; }

    /// <summary>Keeps at least so much memory set aside for a read that has made progress. Returns false if that is not spare now.</summary>
    bool TryHold(long bytes);
}
