using ClusterActors;
using ClusterActors.PausedApp;
using ClusterActors.Rooms;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddClusterActors().AddRoom<CounterRoom>().Configure<RoomOptions>(builder.Configuration.GetSection("Rooms"));
var app = builder.Build();
app.MapPost("/{room}", async (string room, bool? pauses, IRooms rooms) =>
{
    try
    {
        return await rooms.Get<CounterRoom>(room).CallAsync(new Count(pauses ?? false));
    }
    catch (RoomException failure)
    {
        return failure.Error.ToString();
    }
});
app.Run();
