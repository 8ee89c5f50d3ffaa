using System.Collections.Immutable;
using ClusterActors.Actors.Worker;
using ClusterActors.Rooms;

namespace Auction.Worker;

/// <summary>The saved state of one lot. <c>Bids</c> holds the latest bids, the highest first.</summary>
public sealed record Lot(ImmutableList<Bid> Bids, int BidCount = 0, DateTimeOffset? ClosesAt = null, DateTimeOffset? ClosedAt = null);

/// <summary>What a page shows: the lot, and the worker that runs the room.</summary>
public sealed record LotView(Lot Lot, string Worker);

public sealed record Bid(string User, int Amount);

/// <summary>Bids for the caller. The reply is null if it was accepted, and otherwise the reason.</summary>
public sealed record PlaceBid(int Amount) : IRoomCall<string?>;

/// <summary>The bidding for one lot. The fleet runs one object per lot, and it handles one call at a time.</summary>
[Room("auction")]
public sealed class AuctionRoom(IBusinessHost host) : Room<Lot>, IRoomView<LotView>
{
    private const int MaxAmount = 1_000_000;
    private const int KeptBids = 100;

    // A lot is sold when nobody has bid for this long.
    private static readonly TimeSpan Countdown = TimeSpan.FromSeconds(30);

    public LotView View(string? viewer) => new(State, host.Node);

    public string? Handle(PlaceBid bid)
    {
        if (State.ClosedAt is not null || Now >= State.ClosesAt)
            return "This lot is sold.";
        if (bid.Amount is < 1 or > MaxAmount)
            return $"Bid between 1 and {MaxAmount}.";
        if (State.Bids is [var best, ..] && bid.Amount <= best.Amount)
            return $"{best.User} was faster.";

        var closesAt = Now + Countdown;
        Save(new Lot([new Bid(Caller!, bid.Amount), .. State.Bids.Take(KeptBids - 1)], State.BidCount + 1, closesAt));
        Alarms.Set("close", closesAt);
        return null;
    }

    protected override Lot Initial() => new([]);

    protected override ValueTask OnAlarmAsync(string name, CancellationToken cancel)
    {
        Save(State with { ClosedAt = Now });
        return default;
    }
}
