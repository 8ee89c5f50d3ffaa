using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.SignalR.RoomHubs;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using static ClusterActors.SignalR.Tests.RoomHubs.Clubs;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>What <see cref="RoomOffer.Presence"/> tells a page.</summary>
public sealed class PagePresenceSpecs(Clubs clubs) : IClassFixture<Clubs>
{
    private sealed class ClubFleet : WebFleet
    {
        protected override void Configure(WebApplicationBuilder builder)
        {
            base.Configure(builder);
            AddRooms(builder);
        }

        protected override void Map(WebApplication app) => app.MapRoomHub("/rooms", offer => offer.Room<ClubRoom>(RoomIds.Any).Presence()).AllowAnonymous();
    }

    private const string Guests = "/guests";

    private readonly string _id = Guid.NewGuid().ToString();

    [Fact]
    public async Task A_user_is_listed_once_until_the_last_of_its_streams_has_ended()
    {
        await using var guest = await clubs.ConnectAsync(null, Guests);
        await using var ann = await clubs.ConnectAsync("ann", Guests);
        await using var annAgain = await clubs.ConnectAsync("ann", Guests);
        await using var seen = await PresenceWatch.OpenAsync(guest, "hall", _id);
        await using var first = await PresenceWatch.OpenAsync(ann, "hall", _id);
        await using var second = await PresenceWatch.OpenAsync(ann, "hall", _id);
        await using var third = await PresenceWatch.OpenAsync(annAgain, "hall", _id);
        Assert.Equal(["", "+ann", "+ann", "+ann"], [seen.First, first.First, third.First, await seen.NextAsync()]);

        await first.StopAsync();
        await annAgain.StopAsync();
        await using var bo = await clubs.ConnectAsync("bo", Guests);
        await using var ofBo = await PresenceWatch.OpenAsync(bo, "hall", _id);
        Assert.Equal(["+ann +bo", "+bo"], [ofBo.First, await seen.NextAsync()]);

        await second.StopAsync();
        Assert.Equal("-ann", await seen.NextAsync());
        await bo.StopAsync();
        Assert.Equal("-bo", await seen.NextAsync());
        Assert.False(await clubs.App.Services.GetRequiredService<IRooms>().Get<HallRoom>(_id).ExistsAsync());
    }

