namespace ClusterActors.Core.Worker;

/// <summary>Lets the workers of a fleet on a database tell each other that they have written to the fleet store. Thread-safe.</summary>
internal interface IStoreNotices
{
    /// <summary>Sets what runs after another worker's write; null for nothing. That worker's next notice waits for the task, which must not fail.</summary>
    void Listen(Func<Task>? listener);

    /// <summary>Notifies the workers that listen. This worker links to the others for that only if the database shows that one watches.</summary>
    void Announce(bool isWatched);
}
