using System.Runtime;
using Akka.Actor;
using ClusterActors.Actors.Hosting;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.TestSupport;

namespace ClusterActors.Actors.Tests.Hosting;

public sealed class HeapActorSpecs
{
    private const long MiB = 1024 * 1024;

    [Fact]
    public async Task A_node_in_the_host_of_an_application_leaves_its_heap_alone()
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
    public void After_a_burst_it_is_collected_until_what_was_empty_is_given_back()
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
    public void What_stays_in_use_is_soon_taken_for_settled()
    {
        var pace = new HeapActor.Pace(100 * MiB);
        for (var looks = 0; looks < 5; looks++)
            pace = pace.Sample(committed: 500 * MiB, filled: 490 * MiB);

        Assert.Equal((500 * MiB, 0), (pace.Settled, pace.RemainingCollections));
    }

    [Fact]
    public void What_was_in_use_for_a_while_is_given_back_too()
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
    public void While_much_is_in_use_it_is_seldom_collected()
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
    public void What_cannot_be_given_back_is_not_tried_for_ever()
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
