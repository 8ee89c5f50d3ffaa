using System.Collections.Concurrent;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Client;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using static ClusterActors.SignalR.Tests.RoomHubs.RoomHubSite;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>What a page learns about a call that has failed, and about a room that does not exist.</summary>
public sealed class CallTruthSpecs(CallTruthSpecs.Market market) : IClassFixture<CallTruthSpecs.Market>
{
    private const string Proof = "An unexpected error occurred invoking 'a command that has changed nothing' on the server.";

    private readonly string _id = Guid.NewGuid().ToString();

    /// <summary>Counts the runs of each room.</summary>
    public sealed class Runs : ConcurrentDictionary<string, int>;

    public sealed record Act(string How, Guid? Receipt = null) : IRoomCall<int>;

    public sealed record Look : IRoomQuery<int>;

    public sealed class Market() : RoomHubSite(
        builder => builder.Services.AddSingleton<Runs>().AddRoom<LotRoom>().AddRoom<VaultRoom>(),
        app => app.MapRoomHub("/rooms", offer =>
        {
            offer.Room<LotRoom>(RoomIds.Existing).Call<Act>();
            offer.Room<VaultRoom>(RoomIds.Existing).Call<Act>().Call<Look>().View().History<string>();
        }));

    [Room("lot")]
    public sealed class LotRoom(IRooms rooms, Runs runs) : Room<string>
    {
        public async Task<int> HandleAsync(Act act)
        {
            var run = runs.AddOrUpdate(Id, 1, (_, count) => count + 1);
            Save(act.How.EndsWith("fill", StringComparison.Ordinal) ? new string('x', 600_000) : act.How);
            if (act.How.StartsWith("charge", StringComparison.Ordinal))
                await rooms.Get<LotRoom>($"{Id}-payer").CallAsync(new Act("pay", act.How == "charge with a receipt" ? Guid.NewGuid() : null));
            if (act.How is "throw" or "charge and throw" or "charge with a receipt")
                throw new IOException("The mail server does not reply.");
            if (act.How == "close")
                Delete();
            return run;
        }

        protected override string Initial() => "";
    }

    [Room("vault")]
    public sealed class VaultRoom : Room<int>, IRoomAccess, IRoomView<int>
    {
        public bool Allows(string? user, RoomAccess access) => user == "ann";

        public int View(string? viewer) => State;

        public int Handle(Look look) => State;

        public int Handle(Act act)
        {
            if (act.How == "close")
                Delete();
            else
                Save(1);
            return 0;
        }

        protected override int Initial() => 0;
    }

    private IRooms Rooms => market.App.Services.GetRequiredService<IRooms>();

    private Runs RunsOf => market.App.Services.GetRequiredService<Runs>();

    [Theory]
    [InlineData("fill", "too-large", false, 1)]
    [InlineData("charge and fill", "too-large", true, 1)]
    [InlineData("charge with a receipt", "outcome-unknown", true, 2)]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_call_that_can_never_succeed_ends_at_once_with_what_is_known(string how, string code, bool mayHaveHappened, int runs)
    {
        await using var ann = await OpenAsync();

        var failure = await Assert.ThrowsAsync<CommandException>(() => CallAsync(ann, "lot", _id, "Act", $$"""{"how":"{{how}}"}"""));

        Assert.Equal((code, mayHaveHappened, 1 + runs), (failure.Code, failure.MayHaveHappened, RunsOf[_id]));
        Assert.Equal(mayHaveHappened ? 1 : 0, RunsOf.GetValueOrDefault($"{_id}-payer"));
    }

    [Theory]
    [InlineData("throw", true)]
    [InlineData("charge and throw", false)]
    public async Task The_error_of_a_room_that_has_thrown_tells_whether_the_attempt_has_changed_nothing(string how, bool isProven)
    {
        await using var ann = await OpenAsync();

        var failure = await Assert.ThrowsAsync<HubException>(() => ActAsync(ann, how, number: 1));

        Assert.Equal(isProven ? Proof : "An unexpected error occurred invoking 'ClusterActors.Call' on the server.", failure.Message);
    }

    [Fact]
    public async Task The_retry_of_a_call_that_has_deleted_its_room_gets_its_reply_and_a_new_call_does_not_find_the_room()
    {
        await using var ann = await OpenAsync();
        var reply = await ActAsync(ann, "close", number: 1);
        await using var again = await market.ConnectAsync("ann");

        var refusal = await Assert.ThrowsAsync<HubException>(() => ActAsync(again, "bid", number: 2));

        Assert.Equal(reply, await ActAsync(again, "close", number: 1));
        Assert.EndsWith("does not exist. (not-found)", refusal.Message, StringComparison.Ordinal);
        Assert.False(await Rooms.Get<LotRoom>(_id).ExistsAsync());
    }

    [Theory]
    [InlineData("call")]
    [InlineData("invalid call")]
    [InlineData("query")]
    [InlineData("watch")]
    [InlineData("follow")]
    [InlineData("invalid follow")]
    public async Task A_stranger_gets_the_same_refusal_from_a_room_with_rules_whether_or_not_it_exists(string use)
    {
        await Rooms.Get<VaultRoom>(_id).AsServer().CallAsync(new Act("open"));
        await Rooms.Get<VaultRoom>($"{_id}-deleted").AsServer().CallOnceAsync(new Act("close"), "k");
        await using var eve = await market.ConnectAsync("eve");

        var ofExisting = await RefusalAsync(_id);

        Assert.Equal([ofExisting, ofExisting], [await RefusalAsync($"{_id}-missing"), await RefusalAsync($"{_id}-deleted")]);

        async Task<string> RefusalAsync(string id) => (await Assert.ThrowsAsync<HubException>(() => use switch
        {
            "call" => eve.InvokeAsync("ClusterActors.Call", "vault", id, "Act", new { how = "steal" }, Key(1)),
            "invalid call" => eve.InvokeAsync("ClusterActors.Call", "vault", id, "Act", new { }, Key(1)),
            "query" => eve.InvokeAsync("ClusterActors.Call", "vault", id, "Look", new { }, Key(1)),
            "watch" => ViewAsync(eve, "vault", id),
            _ => eve.StreamAsync<object>("ClusterActors.Follow", "vault", id, use == "follow" ? 0 : -5000).FirstAsync().AsTask().WaitAsync(Eventually.Limit),
        })).Message;
    }

    private static string Key(int number) => $"command(0123456789abcdef,{number},1)";

    private Task<int> ActAsync(HubConnection page, string how, int number) =>
        page.InvokeAsync<int>("ClusterActors.Call", "lot", _id, "Act", new { how }, Key(number));

    private async Task<HubConnection> OpenAsync()
    {
        await Rooms.Get<LotRoom>(_id).CallAsync(new Act("open"));
        return await market.ConnectAsync("ann");
    }
}
