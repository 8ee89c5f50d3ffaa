namespace Auction.Backend;

/// <summary>An item on sale. The fleet has one room for each lot number.</summary>
public sealed record Item(int Lot, string Picture, string Title, string Description);

/// <summary>The items, in an endless sequence. A real backend would keep them in its database. Thread-safe.</summary>
public sealed class Catalog
{
    private static readonly Item[] Items =
    [
        new(0, "pictures/violin.svg", "Violin", "Spruce and maple, with bow and case."),
        new(0, "pictures/telescope.svg", "Brass telescope", "On its original tripod."),
        new(0, "pictures/amphora.svg", "Amphora", "Painted terracotta, one handle restored."),
        new(0, "pictures/radio.svg", "Valve radio", "Walnut cabinet. It still plays."),
    ];

    // After a restart it starts elsewhere, because the fleet remembers the lots that are sold.
    private int _lot = Random.Shared.Next(250, 2250) * Items.Length;

    public Item Current => ItemOf(Volatile.Read(ref _lot));

    /// <summary>Goes to the item after a lot, unless another request has already done so.</summary>
    public Item MoveOn(int lot)
    {
        Interlocked.CompareExchange(ref _lot, lot + 1, lot);
        return Current;
    }

    private static Item ItemOf(int lot) => Items[lot % Items.Length] with { Lot = lot };
}
