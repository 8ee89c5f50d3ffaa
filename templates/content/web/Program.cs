using ClusterActors;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSignalR().AddClusterActors().WithoutStickySessions();
builder.Services.AddRoom<AuctionRoom>();

var app = builder.Build();
app.UseRoomRefusals();

// Without this header, a browser keeps showing the page that it has cached for this address.
app.UseFileServer(new FileServerOptions
{
    StaticFileOptions = { OnPrepareResponse = file => file.Context.Response.Headers.CacheControl = "no-cache" },
});
app.MapClusterActorsScripts();

// Any visitor can start any number of lots. Before you publish this, add a login and choose a stricter RoomIds.
app.MapRoomHub("/rooms", offer => offer.Room<AuctionRoom>(RoomIds.Any).Call<Bid>().View(), typesFile: "rooms.d.ts")
    .AllowAnonymous();
app.Run();
