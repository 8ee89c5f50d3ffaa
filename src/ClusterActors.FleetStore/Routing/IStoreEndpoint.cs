using ClusterActors.Protocol.Partitions;

namespace ClusterActors.FleetStore.Routing;

/// <summary>Executes requests within this process. It sends its owner <see cref="PartitionEndpoint.Responded"/> when there are responses.</summary>
internal interface IStoreEndpoint : IDisposable
{
    /// <summary>Accepts a request. It may not start before <see cref="Submit"/>.</summary>
    void Execute(StoreRequest request);

    /// <summary>Accepts a request of <c>backup import</c>.</summary>
    void Import(StoreRequest request) => Execute(request);

    /// <summary>Starts the accepted requests.</summary>
    void Submit()
    {
    }

    /// <summary>Takes the queued responses. Later ones wake the owner again.</summary>
    IEnumerable<StoreResponse> Take();
}

/// <summary>A database that has the whole fleet store, in place of the partitions. Its owner is the <see cref="StoreRouterActor"/>.</summary>
internal interface IDatabaseStore : IStoreEndpoint
{
    /// <summary>Why it cannot be used now; null if it can.</summary>
    string? Problem { get; }

    /// <summary>When the last backup was recorded, as of about a second ago.</summary>
    DateTimeOffset? LastBackup { get; }

    /// <summary>Returns why reads or writes have had no answer for a second or two, or null.</summary>
    string? OutageOf(bool isWrite);

    /// <summary>Records that a backup is complete. Returns why that has failed, or null.</summary>
    Task<string?> RecordBackupAsync();
}
