using Akka.Hosting;
using ClusterActors.Actors;
using ClusterActors.Actors.Configuration;
using ClusterActors.Web.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Notes;

// Runs a node in your own .NET host. Pass settings on the command line: port=[9090] node=notes-1
var builder = Host.CreateApplicationBuilder();
builder.Services.AddAkka(
    NodeRegistration.SystemName,
    akka => akka.AddClusterActors<NotesHandler>(ConfigurationLoader.Load(file: null, args)).AddClusterActorsHttp());
await builder.Build().RunAsync();
