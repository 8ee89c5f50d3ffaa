using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>What happens when a hub of <c>MapRoomHub</c> is mapped.</summary>
public sealed class RoomOfferSpecs
{
    [JsonDerivedType(typeof(Reset), "reset")]
    public record Ping : IRoomCall;

    public sealed record Reset : Ping;

    [Authorize("staff")]
    public sealed record Gift(string Name);

    [Room("ping")]
    public sealed class PingRoom : Room<bool>
    {
        public void Handle(Ping ping) => Save(true);

        protected override bool Initial() => false;
    }

    private static readonly Dictionary<string, Action<RoomOffers>> Mistakes = new()
    {
        ["Cannot offer the room ZooRoom, because it is not registered."] = offer => offer.Room<Zoo.ZooRoom>(RoomIds.Any),
        ["Nothing of the room CartRoom is offered."] = offer => Cart(offer),
        ["The room CartRoom is offered twice."] = offer => _ = (Cart(offer), Cart(offer)),
        ["Cannot offer the call Deposit of the room CartRoom. The room has no public method"] = offer => Cart(offer).Call<Bank.Deposit>(),
        ["Cannot offer the call Put of the room CartRoom. It is offered already."] = offer => Cart(offer).Call<Bank.Put>().Call<Bank.Put>(),
        ["Cannot offer the call Put of the room CartRoom. There is no policy \"stuff\"."] = offer => Cart(offer).Call<Bank.Put>(policy: "stuff"),
        ["Cannot offer the call Put of the room CartRoom. IDisposable cannot be read"] =
            offer => Cart(offer).Call((IDisposable _, PageCaller _) => new Bank.Put("", false)),
        ["Cannot offer the call Put of the room CartRoom. [Authorize] or a similar attribute on its function"] =
            offer => Cart(offer).Call([Authorize("staff")] (string name, PageCaller _) => new Bank.Put(name, false)),
        ["Cannot offer the call Put of the room CartRoom. [Authorize] or a similar attribute on Gift"] =
            offer => Cart(offer).Call((Gift gift, PageCaller _) => new Bank.Put(gift.Name, false)),
        ["Cannot offer the call Put of the room CartRoom. A validation attribute on the parameter name"] =
            offer => Cart(offer).Call(([MaxLength(9)] string name, PageCaller _) => new Bank.Put(name, false)),
        ["Cannot offer the call Ping of the room PingRoom. Its [JsonDerivedType]"] = offer => offer.Room<PingRoom>(RoomIds.Any).Call<Ping>(),
        ["Cannot offer the query Add of the room WordsRoom. It must be an IRoomQuery"] = offer => Words(offer).Watch<QueryOfferSpecs.Add>(),
        ["Cannot offer the query Lookup of the room WordsRoom. Only a synchronous query"] = offer => Words(offer).Watch<QueryOfferSpecs.Lookup>(),
        ["Cannot offer the query Find of the room WordsRoom. Watch offers it as a call too."] =
            offer => Words(offer).Call<QueryOfferSpecs.Find>().Watch<QueryOfferSpecs.Find>(),
        ["Cannot offer the call Find of the room WordsRoom. Watch offers it as a call too."] =
            offer => Words(offer).Watch<QueryOfferSpecs.Find>().Call<QueryOfferSpecs.Find>(),
        ["Cannot offer the view of the room CartRoom. The room has none."] = offer => Cart(offer).View(),
        ["Cannot offer the history of the room CartRoom. It is offered already."] = offer => Cart(offer).History<int>().History<string>(),
    };

    [Fact]
    public async Task A_mistake_in_the_offers_fails_the_start_and_names_the_room_and_the_call()
    {
        await using var site = new RoomHubSite(
            builder => builder.Services.AddRoom<Bank.CartRoom>().AddRoom<PingRoom>().AddRoom<QueryOfferSpecs.WordsRoom>(), _ => { }).Build();

        Assert.All(Mistakes, mistake => Assert.StartsWith(
            mistake.Key, Assert.Throws<InvalidOperationException>(() => site.App.MapRoomHub("/rooms", mistake.Value)).Message, StringComparison.Ordinal));
        Assert.Throws<ArgumentException>(() => RoomIds.Only());
        Assert.Throws<ArgumentException>(() => RoomIds.Only("main", ""));
    }

    [Theory]
    [InlineData(false, "AddSignalR().AddClusterActors()")]
    [InlineData(true, "Remove AddNewtonsoftJsonProtocol")]
    public async Task An_application_whose_hubs_cannot_serve_the_offers_does_not_start(bool hasNewtonsoft, string advice)
    {
        var builder = WebFleet.CreateBuilder();
        var signalR = builder.Services.AddSignalR();
        if (hasNewtonsoft)
            signalR.AddNewtonsoftJsonProtocol().AddClusterActors();
        await using var app = builder.Build();

        Assert.Contains(advice, Assert.Throws<InvalidOperationException>(() => app.MapRoomHub("/rooms", Bank.Offer)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_types_are_written_in_development_if_they_differ_and_replace_no_other_file()
    {
        using var files = new TemporaryFiles();
        await using var site = new RoomHubSite(Bank.AddRooms, _ => { }).Build();
        var (app, path) = (site.App, Path.Combine(files.Root, "web", "rooms.d.ts"));
        var offers = new RoomOffers(app.Services);
        Bank.Offer(offers);
        var host = app.Services.GetRequiredService<IHostEnvironment>();
        host.ContentRootPath = files.Root;

        host.EnvironmentName = "Production";
        app.MapRoomHub("/a", Bank.Offer, "web/rooms.d.ts");
        Assert.False(File.Exists(path));

        host.EnvironmentName = "Development";
        app.MapRoomHub("/b", offer => Cart(offer).Call<Bank.Put>(), "web/rooms.d.ts");
        app.MapRoomHub("/c", Bank.Offer, "web/rooms.d.ts");
        Assert.Equal(offers.ToTypeScript(), await File.ReadAllTextAsync(Assert.Single(Directory.GetFiles(Path.GetDirectoryName(path)!))));

        await File.WriteAllTextAsync(path, offers.ToTypeScript().ReplaceLineEndings("\r\n"));
        app.MapRoomHub("/d", Bank.Offer, "web/rooms.d.ts");
        Assert.Contains("\r\n", await File.ReadAllTextAsync(path), StringComparison.Ordinal);

        var page = files.Write("page.ts", "mine");
        Assert.Throws<InvalidOperationException>(() => app.MapRoomHub("/e", Bank.Offer, "page.ts"));
        app.MapRoomHub("/f", Bank.Offer, "page.ts/rooms.d.ts");
        Assert.Equal("mine", await File.ReadAllTextAsync(page));
        Assert.Contains(site.Errors, line => line.StartsWith("Cannot write the types", StringComparison.Ordinal));
    }

    private static RoomOffer Words(RoomOffers offer) => offer.Room<QueryOfferSpecs.WordsRoom>(RoomIds.Any);

    private static RoomOffer Cart(RoomOffers offer) => offer.Room<Bank.CartRoom>(RoomIds.Own);
}
