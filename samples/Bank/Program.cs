using System.ComponentModel.DataAnnotations;
using System.Security.Claims;
using Bank;
using ClusterActors;
using ClusterActors.Rooms;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.EntityFrameworkCore;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddValidation().AddAuthorization().AddAuthentication().AddCookie();
builder.Services.AddDataProtection().SetApplicationName("Bank").PersistKeysToClusterActors();
builder.Services.AddSignalR().AddClusterActors().WithoutStickySessions();
builder.Services.AddRoom<AccountRoom>().AddRoomProjection<AccountRoom, AccountRows>();
var fleet = builder.Configuration.GetConnectionString("Fleet");
if (fleet is not null)
    builder.Services.AddClusterActorsPostgreSql(fleet);
builder.Services.AddDbContext<BankDb>(database =>
{
    if (builder.Configuration.GetConnectionString("PostgreSql") is { } server)
        database.UseNpgsql(server);
    else
        database.UseSqlite(builder.Configuration.GetConnectionString("Sqlite") ?? $"Data Source={SqliteFile()}");
});

var app = builder.Build();

// Without this header, a browser keeps showing the page that it has cached for this address.
app.UseFileServer(new FileServerOptions
{
    StaticFileOptions = { OnPrepareResponse = file => file.Context.Response.Headers.CacheControl = "no-cache" },
});
app.MapClusterActorsScripts();
app.MapHub<BankHub>("/bank", options => options.CloseOnAuthenticationExpiration = true).RequireAuthorization();

// A new account has no owner who could open it, so the application does that.
app.MapPost("/login", async ([Required, RegularExpression(Names.Pattern)] string name, IRooms rooms) =>
{
    await rooms.Get<AccountRoom>(name).AsServer().CallAsync(new Open());
    return Results.SignIn(new(new ClaimsIdentity([new(ClaimTypes.NameIdentifier, name)], "demo")));
});

// This is an ordinary query, and it starts no room.
app.MapGet("/admin/accounts", async (BankDb db) =>
{
    var accounts = db.Accounts.AsNoTracking().Where(row => !row.IsDeleted);

    // One statement reads the rows and their total, so that no transfer can come between them.
    var richest = await accounts.OrderByDescending(row => row.Balance).ThenBy(row => row.Id).Take(20)
        .Select(row => new { Row = row, Count = accounts.Count(), Total = accounts.Sum(other => other.Balance) })
        .ToListAsync();
    var first = richest.FirstOrDefault();
    return new { Count = first?.Count ?? 0, Total = first?.Total ?? 0, Richest = richest.Select(found => found.Row) };
}).RequireAuthorization();

// The projection begins when the application has started, so the table exists by then.
await using (var scope = app.Services.CreateAsyncScope())
    await scope.ServiceProvider.GetRequiredService<BankDb>().CreateTableAsync();
await app.RunAsync();

// The table is a copy of one fleet's rooms, so it must last as long as they do. Each run of "dev" has a new data directory.
string SqliteFile()
{
    var folder = fleet is null ? builder.Configuration["ClusterActors:dataDirectory"] ?? ".clusteractors" : "";
    return Path.Combine(Directory.CreateDirectory(Path.Combine(builder.Environment.ContentRootPath, folder)).FullName, "bank.db");
}
