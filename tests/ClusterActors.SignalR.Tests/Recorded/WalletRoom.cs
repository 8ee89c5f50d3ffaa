using System.Text.Json;
using ClusterActors.Actors.Worker;
using ClusterActors.Rooms;

namespace ClusterActors.SignalR.Tests.Recorded;

public sealed record Book(int Amount, string Note) : IRoomCall<JsonElement>;

public sealed record Wallet(int Balance, string Note);

[Room("wallet")]
public sealed class WalletRoom : Room<Wallet>, IRoomView<Wallet>
{
    public const string Markup = "</script>&'";

    public Wallet View(string? viewer) => State;

    public JsonElement Handle(Book call)
    {
        if (State.Balance + call.Amount < 0)
            throw Refuse("The balance is too low.", "funds");
        Save(new Wallet(State.Balance + call.Amount, call.Note));
        History.Append(State);
        Publish(State);
        PublishText(call.Note);
        return JsonSerializer.SerializeToElement(call.Note);
    }

    protected override Wallet Initial() => new(0, "");
}

/// <summary>Books each message, which is an amount and a note.</summary>
public sealed class WalletHandler(IRooms rooms) : IAsyncBusinessHandler
{
    public async ValueTask OnConnectedAsync(IClient client, CancellationToken cancellation) => await rooms.Get<WalletRoom>("shared").SubscribeAsync(client);

    public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
    {
        try
        {
            var reply = await rooms.Get<WalletRoom>("shared").CallAsync(JsonSerializer.Deserialize<Book>(message.Text)!, cancellation);
            client.Send($"booked {reply.GetRawText()}");
        }
        catch (RoomException failure)
        {
            client.Send($"{failure.Error} {failure.Code} {failure.MayHaveHappened} {failure.Message}");
        }
    }
}
