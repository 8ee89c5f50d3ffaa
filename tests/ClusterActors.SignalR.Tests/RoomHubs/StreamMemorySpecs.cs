using System.Text.Json;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Watching;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests.RoomHubs;

[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class StreamMemorySpecs
{
    /// <summary>Holds up each of Ann's streams at its first item, as a connection does whose page has stopped reading.</summary>
    private sealed class Stall : IHubFilter
    {
        private int _opened;
        private int _stalled;

        public int Opened => _opened;

        public int Stalled => _stalled;

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
        {
            var result = await next(invocationContext);
            return invocationContext.Context.UserIdentifier == "ann" && result is IAsyncEnumerable<object> items ? ReadAsync(items) : result;
        }

        private async IAsyncEnumerable<object> ReadAsync(IAsyncEnumerable<object> items)
        {
            Interlocked.Increment(ref _opened);
            await foreach (var item in items)
            {
                Interlocked.Increment(ref _stalled);
                await Ended.Task;
                yield return item;
            }
        }
    }

    [Theory]
    [InlineData(null)]
    [InlineData("namesake")]
    public async Task A_page_that_stops_reading_holds_the_entries_of_only_a_few_reads(string? policy)
    {
        var stall = new Stall();
        await using var site = new RoomHubSite(
            builder => builder.Services.AddRoom<Clubs.HallRoom>().AddSignalR(hubs => hubs.AddFilter(stall)),
            app => app.MapRoomHub("/rooms", offer => offer.Room<Clubs.HallRoom>(RoomIds.Any).History<string>(policy)));
        await site.InitializeAsync();
        foreach (var id in (string[])["ann", "bo"])
            await site.App.Services.GetRequiredService<IRooms>().Get<Clubs.HallRoom>(id).CallAsync(new Clubs.Post(3));
        await using var ann = await site.ConnectAsync("ann");
        await using var bo = await site.ConnectAsync("bo");

        var reads = Task.WhenAll(Enumerable.Range(0, 20).Select(_ => Clubs.OlderAsync(ann, "hall", "ann", limit: 1000)));
        await Eventually.HoldsAsync(() => stall is { Opened: 20, Stalled: >= 4 }, () => "all reads have arrived");

        Assert.Equal(3, (await Clubs.OlderAsync(bo, "hall", "bo")).Count);
        var stalled = stall.Stalled;
        stall.Ended.SetResult();
        Assert.All(await reads, entries => Assert.Equal(3, entries.Count));
        Assert.Equal(4, stalled);
    }

    [Theory]
    [InlineData("Watch")]
    [InlineData("Follow", 0)]
    [InlineData("Older", 9, 1)]
    [InlineData("Presence")]
    public async Task A_stream_waits_until_the_guard_has_memory_for_it(string method, params object[] arguments)
    {
        await using var site = new RoomHubSite(
            builder => builder.Services.AddRoom<Office.NoteRoom>(),
            app => app.MapRoomHub("/rooms", offer => Office.Notes(offer).View().History<string>().Presence()));
        await site.InitializeAsync();
        var rooms = site.App.Services.GetRequiredService<RoomRuntime>();
        await rooms.Get<Office.NoteRoom>("a").CallAsync(new Office.Write("hello"));
        await using var ann = await site.ConnectAsync("ann");

        // A guard that takes no more samples has a fixed amount to spare, and never takes it back from a slow read.
        rooms.Memory.Dispose();
        IWatchAdmission? all = null;
        await Eventually.HoldsAsync(
            () => (all = rooms.Memory.Watches.Enter(new MemoryNeed(long.MaxValue / 2, IsUrgent: true))).IsGranted, () => "one read has all the memory");
        var first = ann.StreamAsyncCore<JsonElement>($"ClusterActors.{method}", ["note", "a", .. arguments]).FirstAsync().AsTask();
        await Eventually.HoldsAsync(() => first.IsCompleted || rooms.Memory.Watches.AwaitedBytes > 0, "the stream has arrived");

        Assert.False(first.IsCompleted);
        all!.Dispose();
        await first.WaitAsync(Eventually.Limit);
    }
}
