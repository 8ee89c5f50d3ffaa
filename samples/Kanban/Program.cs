using System.Security.Claims;
using ClusterActors;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using Kanban;
using Microsoft.AspNetCore.DataProtection;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddAuthorization().AddAuthentication().AddCookie();
builder.Services.AddDataProtection().SetApplicationName("Kanban").PersistKeysToClusterActors();
builder.Services.AddHealthChecks().AddClusterActors();
builder.Services.AddSignalR().AddClusterActors().WithoutStickySessions();
builder.Services.AddRoom<TeamRoom>().AddRoom<BoardRoom>();

// Without a database, the boards are kept in the embedded store.
if (builder.Configuration.GetConnectionString("Fleet") is { } database)
    builder.Services.AddClusterActorsPostgreSql(database);

var app = builder.Build();

// Without this header, a browser keeps showing the page that it has cached for this address.
app.UseFileServer(new FileServerOptions
{
    StaticFileOptions = { OnPrepareResponse = file => file.Context.Response.Headers.CacheControl = "no-cache" },
});
if (!app.Environment.WebRootFileProvider.GetFileInfo("index.html").Exists)
    app.MapGet("/", () => "The page is not built. Run \"npm install\" and \"npm run build\" in the folder web, and start again.");

app.MapDemoLogin();
app.MapHealthChecks("/health");

// When a page of the tenant "acme" asks for the board "plan", it gets the room "acme/plan".
app.MapRoomHub("/rooms", offer =>
{
    offer.Room<TeamRoom>(RoomIds.Only(TeamRoom.Name).Under(TenantOf)).Call<CreateBoard>().View();
    offer.Room<BoardRoom>(RoomIds.Existing.Under(TenantOf))
        .Call<AddCard>().Call<EditCard>().Call<MoveCard>().Call<RemoveCard>()
        .Call<AddMember>().Call<RemoveMember>().Call<AddComment>()
        .View(shared: true).History<Comment>().Presence();
}, typesFile: "web/src/rooms.d.ts");
app.Run();

static string? TenantOf(PageCaller by) => by.Principal.FindFirstValue(DemoLogin.TenantClaim);
