using System.Text.Json;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using static ClusterActors.SignalR.Tests.RoomHubs.Clubs;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>When an open stream checks the policy of its offer.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class StreamPolicySpecs
{
    private int _checks;
    private volatile bool _isRemoved;

    [Theory]
    [InlineData("Watch")]
    [InlineData("Follow", 0)]
    public async Task A_removed_user_gets_no_later_item(string method, params object[] arguments)
    {
        await using var site = await StartAsync(offer => Office.Notes(offer).View(policy: "member").History<string>(policy: "member"));
        var note = RoomOf<Office.NoteRoom>(site);
        await note.CallAsync(new Office.Write("before"));
        await using var ann = await site.ConnectAsync("ann");
        var items = ann.StreamAsyncCore<JsonElement>($"ClusterActors.{method}", ["note", "a", .. arguments]).GetAsyncEnumerator();
        Assert.True(await NextAsync(items));

        _isRemoved = true;
        await note.CallAsync(new Office.Write("after"));

        Assert.EndsWith("(forbidden)", (await Assert.ThrowsAsync<HubException>(() => NextAsync(items))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_removed_user_does_not_learn_who_arrives()
    {
        await using var site = await StartAsync(offer => Office.Notes(offer).Presence(policy: "member"));
        await using var ann = await site.ConnectAsync("ann");
        await using var bo = await site.ConnectAsync("bo");
        await using var ofAnn = await PresenceWatch.OpenAsync(ann, "note", "a");

        _isRemoved = true;
        await using var ofBo = await PresenceWatch.OpenAsync(bo, "note", "a");

        await Assert.ThrowsAsync<HubException>(ofAnn.NextAsync);
    }

    [Fact]
    public async Task Entries_that_are_ready_together_share_a_check()
    {
        await using var site = await StartAsync(offer => offer.Room<HallRoom>(RoomIds.Any).History<string>(policy: "member"));
        await RoomOf<HallRoom>(site).CallAsync(new Post(200));
        await using var ann = await site.ConnectAsync("ann");

        Assert.Equal(200, (await RoomHubSite.EntriesAsync(ann, "hall", "a", 200)).Count);
        var older = await OlderAsync(ann, "hall", "a", limit: 300);
        Assert.Equal(Enumerable.Range(1, 200).Reverse(), older.Select(entry => entry.GetProperty("number").GetInt32()));

        Assert.InRange(_checks, 4, 12);
    }

    [Fact]
    public async Task With_an_interval_only_a_new_stream_is_checked_before_it_has_passed()
    {
        await using var site = await StartAsync(offer => Office.Notes(offer).History<string>(policy: "member").CheckPoliciesEvery(TimeSpan.FromHours(1)));
        var note = RoomOf<Office.NoteRoom>(site);
        await note.CallAsync(new Office.Write("before"));
        await using var ann = await site.ConnectAsync("ann");
        var items = ann.StreamAsync<JsonElement>("ClusterActors.Follow", "note", "a", 0).GetAsyncEnumerator();
        Assert.True(await NextAsync(items));

        _isRemoved = true;
        await note.CallAsync(new Office.Write("after"));

        Assert.True(await NextAsync(items));
        Assert.EndsWith("(forbidden)", await ErrorOfAsync(ann, "Follow", "note", "a", 0), StringComparison.Ordinal);
        Assert.Throws<InvalidOperationException>(() => Office.Notes(new RoomOffers(site.App.Services)).View().CheckPoliciesEvery(TimeSpan.FromHours(1)));
    }

    private static Task<bool> NextAsync(IAsyncEnumerator<JsonElement> items) => items.MoveNextAsync().AsTask().WaitAsync(Eventually.Limit);

    private static IRoomRef RoomOf<TRoom>(RoomHubSite site)
        where TRoom : Room => site.App.Services.GetRequiredService<IRooms>().Get<TRoom>("a");

    private async Task<RoomHubSite> StartAsync(Action<RoomOffers> offer)
    {
        var site = new RoomHubSite(
            builder => builder.Services.AddRoom<Office.NoteRoom>().AddRoom<HallRoom>().AddAuthorizationBuilder().AddPolicy(
                "member",
                policy => policy.RequireAssertion(request =>
                {
                    Interlocked.Increment(ref _checks);
                    return !_isRemoved || request.Resource is not PageCaller { User: "ann" };
                })),
            app => app.MapRoomHub("/rooms", offer));
        await site.InitializeAsync();
        return site;
    }
}
