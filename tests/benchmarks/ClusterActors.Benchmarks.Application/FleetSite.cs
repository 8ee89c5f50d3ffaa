using System.Collections.Immutable;
using ClusterActors.Rooms;
using ClusterActors.SignalR;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.Benchmarks.Application;

/// <summary>The site as the README writes it. The peer runs no code that names ClusterActors, so it loads none of its assemblies.</summary>
internal static class FleetSite
{
    public static WebApplication Build(WebApplicationBuilder builder)
    {
        var hasOwnTransport = builder.Configuration.GetValue<bool>("ownTransport");
        if (hasOwnTransport)
        {
            builder.Services.AddClusterActorsHubs(builder.Configuration, hubs =>
            {
                hubs.MapHub<RoomHub>("/hubs/auction");
                hubs.MapHub<LotRoomHub>("/hubs/lot");
                hubs.MapHub<PersonalLotRoomHub>("/hubs/personal");
                hubs.MapHub<TableLotRoomHub>("/hubs/table");
            });
        }
        else
        {
            builder.Services.AddSignalR().AddClusterActors().WithoutStickySessions();
        }

        builder.Services.AddRoom<AuctionRoom>();
        builder.Services.AddRoom<LotRoom>();
        builder.Services.AddRoom<PersonalLotRoom>();
        builder.Services.AddRoom<TableLotRoom>();
        builder.Services.AddRoom<DocumentRoom>();
        builder.Services.AddRoom<WorkspaceRoom>();
        builder.Services.AddHealthChecks().AddClusterActors();
        if (builder.Configuration["fleet"] is { } connectionString)
            builder.Services.AddClusterActorsPostgreSql(connectionString);

        var app = builder.Build();
        if (!hasOwnTransport)
        {
            app.MapHub<RoomHub>("/hubs/auction");
            app.MapHub<LotRoomHub>("/hubs/lot");
            app.MapHub<PersonalLotRoomHub>("/hubs/personal");
            app.MapHub<TableLotRoomHub>("/hubs/table");
            FleetTracker.Map(app);
        }

        Documents.Map(app, id => RoomOf(id).CallAsync(new ReadDocument()), (id, text) => RoomOf(id).CallAsync(new WriteDocument(text)));
        return app;

        IRoomRef RoomOf(string id) => app.Services.GetRequiredService<IRooms>().Get<DocumentRoom>(id);
    }
}

internal sealed class RoomHub(IRooms rooms) : Hub
{
    public IAsyncEnumerable<RoomChange> Watch(string lot, CancellationToken cancel) =>
        rooms.Get<AuctionRoom>(lot).As(Context.UserIdentifier).WatchChangesAsync(cancellation: cancel);

    public Task<decimal> Bid(string lot, decimal amount, string key) =>
        rooms.Get<AuctionRoom>(lot).As(Context.UserIdentifier).CallOnceAsync(new Bid(amount), key);
}

internal sealed record Bid(decimal Amount) : IRoomCall<decimal>;

[Room("auction")]
internal sealed class AuctionRoom : Room<decimal>, IRoomView<decimal>
{
    public decimal View(string? viewer) => State;

    public decimal Handle(Bid bid)
    {
        if (bid.Amount <= 0)
            throw Refuse("Bid more than 0.");
        Save(State + bid.Amount);
        return State;
    }

    protected override decimal Initial() => 0;
}

[Authorize]
internal sealed class LotRoomHub(IRooms rooms) : Hub
{
    /// <summary>Makes each user a viewer of its own, as the template does.</summary>
    public IAsyncEnumerable<RoomChange> Watch(string lot, CancellationToken cancel) => RoomOf(lot).WatchChangesAsync(cancellation: cancel);

    /// <summary>Names one viewer for all users, as the manual advises when they see the same.</summary>
    public IAsyncEnumerable<RoomChange> WatchAsOne(string lot, CancellationToken cancel) => RoomOf(lot).WatchChangesAsync("", cancel);

    public Task<decimal> Bid(string lot, decimal amount, string key) => RoomOf(lot).CallOnceAsync(new Bid(amount), key);

    private IRoomRef RoomOf(string lot) => rooms.Get<LotRoom>(lot).As(Context.UserIdentifier);
}

