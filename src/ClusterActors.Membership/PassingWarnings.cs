using System.Collections.Immutable;

namespace ClusterActors.Membership;

/// <summary>
/// Recognizes the warnings that Akka logs in a healthy fleet, and tells when one of them keeps recurring. Pure.
/// </summary>
/// <remarks>
/// The intervals in <see cref="AkkaClusterConfig"/> are much shorter than Akka's, so it warns after a delay of half a second. A late
/// heartbeat removes no member, because the leases decide that. A caller repeats a room call that the region holds back or drops.
/// </remarks>
internal sealed record PassingWarnings
{
    // A singleton's proxy reports this as soon as it starts to look, and then every 30 seconds.
    private const string NoSingleton = "ClusterSingletonProxy failed to find an associated singleton";

    private static readonly string[] OfCluster = ["Scheduled sending of heartbeat was delayed", "heartbeat interval is growing too large", NoSingleton];

    private static readonly string[] OfRooms =
    [
        "Trying to register to coordinator", "Requested shard homes", "during hand off to avoid re-ordering", "The ShardCoordinator was unable to",
        "No coordinator found to register",
    ];

    private static readonly TimeSpan LastsAfter = TimeSpan.FromSeconds(20);

    private ImmutableDictionary<string, (TimeSpan First, TimeSpan Last)> Runs { get; init; } = [];

    /// <summary>Returns the kind of a warning; null if a healthy fleet does not log it.</summary>
    public static string? KindOf(string text) => Array.Find(
        text.StartsWith("rooms: ", StringComparison.Ordinal) ? OfRooms : OfCluster, kind => text.Contains(kind, StringComparison.Ordinal));

    public PassingWarnings With(string kind, TimeSpan now) => new()
    {
        Runs = Runs.SetItem(kind, (Runs.TryGetValue(kind, out var run) && now - run.Last <= MaxPauseOf(kind) ? run.First : now, now)),
    };

    /// <summary>Whether a kind of warning has recurred for so long that something is wrong.</summary>
    public bool Lasts(string kind) => Runs[kind].Last - Runs[kind].First >= LastsAfter;

    private static TimeSpan MaxPauseOf(string kind) => TimeSpan.FromSeconds(kind == NoSingleton ? 35 : 3);
}
