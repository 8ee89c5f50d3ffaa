using System.ComponentModel.DataAnnotations;
using System.Security.Claims;
using ClusterActors;
using ClusterActors.Rooms;
using Microsoft.AspNetCore.DataProtection;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddValidation().AddAuthorization().AddAuthentication().AddCookie();
builder.Services.AddDataProtection().SetApplicationName("Quiz").PersistKeysToClusterActors();
builder.Services.AddSignalR().AddClusterActors().WithoutStickySessions();
builder.Services.AddRoom<GameRoom>().AddRoom<LeaderboardRoom>();
builder.Services.AddSingleton(builder.Configuration.GetRequiredSection("Questions").Get<Question[]>()!);

var app = builder.Build();

// Without this header, a browser keeps showing the page that it has cached for this address.
app.UseFileServer(new FileServerOptions
{
    StaticFileOptions = { OnPrepareResponse = file => file.Context.Response.Headers.CacheControl = "no-cache" },
});
app.MapClusterActorsScripts();
app.MapPost("/login", ([Required, StringLength(20)] string name) =>
    Results.SignIn(new(new ClaimsIdentity([new(ClaimTypes.NameIdentifier, name)], "demo"))));
app.MapHub<QuizHub>("/quiz", options => options.CloseOnAuthenticationExpiration = true).RequireAuthorization();
if (app.Environment.IsDevelopment())
    app.MapClusterActorsDashboard("/fleet");
app.Run();
