using Auction.Backend;
using ClusterActors;
using ClusterActors.Client;

// An ordinary web application beside the fleet. It serves the page, signs users in, and decides which lot is on sale.
var builder = WebApplication.CreateBuilder(args);
var settings = builder.Configuration;
builder.Services.AddFleetPublisher(settings["Fleet:Push"]!, settings["Fleet:PushSecretFile"]);

using var issuer = new DemoIssuer(settings["SigningKeyFile"]!, settings["Urls"]!.Split(';')[0]);
builder.Services.AddAuthentication().AddJwtBearer(jwt => jwt.TokenValidationParameters = issuer.Validation);
builder.Services.AddAuthorization();

var app = builder.Build();
var catalog = new Catalog();

// Without this header, a browser keeps showing the page that it has cached for this address.
app.UseFileServer(new FileServerOptions
{
    StaticFileOptions = { OnPrepareResponse = file => file.Context.Response.Headers.CacheControl = "no-cache" },
});
app.MapClusterActorsScripts();
issuer.Map(app);

app.MapGet("/api/sale", () => new { Hub = settings["Fleet:Hub"], Item = catalog.Current });

// Puts the next item on sale, and tells every page on every worker.
app.MapPost("/api/sale/after/{lot:int}", async (int lot, IFleetPublisher fleet) =>
{
    var item = catalog.MoveOn(lot);
    await fleet.SendToHubAsync("/auction", PushTarget.Everyone, "item", [item]);
    return item;
}).RequireAuthorization();

await app.RunAsync();
