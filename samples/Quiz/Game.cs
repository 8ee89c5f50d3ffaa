using System.Collections.Immutable;
using ClusterActors.Rooms;
using ClusterActors.SignalR;
using Microsoft.AspNetCore.SignalR;

public sealed record Question(string Text, string[] Choices, string? Answer);
public sealed record Game(int Round, Question? Question, string[] Players, string[] Answered, ImmutableDictionary<string, int> Points);
public sealed record Start : IRoomCall;
public sealed record Guess(int Round, string Choice) : IRoomCall<int>;
public sealed record Finished(ImmutableDictionary<string, int> Points) : IRoomCall;

public sealed class QuizHub(IRooms rooms) : Hub
{
    public async Task<IEnumerable<ListedRoom<Game>>> Lobby() =>
        (await rooms.ListAsync<GameRoom, Game>()).Rooms.Where(game => game.State.Players.Length > 0);
    public IAsyncEnumerable<RoomChange> Leaderboard(CancellationToken cancel) =>
        rooms.Get<LeaderboardRoom>("all").As(Context.UserIdentifier).WatchChangesAsync(cancellation: cancel);
    public Task Start(string game) => RoomOf(game).CallAsync(new Start());
    public Task<int> Guess(string game, int round, string choice, string key) => RoomOf(game).CallOnceAsync(new Guess(round, choice), key);
    public async Task<IAsyncEnumerable<RoomChange>> Play(string game, CancellationToken cancel)
    {
        await RoomOf(game).SubscribeAsync(Context);
        return RoomOf(game).WatchChangesAsync(cancellation: cancel);
    }

    private IRoomRef RoomOf(string game) => rooms.Get<GameRoom>(game).As(Context.UserIdentifier);
}

[Room("game")]
public sealed class GameRoom(Question[] questions) : Room<Game>, IRoomView<Game>
{
    public Game View(string? viewer) => State;
    public void Handle(Start start) => Alarms.Set("next", State.Round == 0 ? Now : throw Refuse("The game has already started."));

    public async Task<int> HandleAsync(Guess guess)
    {
        var player = Caller!;
        if (State.Question is null || guess.Round != State.Round || !State.Players.Except(State.Answered).Contains(player))
            throw Refuse("You cannot answer this question.", "closed");
        var secondsLeft = (Alarms.Get("next")!.Value - Now).Seconds;
        var won = guess.Choice == questions[State.Round - 1].Answer ? 100 + (10 * secondsLeft) : 0;
        var points = State.Points.SetItem(player, State.Points.GetValueOrDefault(player) + won);
        await UpdateAsync(State with { Answered = [.. State.Answered, player], Points = points });
        if (State.Players.All(State.Answered.Contains))
            Alarms.Set("next", TimeSpan.FromSeconds(1));
        return won;
    }

    protected override Game Initial() => new(Round: 0, Question: null, Players: [], Answered: [], Points: []);
    protected override ValueTask OnUnsubscribedAsync(Subscriber player, CancellationToken cancel) => UpdateAsync(State);
    protected override ValueTask OnSubscribedAsync(Subscriber player, CancellationToken cancel) =>
        Subscribers.Count <= 8 ? UpdateAsync(State) : throw Refuse("The game is full.", "full");

    protected override ValueTask OnAlarmAsync(string name, CancellationToken cancel)
    {
        var question = State.Round < questions.Length ? questions[State.Round] with { Answer = null } : null;
        if (question is null)
            Send<LeaderboardRoom>("all", new Finished(State.Points));
        else
            Alarms.Set("next", TimeSpan.FromSeconds(15));
        return UpdateAsync(State with { Round = State.Round + 1, Question = question, Answered = [] });
    }

    // A running game waits for players who reconnect. Any other game ends with its last player.
    private ValueTask UpdateAsync(Game game)
    {
        Save(game with { Players = [.. Subscribers.Select(player => player.User!).Distinct()] });
        if (State is { Players: [], Question: null })
            Delete();
        return default;
    }
}

[Room("leaderboard")]
public sealed class LeaderboardRoom : Room<KeyValuePair<string, int>[]>, IRoomView<KeyValuePair<string, int>[]>
{
    public KeyValuePair<string, int>[] View(string? viewer) => State;
    public void Handle(Finished game) => Save([.. State.Concat(game.Points).OrderByDescending(score => score.Value).DistinctBy(score => score.Key).Take(10)]);

    protected override KeyValuePair<string, int>[] Initial() => [];
}
