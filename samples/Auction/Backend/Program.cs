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
app.UseFileServer();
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
