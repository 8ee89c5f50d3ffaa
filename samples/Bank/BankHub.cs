using ClusterActors.Rooms;
using Microsoft.AspNetCore.SignalR;

namespace Bank;

/// <summary>Connects the page to the accounts. The page's <c>command</c> adds the argument <c>key</c>, and repeats a call until it has a reply.</summary>
public sealed class BankHub(IRooms rooms) : Hub
{
    public IAsyncEnumerable<RoomChange> Watch(string account, CancellationToken cancel) => AccountOf(account).WatchChangesAsync(cancellation: cancel);

    public IAsyncEnumerable<HistoryEntry<Line>> Lines(string account, long after, CancellationToken cancel) =>
        AccountOf(account).WatchHistoryAsync<Line>(after, cancel);

    public async Task Transfer(string account, string id, string to, long amount, string key)
    {
        if (id is not { Length: > 0 and <= 64 })
            throw Refusal("The id of a transfer has 1 to 64 characters.");

        // No account is ever deleted, so a repeat gets the same answer here.
        if (!await AccountOf(to).ExistsAsync())
            throw Refusal($"There is no account {to}.");
        await AccountOf(account).CallOnceAsync(new Transfer(id, to, amount), key);
    }

    public Task AddOwner(string account, string user, string key) => AccountOf(account).CallOnceAsync(new AddOwner(Checked(user)), key);

    public Task RemoveOwner(string account, string user, string key) => AccountOf(account).CallOnceAsync(new RemoveOwner(Checked(user)), key);

    private static string Checked(string name) => Names.IsValid(name) ? name : throw Refusal("A name has 1 to 20 lowercase letters or digits.");

    private static RoomException Refusal(string reason) => new(RoomError.Refused, reason);

    // The hub only says who calls. The room decides.
    private IRoomRef AccountOf(string id) => rooms.Get<AccountRoom>(Checked(id)).As(Context.UserIdentifier);
}
