using ClusterActors.Rooms;

namespace ClusterActors.Benchmarks.Width;

public sealed record AddCards(int First, int Count) : IRoomCall;

public sealed record VoteFor(int Id) : IRoomCall;

/// <summary>Lists the cards of an owner, with the most votes first. Any <paramref name="Page"/> gives the same result, but is another query.</summary>
public sealed record FindCards(string Owner, int Page = 0) : IRoomQuery<Card[]>;

[Room("table")]
public sealed class TableRoom : Room<int>
{
    [RoomTable("cards")]
    private readonly RoomTable<Card> _cards = new();

    /// <summary>How often a room of this class has started.</summary>
    public static int Starts { get; private set; }

    public void Handle(AddCards add)
    {
        foreach (var card in Enumerable.Range(add.First, add.Count).Select(Card.Of))
            _cards.Put(KeyOf(card.Id), card);
    }

    public int Handle(CountCards query) => _cards.Count;

    public Card[] Handle(FindCards find) => [.. _cards.Where(card => card.Owner == find.Owner).OrderByDescending(card => card.Votes).Take(50)];

    public void Handle(VoteFor vote)
    {
        var card = _cards[KeyOf(vote.Id)];
        _cards.Put(KeyOf(vote.Id), card with { Votes = card.Votes + 1 });
    }

    protected override int Initial() => 0;

    protected override ValueTask OnStartAsync(CancellationToken cancel)
    {
        Starts++;
        return default;
    }

    private static string KeyOf(int id) => $"{id:D6}";
}
