using ClusterActors.Rooms;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.Benchmarks.Weight;

/// <summary>The only code that names ClusterActors, so that the plain application loads none of its assemblies.</summary>
internal static class Fleet
{
    public static void Add(IServiceCollection services, bool hasRooms, string? connectionString)
    {
        services.AddSignalR().AddClusterActors();
        services.AddHealthChecks().AddClusterActors();
        if (hasRooms)
            services.AddRoom<CounterRoom>();
        if (connectionString is not null)
            services.AddClusterActorsPostgreSql(connectionString);
    }

    public static void Map(WebApplication app) => app.MapGet("/add/{id}", (string id, IRooms rooms) => rooms.Get<CounterRoom>(id).CallAsync(new AddOne()));
}

internal sealed class ChatHub : Hub;

internal sealed record Counter(int Count);

internal sealed record AddOne : IRoomCall<int>;

[Room("counter")]
internal sealed class CounterRoom : Room<Counter>
{
    public int Handle(AddOne add)
    {
        Save(new Counter(State.Count + 1));
        return State.Count;
    }

    protected override Counter Initial() => new(0);
}
