using Akka.Actor;
using Akka.Hosting;
using ClusterActors.Actors.Tests.Hosting;
using ClusterActors.Membership.FleetActors;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Actors.Tests.Membership;

/// <summary>Makes test applications instances of a fleet that has users' actors.</summary>
internal static class FleetActorsKit
{
    /// <param name="actors">The code in <c>AddFleetActors</c>.</param>
    /// <param name="manager">The instance whose fleet to join; by default this one is the manager.</param>
    public static TestApplication Instance(Action<AkkaConfigurationBuilder> actors, TestApplication? manager = null)
    {
        var (app, port) = (new TestApplication(), FreePort.Next());
        app.Set("clustersSwitch", "1").Set("clustersPort", $"{port}").Set("akkaPort", "0").Set("node", $"app-{port}")
            .Set("clustersRole", manager is null ? "3" : "1")
            .Set("clustersServer", manager?.Configuration["ClusterActors:clustersServer"] ?? $"127.0.0.1:{port}");
        app.Services.AddClusterActors().AddFleetActors(actors);
        return app;
    }

    public static TestApplication Set(this TestApplication app, string key, string value)
    {
        app.Configuration[$"ClusterActors:{key}"] = value;
        return app;
    }

    /// <summary>Returns the actor system of <c>AddFleetActors</c>, once it has a lease.</summary>
    public static async Task<ActorSystem> MemberAsync(this IServiceProvider services) =>
        await services.GetRequiredService<FleetActorHost>().GetSystemAsync(CancellationToken.None);
}
