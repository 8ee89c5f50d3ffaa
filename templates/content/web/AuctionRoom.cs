using ClusterActors.Rooms;

public sealed record Auction(decimal Price, string? Bidder);
public sealed record Bid(string Bidder, decimal Amount) : IRoomCall;

[Room("auction")]
public sealed class AuctionRoom : Room<Auction>, IRoomView<Auction>
{
    protected override Auction Initial() => new(Price: 0, Bidder: null);

    public Auction View(string? viewer) => State;

    public void Handle(Bid bid)
    {
        if (bid.Amount <= State.Price)
            throw Refuse($"Bid more than {State.Price}.");
        Save(new Auction(bid.Amount, bid.Bidder));
    }
}
