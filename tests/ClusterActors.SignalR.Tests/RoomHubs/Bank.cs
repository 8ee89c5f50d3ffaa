using System.Collections.Concurrent;
using System.Collections.Immutable;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests.RoomHubs;

/// <summary>An application with one offer of each kind.</summary>
public sealed class Bank() : RoomHubSite(AddRooms, Map)
{
    public enum Speed
    {
        Slow,
        Fast,
    }

    public sealed record Open : IRoomCall;

    public sealed record Deposit(int Amount, string? Note = null) : IRoomCall<int>;

    public sealed record Balance : IRoomQuery<int>;

    public sealed record Interest(int Percent) : IRoomQuery<int>;

    [RoomCall("Freeze")]
    public sealed record Block : IRoomCall;

    public sealed record Strike(long Number) : IRoomCall;

    public sealed record Box<T>(T Value);

    public sealed class Size(int litres)
    {
        public int Litres { get; } = litres >= 0 ? litres : throw new ArgumentOutOfRangeException(nameof(litres));
    }

    public sealed record Gift(ImmutableArray<string> Cards = default);

    public record Order(string Name, List<string> Tags, Dictionary<string, Box<string>> Boxes, double Weight, Speed Speed) : IRoomCall
    {
        public int Count { get; init; } = 1;

        public Size? Size { get; init; }

        public Gift? Gift { get; init; }

        public bool IsPaid { get; private init; }
    }

    public sealed record FreeOrder() : Order("", [], [], 0, Speed.Slow);

    public sealed record Statement(int Balance, string? Viewer);

    public sealed record Line(string? By, string? Note);

    public sealed record Item(string Name);

    public sealed record Put(string Name, bool IsStaff) : IRoomCall<string>;

    [Room("account")]
    public sealed class AccountRoom(ConcurrentDictionary<string, bool> started) : Room<int>, IRoomView<Statement>, IRoomAccess
    {
        public bool Allows(string? user, RoomAccess access) => user != "thief";

        public Statement View(string? viewer) => new(State, viewer);

        public void Handle(Open open) => Save(0);

        public int Handle(Balance balance) => State;

        public int Handle(Interest interest) => State * interest.Percent / 100;

        public void Handle(Block block) => Save(-1);

        public void Handle(Strike strike) => History.Erase(strike.Number);

        public void Handle(Order order) => Save(order.Count);

        public void Handle(FreeOrder order) => Save(int.MaxValue);

        public int Handle(Deposit deposit)
        {
            Save(deposit.Amount > 0 ? State + deposit.Amount : throw Refuse("Pay in.", "negative"));
            History.Append(new Line(Caller, deposit.Note));
            return State;
        }

        protected override int Initial() => 0;

        protected override ValueTask OnStartAsync(CancellationToken cancel)
        {
            started[Id] = true;
            return default;
        }
    }

    [Room("cart")]
    public sealed class CartRoom : Room<bool>
    {
        public string Handle(Put put) => $"{Id} {Caller} {put.Name} {put.IsStaff}";

        protected override bool Initial() => false;
    }

    [Room("lobby")]
    public sealed class LobbyRoom : Room<bool>, IRoomView<string?>
    {
        public string? View(string? viewer) => viewer;

        protected override bool Initial() => false;
    }

    public sealed class GuestHub : RoomHub
    {
        public string Watch() => $"own {Context.UserIdentifier}";
    }

    /// <summary>The ids of the accounts that have started.</summary>
    public ICollection<string> Started => App.Services.GetRequiredService<ConcurrentDictionary<string, bool>>().Keys;

    public static void AddRooms(WebApplicationBuilder builder) => builder.Services.AddSingleton(new ConcurrentDictionary<string, bool>())
        .AddRoom<AccountRoom>().AddRoom<CartRoom>().AddRoom<LobbyRoom>().AddSignalR().AddMessagePackProtocol();

    public static void Offer(RoomOffers offer)
    {
        offer.Room<AccountRoom>(RoomIds.Existing).Call<Deposit>().Call<Balance>().Call<Strike>().Call<Order>().Call<Block>(policy: "staff")
            .View().Watch<Interest>().History<Line>();
        offer.Room<CartRoom>(RoomIds.Own).Call((Item item, PageCaller by) => new Put(Checked(item.Name), by.Principal.IsInRole("boss")));
        offer.Room<LobbyRoom>(RoomIds.Only("main", "side")).View(shared: true);
    }

    /// <summary>Opens an account, and returns its id.</summary>
    public async Task<string> OpenAsync()
    {
        var id = Guid.NewGuid().ToString();
        await App.Services.GetRequiredService<IRooms>().Get<AccountRoom>(id).AsServer().CallAsync(new Open());
        return id;
    }

    private static string Checked(string name) => name switch
    {
        "bug" => throw new InvalidOperationException("A bug."),
        "gun" => throw new RoomException(RoomError.Refused, "Not for sale.") { Code = "banned" },
        _ => name,
    };

    private static void Map(WebApplication app)
    {
        app.MapRoomHub("/rooms", Offer);
        app.MapGroup("/guests").MapRoomHub<GuestHub>("/rooms", offer =>
        {
            offer.Room<AccountRoom>(RoomIds.Any).Call<Deposit>().Call<Balance>().Call<Open>(policy: "namesake")
                .View(policy: "staff").History<Line>(policy: "staff");
            offer.Room<CartRoom>(RoomIds.Own).Call<Put>();
        }).AllowAnonymous();
    }
}
