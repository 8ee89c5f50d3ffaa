namespace ClusterActors.Rooms.Watching;

/// <summary>Decides whether this worker has the memory for a new watch. Thread-safe.</summary>
internal interface IWatchGuard
{
    /// <summary>Asks for the admission of one watch.</summary>
    IWatchAdmission Enter();
}

/// <summary>A watch's place among those that wait, and then the memory that is set aside for its start. Disposing of it gives up both.</summary>
internal interface IWatchAdmission : IDisposable
{
    /// <summary>Completes with whether the watch may start.</summary>
    Task<bool> IsGranted { get; }

    /// <summary>Whether the start has taken so long that its memory has gone to others, and none is left.</summary>
    bool IsLost { get; }

    /// <summary>Why it is refused or lost, for the operator.</summary>
    string Problem { get; }
}
