using ClusterActors.Rooms;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.MonitoredApp;

public sealed record Cart(int Items);

public sealed record AddItem : IRoomCall;

public sealed record CheckOut : IRoomCall;

public sealed record Charge;

public sealed record Print : IRoomCall;

public sealed class ShopHub(IRooms rooms) : Hub
{
    public async Task Add(string cart)
    {
        await rooms.Get<CartRoom>(cart).CallAsync(new AddItem());
        await Clients.All.SendAsync("Added", cart);
    }

    public Task CheckOut(string cart) => rooms.Get<CartRoom>(cart).CallAsync(new CheckOut());

    public Task Print(string receipt) => rooms.Get<ReceiptRoom>(receipt).CallAsync(new Print());

    public IAsyncEnumerable<RoomChange> Watch(string cart, CancellationToken cancel) => rooms.Get<CartRoom>(cart).WatchChangesAsync(cancellation: cancel);
}

[Room("cart")]
public sealed class CartRoom : Room<Cart>, IRoomView<Cart>
{
    public Cart View(string? viewer) => State;

    public void Handle(AddItem call)
    {
        Save(new Cart(State.Items + 1));
        if (State.Items > 1)
            return;
        Jobs.Start("charge", new Charge());
        Alarms.Set("remind", TimeSpan.Zero);
    }

    public void Handle(CheckOut call) => throw new InvalidOperationException($"The till cannot count to {State.Items}.");

    protected override Cart Initial() => new(0);

    protected override ValueTask OnAlarmAsync(string name, CancellationToken cancel) => throw new IOException("The mail server is down.");
}

[Room("receipt")]
public sealed class ReceiptRoom : Room<Cart>
{
    public void Handle(Print call) => throw new IOException($"There is no paper for {Id}.");

    protected override Cart Initial() => new(0);
}

public sealed class ChargeJob : IRoomJob<Charge>
{
    public Task RunAsync(Charge input, RoomJobContext job, CancellationToken cancel) => throw new IOException("The bank is down.");
}

/// <summary>Fails for the cart named <c>bad</c>.</summary>
public sealed class CartRows : IRoomProjection<Cart>
{
    public Task ApplyAsync(IReadOnlyList<SavedRoom<Cart>> rooms, CancellationToken cancel) =>
        rooms.Any(room => room.Id == "bad") ? throw new IOException("The table rejects the row.") : Task.CompletedTask;

    public Task RemoveMissingAsync(long version, CancellationToken cancel) => Task.CompletedTask;
}

public sealed class Cleanup : IScheduledJob
{
    public Task RunAsync(DateTimeOffset due, CancellationToken cancel) => Task.CompletedTask;
}
