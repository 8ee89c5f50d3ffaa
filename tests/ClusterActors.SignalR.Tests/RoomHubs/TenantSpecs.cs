using System.Text.Json;
using ClusterActors.RoomHubs;
using ClusterActors.SignalR.Client;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using static ClusterActors.SignalR.Tests.RoomHubs.Clubs;
using static ClusterActors.SignalR.Tests.RoomHubs.RoomHubSite;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>The rooms that a page reaches with <see cref="RoomIds.Under"/>.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class TenantSpecs(Clubs clubs) : IClassFixture<Clubs>
{
    private readonly string _id = Guid.NewGuid().ToString();

    [Fact]
    public async Task Each_offer_reaches_the_room_of_the_users_tenant()
    {
        await (await clubs.FoundAsync($"a/{_id}", "ann")).CallAsync(new Post(1));
        await (await clubs.FoundAsync($"b/{_id}", "ann", "bo")).CallAsync(new Post(1));
        await using var bo = await clubs.ConnectAsync("bo@b");
        await using var present = await PresenceWatch.OpenAsync(bo, "club", _id);
        await using var ann = await clubs.ConnectAsync("ann@a");

        Assert.Equal($"a/{_id}", (await CallAsync(ann, "club", _id, "Where")).GetString());
        Assert.Equal($"a/{_id}", (await ViewAsync(ann, "club", _id)).GetString());
        Assert.Equal($"a/{_id}", (await EntriesAsync(ann, "club", _id, 1))[0].GetString());
        Assert.Equal($"a/{_id}", Assert.Single(await OlderAsync(ann, "club", _id)).GetProperty("value").GetString());
        await using var own = await PresenceWatch.OpenAsync(ann, "club", _id);
        Assert.Equal("+ann", own.First);
    }

    [Theory]
    [InlineData("/rooms", "ann@a/b", "c", "a/b/c")]
    [InlineData("/only", "ann@a", "main", "a/main")]
    [InlineData("/own", "ann@a", null, "a/ann")]
    [InlineData("/own", "c@a/b", null, "a/b/c")]
    [InlineData("/own", "b/c@a", null, "a/b%2Fc")]
    [InlineData("/own", "b%252Fc@a", null, "a/b%252Fc")]
    public async Task Each_rule_puts_the_tenant_before_the_id(string hub, string user, string? id, string expected)
    {
        await using var page = await clubs.ConnectAsync(user, hub);

        Assert.Equal(expected, (await CallAsync(page, "hall", id, "Where")).GetString());
    }

    [Theory]
    [InlineData("/rooms", "ann", "x", "forbidden")]
    [InlineData("/rooms", "ann@", "x", "forbidden")]
    [InlineData("/rooms", "ann@a", "", "invalid-id")]
    [InlineData("/rooms", "ann@a", null, "invalid-id")]
    [InlineData("/rooms", "ann@a", "b/c", "invalid-id")]
    [InlineData("/only", "ann@a", "side", "not-found")]
    [InlineData("/only", "ann@a", "a/main", "invalid-id")]
    [InlineData("/own", "ann@a", "bo", "forbidden")]
    public async Task A_request_without_a_tenant_or_with_an_id_outside_the_rule_is_refused(string hub, string user, string? id, string code)
    {
        await using var page = await clubs.ConnectAsync(user, hub);

        Assert.Equal(code, (await Assert.ThrowsAsync<CommandException>(() => CallAsync(page, "hall", id, "Where"))).Code);
    }

    [Theory]
    [InlineData("{0}", "forbidden")]
    [InlineData("b/{0}", "invalid-id")]
    [InlineData("../b/{0}", "invalid-id")]
    public async Task The_errors_are_the_same_whether_or_not_another_tenant_has_the_room(string pattern, string code)
    {
        var id = pattern.Replace("{0}", _id, StringComparison.Ordinal);
        await using var ann = await clubs.ConnectAsync("ann@a");
        var before = await ErrorsAsync();

        await clubs.FoundAsync($"b/{_id}", "ann");
        await clubs.FoundAsync($"a/b/{_id}", "ann");

        Assert.Equal(before, await ErrorsAsync());
        Assert.All(before, error => Assert.EndsWith($" ({code})", error, StringComparison.Ordinal));

        async Task<string[]> ErrorsAsync() =>
        [
            (await Assert.ThrowsAsync<HubException>(() => ann.InvokeAsync("ClusterActors.Call", "club", id, "Where", new { }, "key"))).Message,
            await ErrorOfAsync(ann, "Watch", "club", id),
            await ErrorOfAsync(ann, "Follow", "club", id, 0),
            await ErrorOfAsync(ann, "Older", "club", id, null, 5),
            await ErrorOfAsync(ann, "Presence", "club", id),
        ];
    }

    [Fact]
    public async Task A_command_is_refused_when_its_retry_comes_from_another_tenant_of_the_same_user()
    {
        await using var inA = await clubs.ConnectAsync("ann@a");
        await using var againInA = await clubs.ConnectAsync("ann@a");
        await using var inB = await clubs.ConnectAsync("ann@b");
        var tag = await inA.StreamAsync<string>("ClusterActors.User").FirstAsync().AsTask().WaitAsync(Eventually.Limit);
        var key = $"command({Guid.NewGuid():N}-user-{tag},1,1)";

        Assert.Equal($"a/{_id}", (await RetryAsync(againInA)).GetString());
        Assert.Contains("(user-changed", (await Assert.ThrowsAsync<HubException>(() => RetryAsync(inB))).Message, StringComparison.Ordinal);

        Task<JsonElement> RetryAsync(HubConnection page) => page.InvokeAsync<JsonElement>("ClusterActors.Call", "hall", _id, "Where", new { }, key);
    }

    [Fact]
    public void A_rule_that_no_page_could_meet_or_that_has_two_tenants_is_rejected()
    {
        Assert.Throws<InvalidOperationException>(() => RoomIds.Only("a/b").Under(_ => "a"));
        Assert.Throws<InvalidOperationException>(() => RoomIds.Any.Under(_ => "a").Under(_ => "b"));
    }
}
