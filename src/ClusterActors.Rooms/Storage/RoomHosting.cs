using System.Collections.Immutable;

namespace ClusterActors.Rooms.Storage;

/// <summary>What a worker has said about its store.</summary>
/// <param name="StoreId">The identity of the store; <see langword="null"/> if the worker has never reached it.</param>
/// <param name="IsAccepted">Whether the worker has found it to be the fleet's.</param>
internal sealed record StoreClaim(string? StoreId, bool IsAccepted);

/// <summary>Whether a worker may host rooms, which depends on its store.</summary>
/// <param name="StoreId">The identity that was last read from the store; <see langword="null"/> if it has never been reached.</param>
/// <param name="IsAccepted">Whether that store is the fleet's.</param>
/// <param name="Outage">Why the store cannot be reached.</param>
/// <param name="Conflict">Why the store is not the fleet's.</param>
internal sealed record HostingState(string? StoreId, bool IsAccepted, string? Outage = null, string? Conflict = null)
{
    /// <summary>What a long check of this worker's shapes is doing, or waiting for.</summary>
    public string? Survey { get; init; }

    /// <summary>Why this worker gives its rooms to others.</summary>
    public string? Problem => Outage ?? Conflict ?? Survey;

    /// <summary>Why this worker is not ready. A later outage does not count, because it may affect all workers, and their clients too.</summary>
    public string? WhyNotReady => IsAccepted ? null : Problem ?? "this worker is checking the store of its rooms";

    public StoreClaim Claim => new(StoreId, IsAccepted);

    /// <summary>Notes that the store has replied with its identity.</summary>
    public HostingState Reached(string storeId, bool isAlone) =>
        this with { StoreId = storeId, IsAccepted = isAlone || (IsAccepted && storeId == StoreId), Outage = null };

    /// <summary>
    /// Compares the store with the fleet's, which is that of the oldest accepted worker. If there is none, it is that of the oldest
    /// worker that has reached a store. A worker with a wrong store therefore never displaces those that run.
    /// </summary>
    /// <param name="older">The older workers, oldest first. The claim is <see langword="null"/> until a worker has replied.</param>
    /// <param name="younger">The younger workers, likewise.</param>
    public HostingState Compare(IEnumerable<(string Node, StoreClaim? Claim)> older, IEnumerable<(string Node, StoreClaim? Claim)> younger)
    {
        if (StoreId is null)
            return this;
        List<(string Node, StoreClaim? Claim)> all = [.. older, ("", Claim), .. younger];
        var leading = all.Find(worker => worker.Claim is { IsAccepted: true });
        if (leading.Claim is null && all.TrueForAll(worker => worker.Claim is not null))
            leading = all.Find(worker => worker.Claim!.StoreId is not null);
        if (leading.Claim is not { StoreId: var fleets })
            return this;
        return fleets == StoreId
            ? this with { IsAccepted = true, Conflict = null }
            : this with
            {
                IsAccepted = false,
                Conflict = $"this worker has another store for rooms ({StoreId}) than {leading.Node} ({fleets}); "
                    + "configure the same database and schema on every worker",
            };
    }
}

/// <summary>Holds a worker's <see cref="HostingState"/>. Thread-safe.</summary>
internal sealed class RoomHosting
{
    /// <summary>The identity of the fleet store, which is known without a probe.</summary>
    public const string FleetStore = "the fleet store";

    private HostingState _state = new(StoreId: null, IsAccepted: false);

    /// <summary>Raised on any thread after a change, with the states before and after it.</summary>
    public event Action<HostingState, HostingState>? Changed;

    public HostingState State => Volatile.Read(ref _state);

    public void Change(Func<HostingState, HostingState> change)
    {
        var before = State;
        var after = State;
        ImmutableInterlocked.Update(ref _state, state => after = change(before = state));
        if (before != after)
            Changed?.Invoke(before, after);
    }
}
