using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.Benchmarks.Application;

/// <summary>
/// The large state on the peer. A page reads the lot once, and then receives only each new offer, which is serialized once for its group.
/// The page sorts the offers by their ids.
/// </summary>
[Authorize]
internal sealed class LotGrainHub(IGrainFactory grains) : Hub
{
    public async Task<LotSnapshot> Watch(string lot)
    {
        await Groups.AddToGroupAsync(Context.ConnectionId, lot);
        return await grains.GetGrain<ILotGrain>(lot).GetSnapshot();
    }

    public async Task<decimal> Bid(string lot, decimal amount, string page, long number)
    {
        var offer = await grains.GetGrain<ILotGrain>(lot).Bid(amount, Context.UserIdentifier!, page, number);
        await Clients.Group(lot).SendAsync("Offer", offer);
        return offer.Amount;
    }
}

public interface ILotGrain : IGrainWithStringKey
{
    ValueTask<LotSnapshot> GetSnapshot();

    /// <summary>Raises the price once for each number of a page, and returns the offer of that bid.</summary>
    ValueTask<LotOffer> Bid(decimal amount, string bidder, string page, long number);
}

[GenerateSerializer]
[Immutable]
public sealed record LotOffer(long Id, string Bidder, decimal Amount, DateTimeOffset At);

[GenerateSerializer]
[Immutable]
public sealed record LotSnapshot(string Title, string Description, decimal Price, LotOffer[] Offers);

[GenerateSerializer]
public readonly record struct LastOffer(long Number, LotOffer Offer);

[GenerateSerializer]
public sealed class LotState
{
    [Id(0)]
    public LotSnapshot Lot { get; set; } =
        new(Catalog.Title, Catalog.Description, 0, [.. Catalog.Offers((id, bidder, amount, at) => new LotOffer(id, bidder, amount, at))]);

    [Id(1)]
    public Dictionary<string, LastOffer> LastOffers { get; set; } = [];
}

public sealed class LotGrain([PersistentState("lot")] IPersistentState<LotState> stored) : Grain, ILotGrain
{
    public ValueTask<LotSnapshot> GetSnapshot() => new(stored.State.Lot);

    public async ValueTask<LotOffer> Bid(decimal amount, string bidder, string page, long number)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(amount);
        if (stored.State.LastOffers.TryGetValue(page, out var last) && number <= last.Number)
            return last.Offer;

        var lot = stored.State.Lot;
        var offer = new LotOffer(lot.Offers[0].Id + 1, bidder, lot.Price + amount, DateTimeOffset.UtcNow);
        stored.State.Lot = lot with { Price = offer.Amount, Offers = [offer, .. lot.Offers.AsSpan(..^1)] };
        stored.State.LastOffers[page] = new LastOffer(number, offer);
        try
        {
            await stored.WriteStateAsync();
        }
        catch
        {
            DeactivateOnIdle();
            throw;
        }

        return offer;
    }
}
