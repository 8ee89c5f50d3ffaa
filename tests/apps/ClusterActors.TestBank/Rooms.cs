using ClusterActors.Rooms;

namespace ClusterActors.TestBank;

public sealed record Pay(Order Order) : IRoomCall;

public sealed record Credit(Order Order) : IRoomCall;

/// <summary>Adds or removes a guest. The reply is the number of the line that records it.</summary>
public sealed record SetGuest(string Command, string User, bool IsWelcome) : IRoomCall<long>;

public sealed record Ping : IRoomCall;

/// <summary>A room whose history has a line for each change.</summary>
public abstract class BookRoom : Room<Book>
{
    protected void Enter(string command, long amount) =>
        Save(State with { Balance = State.Balance + amount, LastLine = History.Append(new Line(command, amount)) });
}

[Room("account")]
public sealed class AccountRoom(IRooms rooms, Sabotage sabotage) : BookRoom, IRoomAccess, IRoomView<Book>
{
    public bool Allows(string? user, RoomAccess access) =>
        user == Id || State.Guests.Contains(user) || (access == RoomAccess.Read && sabotage.Without == Safeguard.Access);

    public Book View(string? viewer) => State;

    public async Task HandleAsync(Pay pay, CancellationToken cancel)
    {
        var order = pay.Order;
        if (order.Amount > State.Balance)
            throw Refuse("The balance is too low.", "funds");
        if (order.Route == Route.Send)
        {
            Send<AccountRoom>(order.To, new Credit(order));
        }
        else
        {
            await (sabotage.Without == Safeguard.NestedKeys ? OutsideTheTurnAsync(CreditAsync) : CreditAsync());
            await sabotage.BeforeSave.PassAsync();
        }

        Enter(order.Id, -order.Amount);

        async Task CreditAsync() => await rooms.Get<ShopRoom>(order.To).CallAsync(new Credit(order), cancel);
    }

    public void Handle(Credit credit) => Enter(credit.Order.Id, credit.Order.Amount);

    public long Handle(SetGuest guest)
    {
        Save(State with { Guests = guest.IsWelcome ? [.. State.Guests, guest.User] : [.. State.Guests.Except([guest.User])] });
        Enter(guest.Command, 0);
        return State.LastLine;
    }

    public void Handle(Ping ping)
    {
    }

    protected override Book Initial() => new(BankRules.OpeningBalance, LastLine: 0, Guests: []);

    // Such a call has neither a derived key nor an entry in the journal, so a retry makes it again.
    private static Task OutsideTheTurnAsync(Func<Task> call)
    {
        using (ExecutionContext.SuppressFlow())
            return Task.Run(call);
    }
}

[Room("shop")]
public sealed class ShopRoom : BookRoom
{
    public void Handle(Credit credit)
    {
        if (credit.Order.Amount > BankRules.MaxPrice)
            throw Refuse("Nothing here costs that much.", "price");
        Enter(credit.Order.Id, credit.Order.Amount);
    }

    public void Handle(Ping ping)
    {
    }

    protected override Book Initial() => new(Balance: 0, LastLine: 0, Guests: []);
}
