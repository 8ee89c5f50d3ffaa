using System.Collections.Immutable;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.SignalR;
using Microsoft.AspNetCore.SignalR;

namespace ClusterActors.Benchmarks.Width;

public sealed record Card(int Id, string Title, string Owner, int Votes)
{
    /// <summary>Returns a card of about 100 bytes.</summary>
    public static Card Of(int id) => new(id, $"Card {id} says what to do next, and why".PadRight(50, '.'), $"user-{id % 20}", 0);

    public static IEnumerable<Card> Many(int kilobytes) => Enumerable.Range(0, kilobytes * 10).Select(Of);
}

public sealed record Board(ImmutableList<Card> Cards)
{
    public Board Voted() => new(Cards.SetItem(Cards.Count / 2, Cards[Cards.Count / 2] with { Votes = Cards[Cards.Count / 2].Votes + 1 }));
}

public sealed record BoardView(string? Viewer, ImmutableList<Card> Cards);

public sealed record Line(string User, string Text);

public sealed record Fill(int Kilobytes) : IRoomCall;

public sealed record CountCards : IRoomQuery<int>;

public sealed record Vote : IRoomCall;

public sealed record Say(int Lines) : IRoomCall;

[Room("board")]
public class BoardRoom : Room<Board>, IRoomView<BoardView>
{
    public BoardView View(string? viewer) => new(viewer, State.Cards);

    public void Handle(Fill fill) => Save(new([.. Card.Many(fill.Kilobytes)]));

    public int Handle(CountCards query) => State.Cards.Count;

    public void Handle(Vote vote) => Save(State.Voted());

    public void Handle(Say say)
    {
        for (var line = 0; line < say.Lines; line++)
            History.Append(new Line("ann", "A line of a chat has about as many letters as this one."));
    }

    protected override Board Initial() => new([]);
}

[Room("existing")]
public sealed class ExistingBoardRoom : BoardRoom;

[Room("projected")]
public sealed class ProjectedBoardRoom : BoardRoom;

[Room("guarded")]
public sealed class GuardedBoardRoom : BoardRoom, IRoomAccess
{
    private static readonly HashSet<string?> Members = [.. Enumerable.Range(0, 1000).Select(number => $"user-{number}")];

    public bool Allows(string? user, RoomAccess access) => Members.Contains(user);
}

/// <summary>Stores nothing, so that only the delivery counts.</summary>
public sealed class BoardRows : IRoomProjection<Board>
{
    public Task ApplyAsync(IReadOnlyList<SavedRoom<Board>> rooms, CancellationToken cancel) => Task.CompletedTask;
}

public sealed class MutableCard
{
    public int Id { get; set; }

    public string Title { get; set; } = "";

    public string Owner { get; set; } = "";

    public int Votes { get; set; }
}

public sealed record MutableBoard(List<MutableCard> Cards);

[Room("mutable")]
public sealed class MutableBoardRoom : Room<MutableBoard>
{
    public void Handle(Fill fill) =>
        Save(new([.. Card.Many(fill.Kilobytes).Select(card => new MutableCard { Id = card.Id, Title = card.Title, Owner = card.Owner })]));

    public int Handle(CountCards query) => State.Cards.Count;

    public void Handle(Vote vote)
    {
        State.Cards[State.Cards.Count / 2].Votes++;
        Save(State);
    }

    protected override MutableBoard Initial() => new([]);
}

public sealed record Document(string Text);

public sealed record TypeLetter(bool IsAtEnd) : IRoomCall;

[Room("text")]
public sealed class TextRoom : Room<Document>, IRoomView<Document>
{
    public Document View(string? viewer) => State;

    public void Handle(Fill fill) => Save(new(string.Concat(Card.Many(2 * fill.Kilobytes).Select(card => card.Title))));

    public void Handle(TypeLetter letter) => Save(new(State.Text.Insert(letter.IsAtEnd ? State.Text.Length : State.Text.Length / 2, "x")));

    protected override Document Initial() => new("");
}

public sealed record Add : IRoomCall;

/// <summary>Sends some calls to each of the rooms whose ids begin with a prefix.</summary>
public sealed record Spread(string Prefix, int Targets, int Each) : IRoomCall;

public sealed record Deliver : IRoomCall;

public sealed record SetAlarm(int Number, int Seconds = 0) : IRoomCall;

public sealed record StartChore(string Name, bool Waits) : IRoomCall;

public sealed record Shout : IRoomCall;

public sealed record Whisper : IRoomCall;

[Room("counter")]
public class CounterRoom : Room<int>
{
    public void Handle(Add add) => Save(State + 1);

    public void Handle(Spread spread)
    {
        for (var index = 0; index < spread.Targets * spread.Each; index++)
            Send<CounterRoom>($"{spread.Prefix}-{index % spread.Targets}", new Deliver());
    }

    public void Handle(Deliver call)
    {
        Save(State + 1);
        Arrivals.Note();
    }

    public void Handle(SetAlarm alarm) => Alarms.Set($"alarm-{alarm.Number}", TimeSpan.FromSeconds(3600 + alarm.Seconds));

    public void Handle(StartChore chore) => Jobs.Start(chore.Name, chore);

    public void Handle(Shout shout) => Publish(new Line("ann", "Hello"));

    protected override int Initial() => 0;

    protected override ValueTask OnAlarmAsync(string name, CancellationToken cancel) => default;
}

[Room("presence")]
public sealed class PresenceRoom : CounterRoom
{
    /// <summary>The connection whose departure is awaited.</summary>
    public static string? Visitor { get; set; }

    public void Handle(Whisper whisper)
    {
        foreach (var subscriber in Subscribers)
            PublishTo(subscriber, new Line("ann", "Hello"));
    }

    protected override ValueTask OnUnsubscribedAsync(Subscriber subscriber, CancellationToken cancel)
    {
        if (subscriber.ConnectionId == Visitor)
            Arrivals.Note();
        return default;
    }
}

public sealed class Chore : IRoomJob<StartChore>
{
    public Task RunAsync(StartChore input, RoomJobContext job, CancellationToken cancel)
    {
        Arrivals.Note();
        return input.Waits ? Task.Delay(Timeout.Infinite, cancel) : Task.CompletedTask;
    }
}

public sealed class WidthHub(IRooms rooms) : RoomHub
{
    public Task Subscribe(string id, bool isKnown) => (isKnown ? rooms.Get<PresenceRoom>(id) : rooms.Get<CounterRoom>(id)).SubscribeAsync(Context);

    public void Unsubscribe(string id)
    {
        PresenceRoom.Visitor = Context.ConnectionId;
        rooms.Get<PresenceRoom>(id).Unsubscribe(Context);
    }

    public Task Join(string group) => Groups.AddToGroupAsync(Context.ConnectionId, group);
}
