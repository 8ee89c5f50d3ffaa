using ClusterActors.Protocol.Partitions;

namespace ClusterActors.FleetStore.Routing;

/// <summary>Tells the health watch whether calls to the fleet store have just failed for a reason other than the call itself. Not thread-safe.</summary>
/// <param name="countOf">Returns how many calls have ended with a status.</param>
internal sealed class RecentFailures(Func<StoreStatus, long> countOf)
{
    // Half of the watch's tolerance, so that the one burst of a failover does not count.
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(5);

    private long _count;
    private TimeSpan _until = TimeSpan.MinValue;

    public string? WhyUnable(TimeSpan now)
    {
        var count = countOf(StoreStatus.Unavailable) + countOf(StoreStatus.Unknown);
        if (count != _count)
            (_count, _until) = (count, now + Memory);
        return now < _until ? "calls to the fleet store keep failing; the log has the cause" : null;
    }
}
