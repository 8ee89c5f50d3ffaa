using System.Text.Json;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Watching;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests.RoomHubs;

public sealed class StreamMemorySpecs
{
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
