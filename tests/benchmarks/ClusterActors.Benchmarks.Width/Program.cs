using ClusterActors;
using ClusterActors.Benchmarks.Width;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

// Options: --rows "NAME...", --turns N, --postgresql CONNECTION_STRING with --database-process PID, and those of an instance.
// With --idle true, idle rooms stop immediately, and only the rows that need this run.
var builder = WebApplication.CreateSlimBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Error).AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
builder.WebHost.UseUrls("http://127.0.0.1:0");
builder.Services.AddSignalR().AddClusterActors().Services
    .AddRoom<BoardRoom>().AddRoom<ExistingBoardRoom>().AddRoom<GuardedBoardRoom>().AddRoom<MutableBoardRoom>().AddRoom<TextRoom>()
    .AddRoom<CounterRoom>().AddRoom<PresenceRoom>().AddRoom<TableRoom>().AddRoomJob<Chore>().AddRoomProjection<ProjectedBoardRoom, BoardRows>();

// Otherwise the row send-from-many would mostly wait for the retries of refused calls.
builder.Services.Configure<RoomOptions>(options => options.MailboxSize = 10_000);
var stopsRooms = builder.Configuration.GetValue<bool>("idle");
if (stopsRooms)
    builder.Services.Configure<RoomOptions>(options => options.IdleTimeout = TimeSpan.FromMilliseconds(200));
if (builder.Configuration["postgresql"] is { } database)
    builder.Services.AddClusterActorsPostgreSql(database);

await using var app = builder.Build();
app.MapRoomHub<WidthHub>("/hub", offer =>
{
    offer.Room<BoardRoom>(RoomIds.Any).View(shared: true).Call<CountCards>();
    offer.Room<ExistingBoardRoom>(RoomIds.Existing).Call<CountCards>();
    offer.Room<TextRoom>(RoomIds.Any).View(shared: true);
    offer.Room<TableRoom>(RoomIds.Any).Watch<FindCards>();
}).AllowAnonymous();
await app.StartAsync();

var rows = Rows.Of(new Loads(app.Services, new Uri(app.Urls.First()).Port));
var chosen = app.Configuration["rows"]?.Split(' ', StringSplitOptions.RemoveEmptyEntries) ?? [];
if (chosen.Except(rows.Select(row => row.Name)).FirstOrDefault() is { } unknown)
{
    Console.Error.WriteLine($"The row {unknown} is unknown. The rows are {string.Join(' ', rows.Select(row => row.Name))}.");
    return 2;
}

var meter = new Meter(app.Configuration.GetValue("turns", 5), app.Configuration.GetValue<int?>("database-process"));
foreach (var row in rows.Where(row => row.StopsRooms == stopsRooms && (chosen.Length == 0 || chosen.Contains(row.Name))))
    await meter.CompareAsync(row);
await app.StopAsync();
return 0;
