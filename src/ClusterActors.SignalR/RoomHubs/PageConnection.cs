using System.Threading.RateLimiting;
using ClusterActors.Rooms.Watching;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>What a room hub keeps for one connection. It is a feature of that connection. Thread-safe.</summary>
internal sealed class PageConnection(RoomHubOptions options)
{
    private volatile CommandUsers.TaggedUser? _user;
    private ConcurrencyLimiter? _olderReads;

    public RoomHubOptions Options => options;

    public CallLanes Lanes { get; } = new();

    public VersionedWatches Watches { get; } = new();

    public ConcurrencyLimiter OlderReads => LazyInitializer.EnsureInitialized(ref _olderReads, OlderEntries.NewLimit);

    public OwnInvocations Own { get; } = new(options.MaxOwnInvocations);

    /// <summary>The user that the hello has named.</summary>
    public CommandUsers.TaggedUser? User
    {
        get => _user;
        set => _user = value;
    }

    /// <summary>Whether the client has sent the hello, and so gets outcomes as data. For other clients, the hub is like one of the application.</summary>
    public bool HasGreeted => _user is not null;

    /// <summary>Whether <see cref="PageOutcomes"/> serves the invocations of a method that is no stream.</summary>
    public bool HasOutcome(string target) =>
        target.Equals(PageWire.Hello, StringComparison.OrdinalIgnoreCase) || (HasGreeted && target.Equals(PageWire.Call, StringComparison.OrdinalIgnoreCase));
}