    [Fact]
    public async Task A_user_without_the_right_to_read_is_refused_and_one_who_loses_it_leaves()
    {
        var club = await clubs.FoundAsync($"a/{_id}", "ann", "bo");
        await using var ann = await clubs.ConnectAsync("ann@a");
        await using var bo = await clubs.ConnectAsync("bo@a");
        await using var cy = await clubs.ConnectAsync("cy@a");
        await using var ofAnn = await PresenceWatch.OpenAsync(ann, "club", _id);

        Assert.Equal("You are not allowed to read this room. (forbidden)", await ErrorOfAsync(cy, "Presence", "club", _id));
        await using var ofBo = await PresenceWatch.OpenAsync(bo, "club", _id);
        Assert.Equal("+bo", await ofAnn.NextAsync());

        await club.CallAsync(new SetMember("bo", IsMember: false));
        Assert.Equal("You are not allowed to read this room. (forbidden)", (await Assert.ThrowsAsync<HubException>(ofBo.NextAsync)).Message);
        Assert.Equal("-bo", await ofAnn.NextAsync());
        Assert.DoesNotContain(clubs.Errors, line => line.Contains("not allowed", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Presence_needs_its_offer_and_its_policy()
    {
        await using var ann = await clubs.ConnectAsync("ann@a");
        await using var withPolicy = await clubs.ConnectAsync("ann@a", "/only");

        Assert.EndsWith("(not-offered)", await ErrorOfAsync(ann, "Presence", "hall", "main"), StringComparison.Ordinal);
        Assert.EndsWith("(forbidden)", await ErrorOfAsync(withPolicy, "Presence", "hall", "main"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_group_of_the_hub_shows_who_is_present()
    {
        await using var ann = await clubs.ConnectAsync("ann", Guests);
        await using var present = await PresenceWatch.OpenAsync(ann, "hall", _id);
        var room = clubs.App.Services.GetRequiredService<IRooms>().Get<HallRoom>(_id).Group;

        foreach (var group in new[] { room, Delivery.HubGroupNames.OfPresence(room) })
            Assert.Equal(0, await ann.InvokeAsync<int>("Count", group));
    }

    [Fact]
    public void Streams_that_have_seen_the_same_users_share_their_next_item()
    {
        var (before, now) = (new PresentUsers(["ann", "bo"]), new PresentUsers(["bo", "cy"]));

        var item = now.ChangeFrom(before.Users);

        Assert.Equal("""{"joined":["cy"],"left":["ann"]}""", item?.GetRawText());
        Assert.Equal((item, now.Everyone()), (now.ChangeFrom(before.Users), now.Everyone()));
        Assert.Null(now.ChangeFrom(["cy", "bo"]));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Only_the_page_beyond_the_limit_is_refused_and_it_gets_the_next_free_place()
    {
        await using var ann = await clubs.ConnectAsync("ann", Guests);
        await using var cy = await clubs.ConnectAsync("cy", Guests);
        await using var ofAnn = await PresenceWatch.OpenAsync(ann, "hall", _id);
        List<RawHubClient> crowd = [];
        try
        {
            while (crowd.Count < 999)
            {
                crowd.Add(await RawHubClient.ConnectAsync($"{clubs.App.Urls.Single()}{Guests}?user=bo"));
                await crowd[^1].SendAsync(new { type = 4, invocationId = "1", target = "ClusterActors.Presence", arguments = new[] { "hall", _id } });
                Assert.True((await crowd[^1].ReceiveAsync()).TryGetProperty("item", out _));
            }

            var refusal = await Assert.ThrowsAsync<HubException>(() => PresenceWatch.OpenAsync(cy, "hall", _id));
            Assert.EndsWith("(too-many)", refusal.Message, StringComparison.Ordinal);
        }
        finally
        {
            crowd.ForEach(page => page.Dispose());
        }

        Assert.Equal(["+bo", "-bo"], [await ofAnn.NextAsync(), await ofAnn.NextAsync()]);
        await using var ofCy = await PresenceWatch.OpenAsync(cy, "hall", _id);
        Assert.Equal(["+ann +cy", "+cy"], [ofCy.First, await ofAnn.NextAsync()]);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Users_see_each_other_across_instances_and_return_through_another_one()
    {
        var fleet = new ClubFleet { HasRooms = true };
        await fleet.InitializeAsync();
        try
        {
            var club = fleet.ServicesOf(0).GetRequiredService<IRooms>().Get<ClubRoom>(_id).AsServer();
            await club.CallAsync(new SetMember("ann"));
            await club.CallAsync(new SetMember("bo"));
            await using var ann = await ConnectAsync(0, "ann");
            await using var bo = await ConnectAsync(1, "bo");
            await using var ofAnn = await PresenceWatch.OpenAsync(ann, "club", _id);
            await using var ofBo = await PresenceWatch.OpenAsync(bo, "club", _id);
            Assert.Equal(["+ann +bo", "+bo"], [ofBo.First, await ofAnn.NextAsync()]);

            await ann.StopAsync();
            Assert.Equal("-ann", await ofBo.NextAsync());
            await using var back = await ConnectAsync(1, "ann");
            await using var again = await PresenceWatch.OpenAsync(back, "club", _id);
            Assert.Equal(["+ann +bo", "+ann"], [again.First, await ofBo.NextAsync()]);
        }
        finally
        {
            await fleet.DisposeAsync();
        }

        async Task<HubConnection> ConnectAsync(int instance, string user)
        {
            var connection = new HubConnectionBuilder().WithUrl($"{fleet.Worker(instance)}/rooms?user={user}").Build();
            await connection.StartAsync().WaitAsync(Eventually.Limit);
            return connection;
        }
    }
}
