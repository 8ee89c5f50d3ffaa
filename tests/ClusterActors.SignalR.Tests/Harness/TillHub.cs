using System.Runtime.CompilerServices;
using System.Threading.Channels;
using ClusterActors.Rooms;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.SignalR.Tests.Harness;

public sealed record Pay(string How) : IRoomCall;

[Room("till")]
public sealed class TillRoom : Room<int>
{
    public const string Error = "<b>The drawer</b> is stuck.";

    public void Handle(Pay pay)
    {
        if (pay.How != "cash")
            throw pay.How == "shells" ? Refuse("No shells.") : new InvalidOperationException(Error);
    }

    protected override int Initial() => 0;
}

/// <summary>A hub whose calls and streams end in the way that the client names.</summary>
public sealed class TillHub(IRooms rooms) : Hub
{
    public override Task OnConnectedAsync() => Context.GetHttpContext()!.Request.Query["how"] is [{ } how] ? End(how) : Task.CompletedTask;

    [HubMethodName("Checkout")]
    public Task End(string how) => how switch
    {
        "on purpose" => throw new HubException("Closed for today."),
        "bug" => throw new FormatException("The price is no number."),
        "own timeout" => throw new TaskCanceledException(),
        "invalid key" => rooms.Get<TillRoom>("front").CallOnceAsync(new Pay("cash"), key: ""),
        "wrapped" => WrapAsync(rooms.Get<TillRoom>("front").CallAsync(new Pay("card"))),
        "never" => Task.Delay(Timeout.Infinite, Context.ConnectionAborted),
        _ => rooms.Get<TillRoom>("front").CallAsync(new Pay(how)),
    };

    public async Task Announce()
    {
        await Clients.All.SendAsync("on", "all");
        await Clients.Caller.SendAsync("on", "caller");
    }

    public async IAsyncEnumerable<int> Receipts(string how, [EnumeratorCancellation] CancellationToken cancel)
    {
        yield return 1;
        await End(how).WaitAsync(cancel);
    }

    public ChannelReader<int> ReceiptsInChannel(string how)
    {
        var channel = Channel.CreateUnbounded<int>(new UnboundedChannelOptions { AllowSynchronousContinuations = true });
        channel.Writer.TryWrite(1);

        // At a disconnect, the reader sees this end before its own token is canceled.
        Context.ConnectionAborted.Register(() => channel.Writer.TryComplete());
        _ = Task.Run(() => End(how)).ContinueWith(ended => channel.Writer.TryComplete(ended.Exception?.InnerException), TaskScheduler.Default);
        return channel.Reader;
    }

    public async Task<int> Count(IAsyncEnumerable<int> coins) => await coins.CountAsync(Context.ConnectionAborted);

    private static async Task WrapAsync(Task call)
    {
        try
        {
            await call;
        }
        catch (RoomException failure)
        {
            throw new HubException("Please try again.", failure);
        }
    }
}
