var builder = WebApplication.CreateBuilder(args);
var model = builder.Configuration.GetSection("Model");
builder.Services.AddSignalR().AddClusterActors().WithoutStickySessions();
builder.Services.AddRoom<ChatRoom>().AddRoomJob<AnswerJob>();
builder.Services.AddSingleton(model["Name"] is { Length: > 0 } name
    ? new OpenAI.Chat.ChatClient(name, credential: new(model["Key"]!), new() { Endpoint = new(model["Url"]!) }).AsIChatClient()
    : new ScriptedModel(model["Script"]!));
if (builder.Configuration.GetConnectionString("Fleet") is { } database)
    builder.Services.AddClusterActorsPostgreSql(database);

var app = builder.Build();
app.UseFileServer();
app.MapClusterActorsScripts();
app.MapHub<ChatHub>("/chat");
app.Run();
