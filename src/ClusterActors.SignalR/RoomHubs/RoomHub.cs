using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json;
using System.Threading.Channels;
using ClusterActors.Protocol;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.History;
using ClusterActors.Rooms.Primitives;
using ClusterActors.Rooms.Watching;
using ClusterActors.SignalR;
using ClusterActors.SignalR.RoomHubs;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.RoomHubs;

/// <summary>The hub of <see cref="RoomHubEndpoints.MapRoomHub"/>. Derive from it to add methods of your own to the same connection.</summary>
/// <remarks>
/// It accepts only the JSON protocol. A page's calls to one room run in order. Its calls to different rooms, and your own methods, run concurrently.
/// Hub filters see each call as <c>CallRoomAsync</c> with six arguments, each watch as <c>WatchRoomAsync</c> with four, each read of a history as
/// <c>FollowRoomAsync</c>, and presence as <c>WatchPresenceInRoomAsync</c>. The first three arguments are always the services, the type and the id.
/// </remarks>
public class RoomHub : Hub
{
    /// <summary>The client's arguments, if <see cref="FilteredMethods"/> has shown another method to the filters.</summary>
    internal IReadOnlyList<object?>? VariantArguments { get; set; }

    private RoomOffers Offers => Context.Features.Get<RoomOffers>()!;

    /// <summary>Serves the function <c>call</c> of a page. Its reply has the room's version.</summary>
    /// <remarks>
    /// SignalR runs one invocation of a connection at a time, except those that upload a stream. So the page passes one without items, and a filter
    /// keeps the order for each room. That filter reads <c>follows</c>, which tells whether the page has an earlier call without a reply.
    /// </remarks>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [HubMethodName("ClusterActors.CallInOrder")]
    public Task<object?> CallRoomAsync(
        [FromServices] IServiceProvider services,
        string? type,
        string? id,
        string? name,
        JsonElement input,
        string key,
        bool follows,
        ChannelReader<bool> upload) => CallRoomAsync(services, type, id, name, input, key, follows);

    /// <summary>Serves the same call without an upload, which costs less. A page has at most one of these in flight.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [HubMethodName("ClusterActors.CallAlone")]
    public Task<object?> CallRoomAsync(
        [FromServices] IServiceProvider services, string? type, string? id, string? name, JsonElement input, string key, bool follows)
    {
        CommandScope.Current?.WantsVersion = true;
        return CallRoomAsync(services, type, id, name, input, key);
    }

    /// <summary>Serves a call of the .NET client, or of a page of version 0.16. SignalR runs these one at a time.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [HubMethodName("ClusterActors.Call")]
    public async Task<object?> CallRoomAsync([FromServices] IServiceProvider services, string? type, string? id, string? name, JsonElement input, string key)
    {
        var offered = RoomOf(type);
        var call = offered.Calls.GetValueOrDefault(name ?? "") ?? throw NotOffered($"the call {Wording.Quote(name ?? "")} of the room {type}");
        try
        {
            var (room, caller) = await AdmitAsync(services, offered, id, call).ConfigureAwait(false);
            room = await offered.ForCallAsync(room, Context.ConnectionAborted).ConfigureAwait(false);
            return await call.Run(room, input, caller, key).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not (RoomException or HubException or OperationCanceledException) && ClientRefusal.Of(failure) is null)
        {
            // SignalR logs only the name of this method. A room's own exception names its call.
            throw new InvalidOperationException($"The offered call {call.Name} has failed: {failure.Message}", failure);
        }
    }

    /// <summary>Serves a watch of the .NET client, or of a page of version 0.16.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [HubMethodName("ClusterActors.Watch")]
    public Task<IAsyncEnumerable<RoomChange>> WatchRoomAsync(
        [FromServices] IServiceProvider services, string? type, string? id, CancellationToken cancellation) =>
        WatchRoomAsync(services, type, id, withVersions: false, cancellation);

