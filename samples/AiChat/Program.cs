using System.ClientModel;
using ClusterActors;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using Microsoft.Extensions.AI;
using OpenAI;
using OpenAI.Chat;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSignalR().AddClusterActors().WithoutStickySessions();
builder.Services.AddRoom<ChatRoom>().AddRoomJob<AnswerJob>(job => job.MaxSetAside = 0);   // a failed answer is useless later
builder.Services.AddSingleton(CreateModel(builder.Configuration.GetSection("Model")));

// Without a database, the chats are kept in the embedded store.
if (builder.Configuration.GetConnectionString("Fleet") is { } database)
    builder.Services.AddClusterActorsPostgreSql(database);

var app = builder.Build();

// Without this header, a browser keeps showing the page that it has cached for this address.
app.UseFileServer(new FileServerOptions
{
    StaticFileOptions = { OnPrepareResponse = file => file.Context.Response.Headers.CacheControl = "no-cache" },
});
app.MapClusterActorsScripts();
app.MapRoomHub(
    "/chat",
    offer => offer.Room<ChatRoom>(RoomIds.Any).Call<Ask>().Call<StopAnswer>().Call<Erase>().View().History<Line>(),
    typesFile: "rooms.d.ts").AllowAnonymous();
app.Run();

static IChatClient CreateModel(IConfiguration settings)
{
    var name = settings["Name"];
    if (string.IsNullOrEmpty(name))
        return new ScriptedModel(settings["Script"]!);

    var key = new ApiKeyCredential(settings["Key"]!);
    var options = new OpenAIClientOptions { Endpoint = new Uri(settings["Url"]!) };
    return new ChatClient(name, key, options).AsIChatClient();
}
