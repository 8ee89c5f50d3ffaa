using ClusterActors;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Projections;
using ClusterActors.TestBank;
using Microsoft.EntityFrameworkCore;

var builder = WebApplication.CreateBuilder(args);
var sabotage = new Sabotage(builder.Configuration.GetValue<Safeguard>("Without"));
builder.Logging.AddSimpleConsole(console =>
{
    console.SingleLine = true;
    console.TimestampFormat = "HH:mm:ss.fff ";
});
builder.Logging.AddFilter("Microsoft.AspNetCore", LogLevel.Warning).AddFilter("Microsoft.EntityFrameworkCore", LogLevel.None);
builder.Services.AddSingleton(sabotage);
builder.Services.AddSignalR().AddClusterActors().WithoutStickySessions();
builder.Services.AddHealthChecks().AddClusterActors();
builder.Services.AddRoomProjection<AccountRoom, BookRows>().AddRoomProjection<ShopRoom, BookRows>();
builder.Services.AddDbContext<BankDb>(database => database.UseNpgsql(builder.Configuration.GetConnectionString("Rows")));
if (builder.Configuration.GetConnectionString("Fleet") is { } fleet)
    builder.Services.AddClusterActorsPostgreSql(fleet);
if (sabotage.Without == Safeguard.ProjectionRecovery)
    builder.Services.AddSingleton(new ProjectionTiming { OrphanAge = TimeSpan.FromDays(1), OrphanAgeAfterLoss = TimeSpan.FromDays(1) });

var app = builder.Build();
var rooms = app.Services.GetRequiredService<IRooms>();
app.MapHub<BankHub>("/bank");
app.MapHealthChecks("/health");
app.MapPost("/traps", () => Task.WhenAll(sabotage.BeforeSave.CatchAsync(), sabotage.BeforeReply.CatchAsync()));
app.MapPost("/ping", () => Task.WhenAll(BankRules.Accounts.Concat(BankRules.Shops).Select(id => RoomOf(id).CallAsync(new Ping()))));

// It reads the store and starts no room, so the rows have to catch up by themselves.
app.MapGet("/books", async () =>
{
    var accounts = await rooms.ListAsync<AccountRoom, Book>();
    var shops = await rooms.ListAsync<ShopRoom, Book>();
    return accounts.Rooms.Concat(shops.Rooms).ToDictionary(room => room.Id, room => room.State);
});
app.MapGet("/lines/{id}", (string id, int count, CancellationToken cancel) =>
    RoomOf(id).WatchHistoryAsync<Line>(0, cancel).Take(count).Select(entry => entry.Value));
app.Run();

IRoomRef RoomOf(string id) => (BankRules.Shops.Contains(id) ? rooms.Get<ShopRoom>(id) : rooms.Get<AccountRoom>(id)).AsServer();