    /// <summary>Serves the function <c>watch</c> of a page.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [HubMethodName("ClusterActors.WatchVersions")]
    public async Task<IAsyncEnumerable<RoomChange>> WatchRoomAsync(
        [FromServices] IServiceProvider services, string? type, string? id, bool withVersions, CancellationToken cancellation)
    {
        var offered = RoomOf(type);
        var view = offered.View ?? throw NotOffered($"the view of the room {type}");
        var (room, _) = await AdmitAsync(services, offered, id, view).ConfigureAwait(false);
        var changes = room.WatchChangesAsync(view.Viewer, cancellation);
        if (withVersions && changes is RoomStream<RoomChange> { WithVersions: { } versioned })
            changes = versioned(Context.Features.GetRequiredFeature<VersionedWatches>());
        changes = ExactNumbers.Checked(changes);
        await offered.RequireAsync(room, RoomAccess.Read, Context.ConnectionAborted).ConfigureAwait(false);
        return new OfferPolicy(view, Context, room.Id).Guard(changes, services);
    }

    /// <summary>Serves the function <c>follow</c> of a page.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [HubMethodName("ClusterActors.Follow")]
    public async Task<IAsyncEnumerable<HistoryChange<JsonElement>>> FollowRoomAsync(
        [FromServices] IServiceProvider services, string? type, string? id, long after, CancellationToken cancellation)
    {
        var offered = RoomOf(type);
        var history = offered.History ?? throw NotOffered($"the history of the room {type}");
        var (room, _) = await AdmitAsync(services, offered, id, history).ConfigureAwait(false);
        var changes = history.Open(room, after, cancellation);
        await offered.RequireAsync(room, RoomAccess.Read, Context.ConnectionAborted).ConfigureAwait(false);
        return new OfferPolicy(history, Context, room.Id).Guard(changes, services);
    }

    /// <summary>Serves the function <c>older</c> of a page. It is a stream, so that it does not hold up the page's calls.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [HubMethodName("ClusterActors.Older")]
    public async Task<IAsyncEnumerable<HistoryChange<JsonElement>>> ReadOlderEntriesOfRoomAsync(
        [FromServices] IServiceProvider services, string? type, string? id, long? before, int limit, CancellationToken cancellation)
    {
        var offered = RoomOf(type);
        var older = offered.Older ?? throw NotOffered($"the history of the room {type}");
        var (room, _) = await AdmitAsync(services, offered, id, older).ConfigureAwait(false);
        InvalidInput.CheckRange(before ?? 0, min: 0, name: nameof(before));
        InvalidInput.CheckRange(limit, min: 1, HistoryReader.MaxLimit);
        await offered.RequireAsync(room, RoomAccess.Read, Context.ConnectionAborted).ConfigureAwait(false);
        return new OfferPolicy(older, Context, room.Id).Guard(older.Read(room, before, limit, cancellation), services);
    }

    /// <summary>Serves the function <c>presence</c> of a page.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [HubMethodName("ClusterActors.Presence")]
    public async Task<IAsyncEnumerable<JsonElement>> WatchPresenceInRoomAsync(
        [FromServices] IServiceProvider services, string? type, string? id, CancellationToken cancellation)
    {
        var offered = RoomOf(type);
        var presence = offered.Presence ?? throw NotOffered($"the presence of the room {type}");
        var (room, _) = await AdmitAsync(services, offered, id, presence).ConfigureAwait(false);
        await offered.RequireAsync(room, RoomAccess.Read, Context.ConnectionAborted).ConfigureAwait(false);
        var changes = Context.Features.Get<PagePresence>()!.WatchAsync(offered, room, services, cancellation);
        return new OfferPolicy(presence, Context, room.Id).Guard(changes, services);
    }

    /// <summary>Continues a call after the hub's filters. Clients cannot invoke it.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [HubMethodName(nameof(CallRoomAsync))]
    public Task<object?> ContinueCallOfRoomAsync(
        [FromServices] IServiceProvider services, string? type, string? id, string? name, JsonElement input, string key) =>
        VariantArguments is [_, _, _, _, _, _, bool follows, ..]
            ? CallRoomAsync(services, type, id, name, input, key, follows)
            : CallRoomAsync(services, type, id, name, input, key);

    /// <summary>Continues a watch after the hub's filters. Clients cannot invoke it.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [HubMethodName(nameof(WatchRoomAsync))]
    public Task<IAsyncEnumerable<RoomChange>> ContinueWatchOfRoomAsync(
        [FromServices] IServiceProvider services, string? type, string? id, CancellationToken cancellation) =>
        WatchRoomAsync(services, type, id, withVersions: VariantArguments is [.., true, _], cancellation);

