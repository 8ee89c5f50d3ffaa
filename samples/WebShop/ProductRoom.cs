using ClusterActors.Rooms;

namespace WebShop;

/// <summary>Sells one item. The reply is the number that is left, or null if the product was sold out.</summary>
public sealed record Buy : IRoomCall<int?>;

/// <summary>Returns the number of items that are left.</summary>
public sealed record CountStock : IRoomCall<int>;

/// <summary>The stock of one product. It handles one call at a time in the whole fleet, so no item is sold twice.</summary>
[Room("product")]
public sealed class ProductRoom : Room<int>, IHandle<Buy, int?>, IHandle<CountStock, int>
{
    /// <summary>The id of the shop's only product.</summary>
    public const string Teapot = "teapot";

    public ValueTask<int?> HandleAsync(Buy buy, CancellationToken cancel)
    {
        if (State == 0)
            return new((int?)null);
        Save(State - 1);
        Publish(State);
        return new(State);
    }

    public ValueTask<int> HandleAsync(CountStock count, CancellationToken cancel) => new(State);

    protected override int Initial() => 100;
}
