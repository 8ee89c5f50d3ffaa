using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json;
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
/// It accepts only the JSON protocol. A page's calls to one room run in order, and those to different rooms concurrently. Your own methods run one
/// at a time beside them, unless you raise <see cref="HubOptions.MaximumParallelInvocationsPerClient"/>.
/// Hub filters see each call as <c>CallRoomAsync</c> with six arguments, each watch of a view or a query as <c>WatchRoomAsync</c> with four, each
/// read of a history as <c>FollowRoomAsync</c>, and presence as <c>WatchPresenceInRoomAsync</c>. The first three arguments are always the services,
/// the type and the id.
/// </remarks>
public partial class RoomHub : Hub
{
    /// <summary>SignalR's span of the current invocation, if it is traced.</summary>
    internal static Activity? CurrentSpan => Activity.Current is { Source.Name: "Microsoft.AspNetCore.SignalR.Server" } span ? span : null;

    /// <summary>Whether the client gets the outcome of this invocation as data. A hub serves one invocation.</summary>
    internal bool HasOutcomes { get; set; }

    /// <summary>Whether the client gets the room's version with the reply or with each view.</summary>
    internal bool HasVersions { get; set; }

    /// <summary>The client's arguments, if <see cref="FilteredMethods"/> has shown a read of older entries as a follow.</summary>
    internal (long? Before, int Limit)? OlderRange { get; set; }

    /// <summary>The client's arguments, if <see cref="FilteredMethods"/> has shown the watch of a query as that of the view.</summary>
    internal (string? Name, JsonElement Input)? Query { get; set; }

    /// <summary>The place that was reserved for the invocation when it arrived.</summary>
    internal OwnInvocations.Place? Place { get; set; }

    /// <summary>What an authorization handler has thrown for this invocation, which must then not run.</summary>
    internal Exception? AuthorizationFailure { get; set; }

    internal PageConnection Page => Context.Features.GetRequiredFeature<PageConnection>();

    private RoomOffers Offers => Context.Features.Get<RoomOffers>()!;

    /// <summary>Returns the user's tag and the hub's limits. From then on, the connection gets its outcomes as data. Hub filters do not see it.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [HubMethodName(PageWire.Hello)]
    public JsonElement GreetClientOfRooms() => PageWire.HelloOf((Page.User = new(CommandUsers.UserOf(Context))).Tag, Page.Options.MaxCallBytes);

    /// <summary>Serves the function <c>call</c> of a page.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [HubMethodName(PageWire.Call)]
    public async Task<object?> CallRoomAsync([FromServices] IServiceProvider services, string? type, string? id, string? name, JsonElement input, string key)
    {
        var offered = RoomOf(type);
        var call = offered.Calls.GetValueOrDefault(name ?? "") ?? throw NotOffered($"the call {Wording.Quote(name ?? "")} of the room {type}");
        if (HasVersions)
            CommandScope.Current?.WantsVersion = true;
        try
        {
            var (room, caller) = await AdmitAsync(services, offered, id, call).ConfigureAwait(false);
            room = await offered.ForCallAsync(room, Context.ConnectionAborted).ConfigureAwait(false);
            return await call.Run(room, input, caller, key, Context.ConnectionAborted).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not (RoomException or HubException or OperationCanceledException) && ClientRefusal.Of(failure) is null)
        {
            // SignalR logs only the name of this method. A room's own exception names its call.
            throw new InvalidOperationException($"The offered call {call.Name} has failed: {failure.Message}", failure);
        }
    }

    /// <summary>Serves the function <c>watch</c> of a page.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [HubMethodName("ClusterActors.Watch")]
    public async Task<IAsyncEnumerable<object>> WatchRoomAsync(
        [FromServices] IServiceProvider services, string? type, string? id, CancellationToken cancellation)
    {
        var offered = RoomOf(type);
        var view = offered.View ?? throw NotOffered($"the view of the room {type}");
        var (room, _) = await AdmitAsync(services, offered, id, view).ConfigureAwait(false);
        return await StartWatchAsync(services, offered, view, room, room.WatchChangesAsync(view.Viewer, cancellation)).ConfigureAwait(false);
    }