    /// <summary>Continues a read of a history after the hub's filters. Clients cannot invoke it.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [HubMethodName(nameof(FollowRoomAsync))]
    public Task<IAsyncEnumerable<HistoryChange<JsonElement>>> ContinueFollowOfRoomAsync(
        [FromServices] IServiceProvider services, string? type, string? id, long after, CancellationToken cancellation) =>
        VariantArguments is not [.., var before, int limit, _] ? FollowRoomAsync(services, type, id, after, cancellation)
        : after == 0 ? ReadOlderEntriesOfRoomAsync(services, type, id, (long?)before, limit, cancellation)
        : throw Refusal("A hub filter allows only a part of this history, so you cannot read its older entries.", "forbidden");

    internal static RoomException NotOffered(string subject) => Refusal($"The server does not offer {subject}.", "not-offered");

    internal static RoomException Refusal(string reason, string code) => new(RoomError.Refused, reason) { Code = code };

    /// <summary>Checks a new connection, and gives it its endpoint and offers. The request may end before the connection does.</summary>
    internal void Accept(string? protocol)
    {
        var endpoint = Context.GetHttpContext()?.GetEndpoint();
        Context.Features.Set(endpoint);
        Context.Features.Set(new OrderedCalls.Lanes());
        Context.Features.Set(new VersionedWatches());
        Context.Features.Set(endpoint?.Metadata.GetMetadata<RoomOffers>()
            ?? throw new InvalidOperationException($"The hub {GetType().Name} has no offers. Map it with app.MapRoomHub<{GetType().Name}>."));
        if (Offers.Rooms.Values.Any(room => room.Presence is not null))
            Context.Features.Set(new PagePresence(Context));
        if (protocol is not (null or "json"))
            throw new HubException($"This hub supports only the JSON protocol, and the client uses {protocol}. Remove withHubProtocol from the client.");
    }

    /// <summary>Returns the offer that an invocation of this class's methods asks for; <see langword="null"/> if there is none.</summary>
    internal Offer? Find(string method, IReadOnlyList<object?> arguments)
    {
        var room = Offers.Rooms.GetValueOrDefault(arguments[1] as string ?? "");
        return method switch
        {
            nameof(WatchRoomAsync) => room?.View,
            nameof(FollowRoomAsync) => room?.History,
            nameof(ReadOlderEntriesOfRoomAsync) => room?.Older,
            nameof(WatchPresenceInRoomAsync) => room?.Presence,
            _ => room?.Calls.GetValueOrDefault(arguments[3] as string ?? ""),
        };
    }

    private OfferedRoom RoomOf(string? type) => Offers.Rooms.GetValueOrDefault(type ?? "") ?? throw NotOffered($"the room {Wording.Quote(type ?? "")}");

    /// <summary>Returns the room if the user may use the offer on it. It starts no room, and leaves <see cref="RoomExistence"/> to the caller.</summary>
    private async ValueTask<(IRoomRef Room, PageCaller Caller)> AdmitAsync(IServiceProvider services, OfferedRoom offered, string? id, Offer offer)
    {
        if (Activity.Current is { Source.Name: "Microsoft.AspNetCore.SignalR.Server" } span)
            span.SetTag("rpc.method", offer.Name).DisplayName = $"{GetType().FullName}/{offer.Name}";

        if (Context.UserIdentifier is null && Context.Features.Get<UnnamedUser>() is { } unnamed)
            throw unnamed.Refuse();
        var name = offered.Ids.IsOwn ? OwnId(id) : id!;
        var room = offered.Get(offered.Ids.RoomIdOf(name, Context)).As(Context.UserIdentifier);
        var caller = new PageCaller(Context.UserIdentifier, Context.User!, room.Id);

        // The policy comes first, so that a user who does not meet it cannot find out which rooms exist.
        await new OfferPolicy(offer, Context, room.Id).CheckAsync(services).ConfigureAwait(false);
        return offered.Ids.Listed?.Contains(name) ?? true ? (room, caller) : throw Refusal("The room does not exist.", "not-found");
    }

    private string OwnId(string? id)
    {
        var user = Context.UserIdentifier ?? throw Refusal("This room needs a signed-in user.", "forbidden");
        return id is null || id == user ? user : throw Refusal("You can use only your own room.", "forbidden");
    }
}
