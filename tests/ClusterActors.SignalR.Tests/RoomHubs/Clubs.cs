using System.Collections.Immutable;
using System.Text.Json;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>An application with tenants, presence and histories. The tenant of the user <c>ann@a</c> is <c>a</c>, and its identifier <c>ann</c>.</summary>
public sealed class Clubs() : RoomHubSite(AddRooms, Map)
{
    public sealed record SetMember(string User, bool IsMember = true) : IRoomCall;

    public sealed record Post(int Count) : IRoomCall;

    public sealed record Strike(long Number) : IRoomCall;

    public sealed record Keep(int Count) : IRoomCall;

    public sealed record Where : IRoomCall<string>;

    [Room("club")]
    public sealed class ClubRoom : Room<ImmutableList<string>>, IRoomView<string>, IRoomAccess
    {
        public bool Allows(string? user, RoomAccess access) => State.Contains(user!);

        public string View(string? viewer) => Id;

        public string Handle(Where where) => Id;

        public void Handle(SetMember change) => Save(change.IsMember ? State.Add(change.User) : State.Remove(change.User));

        public void Handle(Strike strike) => History.Erase(strike.Number);

        public void Handle(Post post)
        {
            for (var entry = 0; entry < post.Count; entry++)
                History.Append(Id);
        }

        protected override ImmutableList<string> Initial() => [];
    }

    [Room("hall")]
    public sealed class HallRoom : Room<bool>, IRoomView<string>
    {
        public string View(string? viewer) => Id switch
        {
            "bug" => throw new InvalidOperationException("A secret."),
            "closed" => throw Refuse("It is closed (today)"),
            _ => Id,
        };

        public string Handle(Where where) => Id;

        public void Handle(Post post)
        {
            for (var entry = 0; entry < post.Count; entry++)
                History.Append(Id);
        }

        public void Handle(Keep keep) => History.Keep(keep.Count);

        protected override bool Initial() => false;
    }

    public sealed class OwnHub : RoomHub;

    public sealed class OnlyHub : RoomHub;

    /// <summary>Its clients choose the names of groups.</summary>
    public sealed class GuestHub(IHubPresence<GuestHub> presence) : RoomHub
    {
        public Task<int> Count(string group) => presence.CountAsync(group);
    }

    private sealed class UsersWithoutTenant : IUserIdProvider
    {
        public string? GetUserId(HubConnectionContext connection) => connection.GetHttpContext()!.Request.Query["user"].ToString().Split('@')[0] switch
        {
            "" => null,
            var user => user,
        };
    }

    public static void AddRooms(WebApplicationBuilder builder) =>
        builder.Services.AddRoom<ClubRoom>().AddRoom<HallRoom>().AddSingleton<IUserIdProvider, UsersWithoutTenant>();

    /// <summary>Returns the items of a stream that has an end.</summary>
    public static Task<List<JsonElement>> OlderAsync(HubConnection page, string type, string? id, long? before = null, int limit = 50) =>
        page.StreamAsync<JsonElement>("ClusterActors.Older", type, id, before, limit).ToListAsync().AsTask().WaitAsync(Eventually.Limit);

    /// <summary>Returns the text of the error with which a stream ends.</summary>
    public static async Task<string> ErrorOfAsync(HubConnection page, string method, params object?[] arguments) =>
        (await Assert.ThrowsAsync<HubException>(
            () => page.StreamAsyncCore<JsonElement>($"ClusterActors.{method}", arguments).ToListAsync().AsTask().WaitAsync(Eventually.Limit))).Message;

    /// <summary>Creates a club with some members.</summary>
    public async Task<IRoomRef> FoundAsync(string id, params string[] members)
    {
        var club = App.Services.GetRequiredService<IRooms>().Get<ClubRoom>(id).AsServer();
        foreach (var member in members)
            await club.CallAsync(new SetMember(member));
        return club;
    }

    private static string? TenantOf(PageCaller by) => by.Principal.Claims.First().Value.Split('@').ElementAtOrDefault(1);

    private static void Map(WebApplication app)
    {
        app.MapRoomHub("/rooms", offer =>
        {
            offer.Room<ClubRoom>(RoomIds.Existing.Under(TenantOf)).Call<Where>().View().History<string>().Presence();
            offer.Room<HallRoom>(RoomIds.Any.Under(TenantOf)).Call<Where>();
        });
        app.MapRoomHub<OwnHub>("/own", offer => offer.Room<HallRoom>(RoomIds.Own.Under(TenantOf)).Call<Where>());
        app.MapRoomHub<OnlyHub>("/only", offer =>
        {
            offer.Room<HallRoom>(RoomIds.Only("main").Under(TenantOf)).Call<Where>().History<string>(policy: "staff").Presence(policy: "staff");
            offer.Room<ClubRoom>(RoomIds.Any.Under(_ => throw new InvalidOperationException("No claim."))).Call<Where>();
        });
        app.MapRoomHub<GuestHub>("/guests", offer => offer.Room<HallRoom>(RoomIds.Any).Call<Post>().Call<Keep>().View().History<string>().Presence())
            .AllowAnonymous();
    }
}
