using ClusterActors.TestSupport;
using Microsoft.AspNetCore.SignalR.Client;
using static ClusterActors.SignalR.Tests.RoomHubs.Clubs;
using static ClusterActors.SignalR.Tests.RoomHubs.RoomHubSite;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>How a page reads older entries, and which errors its streams have.</summary>
public sealed class OlderEntrySpecs(Clubs clubs) : IClassFixture<Clubs>
{
    private const string Guests = "/guests";

    private readonly string _id = Guid.NewGuid().ToString();

    [Fact]
    public async Task The_entries_before_a_number_come_newest_first_without_the_erased_ones()
    {
        var club = await clubs.FoundAsync($"a/{_id}", "ann");
        await club.CallAsync(new Post(250));
        await club.CallAsync(new Strike(3));
        await using var ann = await clubs.ConnectAsync("ann@a");

        Assert.Equal([250, 249], await NumbersAsync(ann, "club", before: null, limit: 2));
        Assert.Equal([4, 2, 1], await NumbersAsync(ann, "club", before: 5, limit: 20));
        Assert.Equal(Enumerable.Range(30, 210).Reverse(), await NumbersAsync(ann, "club", before: 240, limit: 210));
        Assert.Empty(await NumbersAsync(ann, "club", before: 1, limit: 20));
    }

    [Fact]
    public async Task The_start_of_a_trimmed_history_is_its_end_and_no_error()
    {
        await using var ann = await clubs.ConnectAsync("ann", Guests);
        await CallAsync(ann, "hall", _id, "Post", """{"count":5}""");
        await CallAsync(ann, "hall", _id, "Keep", """{"count":2}""");

        await Eventually.HoldsAsync(async () => await NumbersAsync(ann, "hall", before: null, limit: 20) is [5, 4], () => "the history is trimmed");
        Assert.Empty(await NumbersAsync(ann, "hall", before: 4, limit: 20));
    }

    [Theory]
    [InlineData("/rooms", "bo@a", "club", 1, 1, "forbidden")]
    [InlineData("/only", "ann@a", "hall", 1, 1, "forbidden")]
    [InlineData("/rooms", "ann@a", "hall", 1, 1, "not-offered")]
    [InlineData("/rooms", "ann@a", "club", -1, 1, "out-of-range")]
    [InlineData("/rooms", "ann@a", "club", 1, 0, "out-of-range")]
    [InlineData("/rooms", "ann@a", "club", 1, 1001, "out-of-range")]
    public async Task A_read_needs_the_right_the_policy_the_offer_and_a_range(string hub, string user, string type, long before, int limit, string code)
    {
        await clubs.FoundAsync("a/main", "ann");
        await using var page = await clubs.ConnectAsync(user, hub);

        Assert.EndsWith($" ({code})", await ErrorOfAsync(page, "Older", type, "main", before, limit), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("bug", "An error occurred on the server while streaming results. (failed)")]
    [InlineData("closed", "It is closed (today) ()")]
    public async Task The_error_of_a_stream_ends_with_its_code_and_with_nothing_that_looks_like_one(string id, string error)
    {
        await using var ann = await clubs.ConnectAsync("ann", Guests);

        Assert.Equal(error, await ErrorOfAsync(ann, "Watch", "hall", id));
    }

    private async Task<List<int>> NumbersAsync(HubConnection page, string type, long? before, int limit) =>
        (await OlderAsync(page, type, _id, before, limit)).ConvertAll(entry => entry.GetProperty("number").GetInt32());
}
