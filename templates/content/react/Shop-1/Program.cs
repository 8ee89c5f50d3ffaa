using ClusterActors;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using Microsoft.AspNetCore.DataProtection;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddAuthorization().AddAuthentication().AddCookie();

// All instances share the keys of the cookie.
builder.Services.AddDataProtection().SetApplicationName("Shop-1").PersistKeysToClusterActors();
builder.Services.AddSignalR().AddClusterActors().WithoutStickySessions();
builder.Services.AddRoom<TodoRoom>();

var app = builder.Build();

// Without this header, a browser keeps showing the page that it has cached for this address.
app.UseFileServer(new FileServerOptions
{
    StaticFileOptions = { OnPrepareResponse = file => file.Context.Response.Headers.CacheControl = "no-cache" },
});
if (!app.Environment.WebRootFileProvider.GetFileInfo("index.html").Exists)
    app.MapGet("/", () => "The page is not built. Run \"npm install\" and \"npm run build\" in the folder web, and start again.");

app.MapDemoLogin();

// A page reaches only the room of its signed-in user, and only these calls and queries.
app.MapRoomHub(
    "/rooms",
    offer => offer.Room<TodoRoom>(RoomIds.Own).Watch<FindTodos>().Call<AddTodo>().Call<SetDone>(),
    typesFile: "web/src/rooms.d.ts");
app.Run();
