using ClusterActors.Rooms;

namespace Bank;

/// <summary>One account. Only its owners can see it and pay from it.</summary>
[Room("account")]
public sealed class AccountRoom : Room<Account>, IRoomAccess, IRoomView<AccountView>
{
    private const long WelcomeGift = 100;
    private const int MaxOwners = 10;
    private const int RememberedTransfers = 100;

    /// <summary>Decides each call and each read of a user. It runs again after each change, so a removed owner sees nothing more.</summary>
    public bool Allows(string? user, RoomAccess access) => State.Owners.Contains(user);

    public AccountView View(string? viewer) => new(State.Balance, State.Owners);

    public void Handle(Open open)
    {
        if (State.Owners.Count == 0)
            Save(new Account(State.Balance + WelcomeGift, [Id]));
    }

    public void Handle(Transfer transfer)
    {
        if (State.Transfers.Contains(transfer.Id))
            return;
        if (transfer.Amount < 1)
            throw Refuse("The amount must be at least 1.");
        if (transfer.Amount > State.Balance)
            throw Refuse($"The account has only {State.Balance}.");

        // The balance, the line, the credit and the id are saved in one write. The credit then arrives once.
        Save(State with { Balance = State.Balance - transfer.Amount, Transfers = [transfer.Id, .. State.Transfers.Take(RememberedTransfers - 1)] });
        History.Append(new Line(Caller!, transfer.To, -transfer.Amount));
        Send<AccountRoom>(transfer.To, new Credit(Caller!, Id, transfer.Amount));
    }

    public void Handle(Credit credit)
    {
        Save(State with { Balance = State.Balance + credit.Amount });
        History.Append(new Line(credit.By, credit.From, credit.Amount));
    }

    public void Handle(AddOwner add)
    {
        if (State.Owners.Count == MaxOwners)
            throw Refuse($"An account can have {MaxOwners} owners.");
        Save(State with { Owners = [.. State.Owners.Union([add.User])] });
    }

    public void Handle(RemoveOwner remove)
    {
        if (remove.User == Id)
            throw Refuse("The user who opened an account stays its owner.");
        Save(State with { Owners = [.. State.Owners.Except([remove.User])] });
    }

    protected override Account Initial() => new(Balance: 0, Owners: []);
}
