using ClusterActors.Rooms;
using ClusterActors.SignalR.Tests.Harness;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.Tests.Recorded;

/// <summary>Stands for the exception of a driver that the product does not know.</summary>
public sealed class CacheDownException() : Exception("The cache does not reply.");

/// <summary>Gives unexpected exceptions a friendly text, on the connections that name it in their query.</summary>
public sealed class RewordingFilter(string name) : IHubFilter
{
    public async ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
    {
        try
        {
            return await next(invocationContext);
        }
        catch (Exception failure) when (failure is not HubException && invocationContext.Context.GetHttpContext()!.Request.Query["filter"] == name)
        {
            invocationContext.ServiceProvider.GetRequiredService<Journal>().Note($"the filter catches {failure.GetType().Name}");
            throw new HubException(name == "quoting" ? $"Sorry. {failure.Message}" : "Something went wrong.");
        }
    }
}

public sealed class WalletHub(IRooms rooms, Journal journal) : Hub
{
    public static Task<Deployment<WalletHub>> StartAsync() => new Deployment<WalletHub>(Hosting.Kestrel)
    {
        Before = services => services.AddRoom<WalletRoom>().AddSignalR(hubs =>
        {
            hubs.AddFilter(new RewordingFilter("early"));
            hubs.AddFilter(new RewordingFilter("quoting"));
        }),
        After = services => services.AddSignalR(hubs => hubs.AddFilter(new RewordingFilter("late")))
            .AddHubOptions<WalletHub>(hub => hub.AddFilter(new RewordingFilter("per-hub"))),
        Pipeline = app => app.MapClusterActorsScripts(),
    }.StartAsync();

    public override Task OnConnectedAsync() => (string?)Context.GetHttpContext()!.Request.Query["connect"] switch
    {
        "outage" when IsFirstAttempt() => throw new CacheDownException(),
        "ban" => throw new UnauthorizedAccessException(),
        _ => Task.CompletedTask,
    };

    public async Task<string> Pay(string how, string key)
    {
        if (how == "an outage" && IsFirstAttempt())
            throw new RoomException(RoomError.Unavailable, "No worker is ready.");
        await rooms.Get<WalletRoom>("shared").CallOnceAsync(new Book(how == "a refusal" ? -1000 : 1, how), key);
        return "paid";
    }

    public Task Note(string id, string text) => rooms.Get<WalletRoom>(id).CallAsync(new Book(1, text));

    public Task Delete(string id) => rooms.Get<WalletRoom>(id).DeleteAsync();

    public IAsyncEnumerable<RoomChange> Watch(string id, CancellationToken cancel) => rooms.Get<WalletRoom>(id).WatchChangesAsync(cancellation: cancel);

    public IAsyncEnumerable<HistoryEntry<Wallet>> Notes(string id, long after, CancellationToken cancel) =>
        rooms.Get<WalletRoom>(id).WatchHistoryAsync<Wallet>(after, cancel);

    // Each scenario begins with an empty journal.
    private bool IsFirstAttempt()
    {
        var isFirst = !journal.Seen.Contains("an attempt");
        journal.Note("an attempt");
        return isFirst;
    }
}