internal sealed record Offer(long Id, string Bidder, decimal Amount, DateTimeOffset At);

internal sealed record Lot(string Title, string Description, decimal Price, ImmutableArray<Offer> Offers)
{
    public static Lot Initial() =>
        new(Catalog.Title, Catalog.Description, 0, [.. Catalog.Offers((id, bidder, amount, at) => new Offer(id, bidder, amount, at))]);

    public Lot After(Bid bid, string bidder, DateTimeOffset now)
    {
        var offer = new Offer(Offers[0].Id + 1, bidder, Price + bid.Amount, now);
        return this with { Price = offer.Amount, Offers = [offer, .. Offers[..^1]] };
    }
}

[Room("lot")]
internal sealed class LotRoom : Room<Lot>, IRoomView<Lot>
{
    public Lot View(string? viewer) => State;

    public decimal Handle(Bid bid)
    {
        if (bid.Amount <= 0)
            throw Refuse("Bid more than 0.");
        Save(State.After(bid, Caller!, Now));
        return State.Price;
    }

    protected override Lot Initial() => Lot.Initial();
}

[Authorize]
internal sealed class PersonalLotRoomHub(IRooms rooms) : Hub
{
    public IAsyncEnumerable<RoomChange> Watch(string lot, CancellationToken cancel) => RoomOf(lot).WatchChangesAsync(cancellation: cancel);

    public Task<decimal> Bid(string lot, decimal amount, string key) => RoomOf(lot).CallOnceAsync(new Bid(amount), key);

    private IRoomRef RoomOf(string lot) => rooms.Get<PersonalLotRoom>(lot).As(Context.UserIdentifier);
}

internal sealed record PersonalLot(Lot Lot, string? Viewer, bool IsLeading, int OwnOffers);

/// <summary>No two viewers have the same view, so each bid runs, serializes and compares it once per page.</summary>
[Room("personal-lot")]
internal sealed class PersonalLotRoom : Room<Lot>, IRoomView<PersonalLot>
{
    public PersonalLot View(string? viewer) => new(State, viewer, State.Offers[0].Bidder == viewer, State.Offers.Count(offer => offer.Bidder == viewer));

    public decimal Handle(Bid bid)
    {
        if (bid.Amount <= 0)
            throw Refuse("Bid more than 0.");
        Save(State.After(bid, Caller!, Now));
        return State.Price;
    }

    protected override Lot Initial() => Lot.Initial();
}

[Authorize]
internal sealed class TableLotRoomHub(IRooms rooms) : Hub
{
    public IAsyncEnumerable<RoomChange> Watch(string lot, CancellationToken cancel) => RoomOf(lot).WatchChangesAsync(new ReadLot(), cancel);

    public Task<decimal> Bid(string lot, decimal amount, string key) => RoomOf(lot).CallOnceAsync(new Bid(amount), key);

    private IRoomRef RoomOf(string lot) => rooms.Get<TableLotRoom>(lot).As(Context.UserIdentifier);
}

internal sealed record ReadLot : IRoomQuery<Lot>;

/// <summary>Its pages see the same as those of <see cref="LotRoom"/>. The state is the price, and the table has all offers, newest first.</summary>
[Room("table-lot")]
internal sealed class TableLotRoom : Room<decimal>
{
    private static readonly Lot Unsold = Lot.Initial();

    [RoomTable("offers")]
    private readonly RoomTable<Offer> _offers = new();

    public Lot Handle(ReadLot read) => Unsold with { Price = State, Offers = [.. _offers.Values.Concat(Unsold.Offers).Take(Catalog.OfferCount)] };

    public decimal Handle(Bid bid)
    {
        if (bid.Amount <= 0)
            throw Refuse("Bid more than 0.");
        Save(State + bid.Amount);
        var id = _offers.Count + 1;
        _offers.Put($"{int.MaxValue - id}", new Offer(id, Caller!, State, Now));
        return State;
    }

    protected override decimal Initial() => 0;
}

internal sealed record ReadDocument : IRoomQuery<string>;

internal sealed record WriteDocument(string Text) : IRoomCall;

[Room("document")]
internal sealed class DocumentRoom : Room<string>
{
    public string Handle(ReadDocument read) => State;

    public void Handle(WriteDocument write) => Save(write.Text);

    protected override string Initial() => "";
}
