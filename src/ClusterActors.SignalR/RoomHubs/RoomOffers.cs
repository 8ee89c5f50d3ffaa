using ClusterActors.Rooms;
using ClusterActors.Rooms.Classes;
using ClusterActors.SignalR.Kestrel;
using ClusterActors.SignalR.RoomHubs;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ClusterActors.RoomHubs;

/// <summary>The rooms that a hub offers to pages. A page can reach nothing else.</summary>
public sealed class RoomOffers
{
    private readonly IServiceProvider _services;

    /// <summary>Creates an empty list. <c>MapRoomHub</c> does that for you, so you need this only to call <see cref="ToTypeScript"/> in a test.</summary>
    /// <param name="services">The services of the application.</param>
    /// <exception cref="InvalidOperationException">The application has no hubs on ClusterActors, or they use Newtonsoft.Json.</exception>
    public RoomOffers(IServiceProvider services)
    {
        if (services.GetService<KestrelHubs>() is null)
            throw new InvalidOperationException("MapRoomHub needs builder.Services.AddSignalR().AddClusterActors().");
        if (services.GetRequiredService<IHubProtocolResolver>().AllProtocols.Any(protocol => protocol.GetType().Name == "NewtonsoftJsonHubProtocol"))
            throw new InvalidOperationException("MapRoomHub needs SignalR's default JSON protocol. Remove AddNewtonsoftJsonProtocol, or write your own hub.");
        _services = services;
        Json = new PageJson(services);
    }

    internal PageJson Json { get; }

    /// <summary>The offered room types by their names.</summary>
    internal Dictionary<string, OfferedRoom> Rooms { get; } = new(StringComparer.Ordinal);

    /// <summary>Offers a room type under the name in its <see cref="RoomAttribute"/>. Add its calls, view, queries, history and presence to it.</summary>
    /// <typeparam name="TRoom">The room's class.</typeparam>
    /// <param name="ids">Which rooms of that type a page can name.</param>
    /// <exception cref="InvalidOperationException">The class is not registered, or is offered already.</exception>
    public RoomOffer Room<TRoom>(RoomIds ids)
        where TRoom : Room
    {
        ArgumentNullException.ThrowIfNull(ids);
        var name = typeof(TRoom).Name;
        var type = _services.GetServices<RoomClass>().FirstOrDefault(each => each.Type == typeof(TRoom))
            ?? throw new InvalidOperationException($"Cannot offer the room {name}, because it is not registered. Call builder.Services.AddRoom<{name}>().");
        var room = new OfferedRoom(type, ids, _services.GetRequiredService<IRooms>().Get<TRoom>);
        return Rooms.TryAdd(type.Name, room)
            ? new RoomOffer(this, room)
            : throw new InvalidOperationException($"The room {name} is offered twice. List all of its calls after one Room<{name}>.");
    }

    /// <summary>Returns the TypeScript types of the offers, as <c>MapRoomHub</c> writes them to its <c>typesFile</c>. Lines end with <c>\n</c>.</summary>
    /// <remarks>A test that compares the committed file must not start the application in the Development environment, which updates the file.</remarks>
    public string ToTypeScript() => new TypeScriptPrinter(Rooms.Values, Json).Print();

    /// <summary>Whether a policy is certainly missing. An application's own provider can create policies when they are used.</summary>
    internal bool LacksPolicy(string name)
    {
        using var scope = _services.CreateScope();
        return scope.ServiceProvider.GetRequiredService<IAuthorizationPolicyProvider>().GetType() == typeof(DefaultAuthorizationPolicyProvider)
            && _services.GetRequiredService<IOptions<AuthorizationOptions>>().Value.GetPolicy(name) is null;
    }

    /// <summary>Returns the tenants of a connection, each between line breaks. An additional offer for the same tenant does not change the text.</summary>
    internal string TenantsOf(HubCallerContext connection)
    {
        var tenants = "";
        foreach (var room in Rooms.Values)
        {
            try
            {
                if (room.Ids.TenantOf(connection) is { } tenant && !tenants.Contains($"\n{tenant}\n", StringComparison.Ordinal))
                    tenants += $"\n{tenant}\n";
            }
            catch (Exception)
            {
                // Each request for that room reports the exception. It must not keep the user from other rooms.
            }
        }

        return tenants;
    }

    internal void CheckComplete()
    {
        if (Rooms.Values.FirstOrDefault(room => !room.Offers.Any()) is { } empty)
            throw new InvalidOperationException($"Nothing of the room {empty.Class.Type.Name} is offered. Add Call, View, Watch, History or Presence.");
    }
}
