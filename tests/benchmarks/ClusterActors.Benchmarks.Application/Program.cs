// One instance of an auction site, in which each bid raises the price by its amount. It runs on ClusterActors, and with --fleet=CONNECTION_STRING
// on PostgreSQL. With --ownTransport=true its hubs are on the worker's client port. With --orleans=CONNECTION_STRING --redis=ADDRESS --siloPort=PORT
// it runs on Orleans and SignalR's Redis backplane instead. With --plain=true it has only SignalR.
// The state of /hubs/auction is a price. That of /hubs/lot has about 5 KB, and its pages are signed in. /hubs/personal gives each of them its own view.
// /hubs/table keeps the offers in a table. /documents has large states that visitors only read.
// /hubs/tracker is an issue tracker, and a PUT to /workspaces/ID fills one of its workspaces.
using ClusterActors.Benchmarks.Application;

var builder = WebApplication.CreateBuilder(args);
builder.Logging.AddFilter("Microsoft", LogLevel.Warning).AddFilter("Orleans", LogLevel.Warning);
builder.Services.AddAuthenticationCore(options => options.AddScheme<NameAuthentication>(NameAuthentication.Scheme, null)).AddAuthorization();
var app = builder.Configuration["orleans"] is not null ? OrleansSite.Build(builder)
    : builder.Configuration.GetValue<bool>("plain") ? PlainSite.Build(builder)
    : FleetSite.Build(builder);
app.MapHealthChecks("/health");
app.MapGet("/counters", RuntimeCounters.Read);
app.Run();