    /// <summary>Serves the function <c>query</c> of a page.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [HubMethodName("ClusterActors.Query")]
    public async Task<IAsyncEnumerable<object>> WatchQueryOfRoomAsync(
        [FromServices] IServiceProvider services, string? type, string? id, string? name, JsonElement input, CancellationToken cancellation)
    {
        var offered = RoomOf(type);
        var query = offered.Queries.GetValueOrDefault(name ?? "") ?? throw NotOffered($"a watch of the query {Wording.Quote(name ?? "")} of the room {type}");
        RefusableStream.Current?.CountAsQuery(cancellation);
        var (room, caller) = await AdmitAsync(services, offered, id, query).ConfigureAwait(false);
        var changes = await query.Open(room, input, caller, cancellation).ConfigureAwait(false);
        return await StartWatchAsync(services, offered, query, room, changes).ConfigureAwait(false);
    }

    /// <summary>Serves the function <c>follow</c> of a page.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [HubMethodName("ClusterActors.Follow")]
    public async Task<IAsyncEnumerable<object>> FollowRoomAsync(
        [FromServices] IServiceProvider services, string? type, string? id, long after, CancellationToken cancellation)
    {
        var offered = RoomOf(type);
        var history = offered.History ?? throw NotOffered($"the history of the room {type}");
        var (room, _) = await AdmitAsync(services, offered, id, history).ConfigureAwait(false);
        return await offered.StartStreamAsync(history, room, history.Open(room, after, cancellation), Context, services).ConfigureAwait(false);
    }

    /// <summary>Serves the function <c>older</c> of a page. It is a stream, so that a long reply needs little memory.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [HubMethodName("ClusterActors.Older")]
    public async Task<IAsyncEnumerable<object>> ReadOlderEntriesOfRoomAsync(
        [FromServices] IServiceProvider services, string? type, string? id, long? before, int limit, CancellationToken cancellation)
    {
        var offered = RoomOf(type);
        var older = offered.Older ?? throw NotOffered($"the history of the room {type}");
        var (room, _) = await AdmitAsync(services, offered, id, older).ConfigureAwait(false);
        InvalidInput.CheckRange(before ?? 0, min: 0, name: nameof(before));
        InvalidInput.CheckRange(limit, min: 1, HistoryReader.MaxLimit);
        var read = await offered.StartStreamAsync(older, room, older.Read(room, before, limit, cancellation), Context, services).ConfigureAwait(false);
        return OlderEntries.InTurnAsync(read, limit, Page.OlderReads, cancellation);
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
        var changes = new PagePresence(Context).WatchAsync(offered, room, services, cancellation);
        return await offered.StartStreamAsync(presence, room, changes, Context, services).ConfigureAwait(false);
    }

    internal static RoomException NotOffered(string subject) => Refusal($"The server does not offer {subject}.", "not-offered");

    internal static RoomException Refusal(string reason, string code) => new(RoomError.Refused, reason) { Code = code };

    /// <summary>Checks a new connection, and gives it its endpoint and offers. The request may end before the connection does.</summary>
    internal void Accept(string? protocol)
    {
        var endpoint = Context.GetHttpContext()?.GetEndpoint();
        Context.Features.Set(endpoint);
        Context.Features.Set(endpoint?.Metadata.GetMetadata<RoomOffers>()
            ?? throw new InvalidOperationException($"The hub {GetType().Name} has no offers. Map it with app.MapRoomHub<{GetType().Name}>."));
        Context.Features.Set(new PageConnection(endpoint.Metadata.GetRequiredMetadata<RoomHubOptions>()));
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
            nameof(WatchQueryOfRoomAsync) => room?.Queries.GetValueOrDefault(arguments[3] as string ?? ""),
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
        if (CurrentSpan is { } span)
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

    private ValueTask<IAsyncEnumerable<RoomChange>> StartWatchAsync(
        IServiceProvider services, OfferedRoom offered, Offer offer, IRoomRef room, IAsyncEnumerable<RoomChange> changes)
    {
        if (HasVersions && changes is RoomStream<RoomChange> { WithVersions: { } versioned })
            changes = versioned(Page.Watches);
        return offered.StartStreamAsync(offer, room, ExactNumbers.Checked(changes), Context, services);
    }

    private string OwnId(string? id)
    {
        var user = Context.UserIdentifier ?? throw Refusal("This room needs a signed-in user.", "forbidden");
        return id is null || id == user ? user : throw Refusal("You can use only your own room.", "forbidden");
    }
}
