using System.Runtime;
using Akka.Actor;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Core.Hosting;

namespace ClusterActors.Actors.Tests.Hosting;

public sealed class HeapActorSpecs
{
    private const long MiB = 1024 * 1024;

    [Fact]
    public async Task A_node_hosted_in_an_application_starts_no_heap_actor()
    {
        await using var node = await TestNode.StartAsync("clustersSwitch = 0");

        await Assert.ThrowsAsync<ActorNotFoundException>(() => node.System.ActorSelection("/user/heap").ResolveOne(Eventually.Limit));
    }

    [Theory]
    [InlineData(true, GCLatencyMode.Interactive, true)]
    [InlineData(true, GCLatencyMode.Batch, false)] // concurrent collection is off
    [InlineData(false, GCLatencyMode.Interactive, false)]
    public void Collections_need_the_applications_consent_and_must_not_block(bool isAsked, GCLatencyMode mode, bool isAllowed) =>
        Assert.Equal(isAllowed, HeapActor.Allows(isAsked, mode));

    [Fact]
    public void A_heap_that_grows_little_is_left_alone()
    {
        var pace = new HeapActor.Pace(100 * MiB);

        Assert.Equal(pace, pace.Sample(committed: 160 * MiB, filled: 100 * MiB));
    }

    [Fact]
    public void After_a_burst_the_heap_is_collected_until_the_free_memory_is_released()
    {
        var pace = new HeapActor.Pace(100 * MiB).Sample(committed: 1000 * MiB, filled: 1000 * MiB);
        var taken = 1000 * MiB;
        var collections = 0;
        for (; pace.RemainingCollections > 0; collections++)
            pace = pace.Sample(taken = Math.Max(taken - (50 * MiB), 110 * MiB), filled: 100 * MiB);

        Assert.Equal(110 * MiB, taken);
        Assert.InRange(collections, 18, HeapActor.Pace.MaxInARow);
        Assert.Equal(taken, pace.Settled);
        Assert.Equal(pace, pace.Sample(taken, filled: 100 * MiB));
    }

    [Fact]
    public void Memory_that_stays_in_use_becomes_the_new_baseline()
    {
        var pace = new HeapActor.Pace(100 * MiB);
        for (var looks = 0; looks < 5; looks++)
            pace = pace.Sample(committed: 500 * MiB, filled: 490 * MiB);

        Assert.Equal((500 * MiB, 0), (pace.Settled, pace.RemainingCollections));
    }

    [Fact]
    public void Memory_that_becomes_garbage_after_long_use_is_released()
    {
        var pace = new HeapActor.Pace(100 * MiB);
        for (var looks = 0; looks < 10; looks++)
            pace = pace.Sample(committed: 900 * MiB, filled: 890 * MiB);
        Assert.Equal(0, pace.RemainingCollections);

        // It is garbage now, which nobody knows before the next collection.
        var (taken, filled) = (900 * MiB, 890 * MiB);
        for (var looks = 0; looks < HeapActor.Pace.SamplesBetweenTrials + 30; looks++)
        {
            pace = pace.Sample(taken, filled);
            if (pace.RemainingCollections > 0)
                (taken, filled) = (Math.Max(taken - (50 * MiB), 110 * MiB), 100 * MiB);
        }

        Assert.Equal(110 * MiB, taken);
        Assert.Equal(0, pace.RemainingCollections);
    }

    [Fact]
    public void A_heap_that_is_mostly_in_use_is_rarely_collected()
    {
        var pace = new HeapActor.Pace(100 * MiB);
        var collections = 0;
        for (var looks = 0; looks < 1000; looks++)
        {
            pace = pace.Sample(committed: 500 * MiB, filled: 490 * MiB);
            collections += pace.RemainingCollections > 0 ? 1 : 0;
        }

        Assert.InRange(collections, 100, 130);
    }

    [Fact]
    public void Collections_stop_at_the_limit_when_no_memory_is_released()
    {
        var pace = new HeapActor.Pace(100 * MiB);
        var collections = 0;
        for (var looks = 0; looks < 1000; looks++)
        {
            pace = pace.Sample(committed: 500 * MiB, filled: 100 * MiB);
            collections += pace.RemainingCollections > 0 ? 1 : 0;
        }

        Assert.Equal(HeapActor.Pace.MaxInARow, collections);
    }
}
