using ClusterActors.Rooms;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.TestBank;

/// <summary>The hub of the pages. It believes the query's <c>user</c>.</summary>
public sealed class BankHub(IRooms rooms, Sabotage sabotage) : Hub
{
    public IAsyncEnumerable<RoomChange> Watch(string account, CancellationToken cancel) => AccountOf(account).WatchChangesAsync(cancellation: cancel);

    public IAsyncEnumerable<HistoryEntry<Line>> Lines(string account, long after, CancellationToken cancel) =>
        AccountOf(account).WatchHistoryAsync<Line>(after, cancel);

    public async Task Pay(string account, Order order, string key)
    {
        var room = AccountOf(account);
        await (sabotage.Without == Safeguard.Keys ? room.CallAsync(new Pay(order)) : room.CallOnceAsync(new Pay(order), key));
        await sabotage.BeforeReply.PassAsync();
    }

    public Task<long> SetGuest(string account, string command, string user, bool isWelcome, string key) =>
        AccountOf(account).CallOnceAsync(new SetGuest(command, user, isWelcome), key);

    private IRoomRef AccountOf(string id) => rooms.Get<AccountRoom>(id).As(Context.GetHttpContext()!.Request.Query["user"]);
}
