using ClusterActors;
using ClusterActors.Rooms;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSignalR().AddClusterActors().WithoutStickySessions();
builder.Services.AddRoom<AuctionRoom>();

var app = builder.Build();
app.UseRoomRefusals();
app.UseFileServer();
app.MapClusterActorsScripts();
app.MapHub<AuctionHub>("/hubs/auction");
app.Run();
