using ClusterActors;
using ClusterActors.Rooms;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSignalR().AddClusterActors();
builder.Services.AddRoom<AuctionRoom>();

var app = builder.Build();
app.UseFileServer();
app.MapHub<AuctionHub>("/hubs/auction");
app.Run();
