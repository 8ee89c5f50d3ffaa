using ClusterActors.Rooms;

namespace WebShop;

/// <summary>Sells one item to the caller. The reply is the number that is left, or null if the product was sold out.</summary>
public sealed record Buy : IRoomCall<int?>;

/// <summary>An entry of a product's history.</summary>
public sealed record Sale(string Customer, int Left);

/// <summary>The stock of one product. It handles one call at a time in the whole fleet, so no item is sold twice.</summary>
[Room("product")]
public sealed class ProductRoom : Room<int>, IRoomView<int>
{
    /// <summary>The id of the shop's only product.</summary>
    public const string Teapot = "teapot";

    public int View(string? viewer) => State;

    public int? Handle(Buy buy)
    {
        if (State == 0)
            return null;
        Save(State - 1);
        History.Append(new Sale(Caller!, State));
        return State;
    }

    protected override int Initial() => 100;
}
