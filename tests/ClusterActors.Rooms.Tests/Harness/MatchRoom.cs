using ClusterActors.Actors.Worker;

namespace ClusterActors.Rooms.Tests;

public sealed record Match(int Moves, string[] Events);

/// <summary>Counts a move, and then refuses if it has a reason.</summary>
public sealed record Play(string? Reason = null, string? Code = null) : IRoomCall<int>;

public sealed record Look : IRoomCall<Match>;

public sealed record Finish : IRoomCall;

public sealed record Eject(string? User) : IRoomCall<int>;

/// <summary>Publishes each move, sends a new subscriber the number of moves, and saves who has come and gone.</summary>
[Room("match")]
public sealed class MatchRoom(Script script) : Room<Match>
{
    public int Handle(Play move)
    {
        Save(State with { Moves = State.Moves + 1 });
        Publish(State.Moves);
        return move.Reason is null ? State.Moves : throw Refuse(move.Reason, move.Code);
    }

    public Task<Match> HandleAsync(Look look) => Task.FromResult(State);

    public void Handle(Finish finish) => Delete();

    public int Handle(Eject eject)
    {
        PublishText("before");
        foreach (var subscriber in Subscribers.Where(each => each.User == eject.User))
            RemoveSubscriber(subscriber);
        PublishText("after");
        return Subscribers.Count;
    }

    protected override Match Initial() => new(0, []);

    protected override ValueTask OnStartAsync(CancellationToken cancel)
    {
        script.Events.Enqueue($"start {Id}");
        return default;
    }

    protected override ValueTask OnSubscribedAsync(Subscriber subscriber, CancellationToken cancel)
    {
        Note($"+{subscriber.User}");
        PublishTo(subscriber, State.Moves);
        return subscriber.User == "banned" ? throw Refuse("You are banned.", "banned") : default;
    }

    protected override async ValueTask OnUnsubscribedAsync(Subscriber subscriber, CancellationToken cancel)
    {
        await script.BeforeDue("unsubscribed", cancel);
        Note($"-{subscriber.User}");
    }

    private void Note(string what) => Save(State with { Events = [.. State.Events, $"{what} {Subscribers.Count}"] });
}

/// <summary>Takes <c>watch ID</c> and <c>leave ID</c>, and replies <c>ok</c>.</summary>
public sealed class MatchHandler(IRooms rooms) : IAsyncBusinessHandler
{
    public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
    {
        var words = message.Text.Split(' ');
        var room = rooms.Get<MatchRoom>(words[1]);
        if (words[0] == "watch")
            await room.SubscribeAsync(client);
        else
            room.Unsubscribe(client);
        client.Send("ok");
    }
}
