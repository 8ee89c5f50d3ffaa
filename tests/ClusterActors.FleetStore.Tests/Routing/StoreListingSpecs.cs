using System.Buffers;
using ClusterActors.FleetStore.Partitions;
using ClusterActors.FleetStore.Routing;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Partitions;
using ClusterActors.TestSupport;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.FleetStore.Tests.Routing;

public sealed class StoreListingSpecs
{
    [Theory]
    [InlineData(10, 20)]
    [InlineData(DataLimits.MaxListed, DataLimits.MaxListed)]
    public async Task A_long_listing_requests_at_most_twice_what_fits_into_a_page(int fitting, int expectedLimit)
    {
        const int Pages = 8;
        var clock = new FakeTimeProvider();
        var router = new StoreRouter(new PartitionStores("self", clock), TimeSpan.FromHours(1), clock);
        var request = new StoreRequest(0, StoreOperation.ListEntries, 0, default) { Number = DataLimits.DefaultListed };
        List<int> limits = [];

        var listing = StoreListing.MergeAsync(router, request, default).CountAsync().AsTask();
        await Eventually.HoldsAsync(AnswerCalls, "the listing has ended");

        Assert.Equal((Pages, expectedLimit, limits.Sum(limit => Math.Min(limit, fitting))), (limits.Count, limits[^1], await listing));

        bool AnswerCalls()
        {
            foreach (var call in router.Take())
                router.Complete(call, call is PartitionCountCall ? new(0, StoreStatus.Done) { Number = 1 } : PageOf((int)call.Request.Number));
            return listing.IsCompleted;
        }

        StoreResponse PageOf(int limit)
        {
            limits.Add(limit);
            var page = new ArrayBufferWriter<byte>();
            for (var count = 0; count < Math.Min(limit, fitting); count++)
                StoreCodec.Write(page, new StoreResponse(0, StoreStatus.Done) { Key = "key"u8.ToArray() });
            return new StoreResponse(0, StoreStatus.Done) { Value = page.WrittenMemory, Number = limits.Count < Pages ? 1 : 0 };
        }
    }

    [Fact]
    public async Task A_short_listing_of_large_entries_reads_few_more_than_it_returns()
    {
        const int Partitions = 16;
        const int EntryBytes = 50_000;
        var clock = new FakeTimeProvider();
        var router = new StoreRouter(new PartitionStores("self", clock), TimeSpan.FromHours(1), clock);
        var request = new StoreRequest(0, StoreOperation.ListEntries, 0, default) { Number = DataLimits.DefaultListed };
        var read = 0;

        var listing = StoreListing.MergeAsync(router, request, default).Take(10).CountAsync().AsTask();
        await Eventually.HoldsAsync(AnswerCalls, "the listing has ended");

        Assert.Equal(10, await listing);
        Assert.InRange(read, 10, Partitions + 10);

        bool AnswerCalls()
        {
            foreach (var call in router.Take())
                router.Complete(call, call is PartitionCountCall ? new(0, StoreStatus.Done) { Number = Partitions } : PageOf(call.Request));
            return listing.IsCompleted;
        }

        StoreResponse PageOf(StoreRequest asked)
        {
            var page = new ArrayBufferWriter<byte>();
            while (page.WrittenCount < (asked.PageBytes > 0 ? asked.PageBytes : PartitionEndpoint.MaxPageBytes))
                StoreCodec.Write(page, new StoreResponse(0, StoreStatus.Done) { Key = new[] { (byte)++read }, Value = new byte[EntryBytes] });
            return new StoreResponse(0, StoreStatus.Done) { Value = page.WrittenMemory, Number = 1 };
        }
    }
}
