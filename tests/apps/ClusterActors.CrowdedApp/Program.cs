using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using ClusterActors;
using ClusterActors.CrowdedApp;
using ClusterActors.Rooms;

const int MiB = 1 << 20;

var builder = WebApplication.CreateBuilder(args);
builder.Logging.AddFilter("Microsoft.AspNetCore", LogLevel.Warning);
builder.Services.AddClusterActors().AddRoom<DocumentRoom>().Configure<RoomOptions>(builder.Configuration.GetSection("Rooms"));
if (builder.Configuration["Database"] is { } database)
    builder.Services.AddClusterActorsPostgreSql(database);
var app = builder.Build();
var rooms = app.Services.GetRequiredService<IRooms>();
var ballast = new ConcurrentStack<nint>();

app.MapPost("/write", (int first, int count, int? width) => CallAllAsync(first, count, width, async room =>
{
    await room.CallAsync(new Write());
    return true;
}));
app.MapPost("/check", (int first, int count, int? width) => CallAllAsync(first, count, width, room => room.CallAsync(new Check())));

// Native memory, which the garbage collector does not see.
app.MapPost("/fill", (int mebibytes) =>
{
    var ones = new byte[MiB / 16];
    Array.Fill(ones, (byte)1);
    var block = Marshal.AllocHGlobal(mebibytes * MiB);
    for (var offset = 0; offset < mebibytes * MiB; offset += ones.Length)
        Marshal.Copy(ones, 0, block + offset, ones.Length);
    ballast.Push(block);
});
app.MapPost("/free", () =>
{
    while (ballast.TryPop(out var block))
        Marshal.FreeHGlobal(block);
});
app.Run();

// Counts the outcomes, as in "3 Overloaded, 97 True".
async Task<string> CallAllAsync(int first, int count, int? width, Func<IRoomRef, Task<bool>> call)
{
    var outcomes = new ConcurrentBag<string>();
    await Parallel.ForAsync(first, first + count, new ParallelOptions { MaxDegreeOfParallelism = width ?? 32 }, async (number, _) =>
    {
        try
        {
            outcomes.Add($"{await call(rooms.Get<DocumentRoom>($"{number}"))}");
        }
        catch (RoomException failure)
        {
            outcomes.Add($"{failure.Error}");
        }
    });
    return string.Join(", ", outcomes.Order(StringComparer.Ordinal).CountBy(outcome => outcome).Select(each => $"{each.Value} {each.Key}"));
}
