using ClusterActors;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using Microsoft.AspNetCore.DataProtection;
using Tracker;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddAuthorization().AddAuthentication().AddCookie();
builder.Services.AddDataProtection().SetApplicationName("Tracker").PersistKeysToClusterActors();
builder.Services.AddHealthChecks().AddClusterActors();
builder.Services.AddSignalR().AddClusterActors().WithoutStickySessions();
builder.Services.AddRoom<UserRoom>().AddRoom<WorkspaceRoom>().AddRoomJob<ImportJob>();

// Without this setting, the workspaces are kept in the embedded store.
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
app.MapRoomHub("/rooms", offer =>
{
    offer.Room<UserRoom>(RoomIds.Own).View().Call<CreateWorkspace>();
    offer.Room<WorkspaceRoom>(RoomIds.Existing).View(shared: true).Presence()
        .Watch<GetBoard>().Watch<FindIssues>().Watch<GetIssue>().Watch<GetInbox>()
        .Call<AddIssue>().Call<SetTitle>().Call<SetNotes>().Call<AssignIssue>().Call<MoveIssue>().Call<DeleteIssue>()
        .Call<AddComment>().Call<DismissNotice>()
        .Call<AddProject>().Call<AddMember>().Call<RemoveMember>().Call<StartImport>().Call<DeleteWorkspace>();
}, typesFile: "web/src/rooms.d.ts");
app.Run();
