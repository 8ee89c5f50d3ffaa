using ClusterActors.FleetStore.Routing;
using ClusterActors.Gateway;
using ClusterActors.Protocol.Partitions;

namespace ClusterActors.FleetStore.Tests.Routing;

public sealed class RecentFailuresSpecs
{
    [Theory]
    [InlineData(StoreStatus.Unavailable, true)]
    [InlineData(StoreStatus.Unknown, true)]
    [InlineData(StoreStatus.Invalid, false)]
    [InlineData(StoreStatus.Conflict, false)]
    internal void Only_failures_of_the_store_count_and_one_burst_ends_within_the_tolerance(StoreStatus status, bool counts)
    {
        var failures = new RecentFailures(each => each == status ? 100 : 0);

        Assert.Equal(counts, failures.WhyUnable(TimeSpan.Zero) is not null);
        Assert.Null(failures.WhyUnable(HealthWatch.Tolerance));
    }
}
