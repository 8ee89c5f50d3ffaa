using System.Collections.Immutable;
using ClusterActors.Rooms;
using ClusterActors.SignalR;
using Microsoft.AspNetCore.SignalR;

public sealed record Question(string Text, string[] Choices, string? Answer);
public sealed record Answer(int Round, string Choice, int Won);

/// <summary>The saved state of a game. Pages never get it, because it has the answers of all players.</summary>
public sealed record Game(int Round, Question? Question, string[] Players, string[] Answered, ImmutableDictionary<string, int> Points)
{
    public ImmutableDictionary<string, Answer> LastAnswers { get; init; } = [];
    public DateTimeOffset ClosesAt { get; init; }
    public bool WasInterrupted { get; init; }
}

/// <summary>All that one player's page shows, so that a reload loses nothing.</summary>
public sealed record GameView(
    int Round, Question? Question, string[] Players, string[] Answered, ImmutableDictionary<string, int> Points,
    Answer? LastAnswer, DateTimeOffset ClosesAt, bool WasInterrupted);

public sealed record ListedGame(string Id, int Round, bool IsRunning, string[] Players);
public sealed record IsFree : IRoomCall<bool>;
public sealed record Start : IRoomCall;
public sealed record Guess(int Round, string Choice) : IRoomCall<int>;
public sealed record Finished(ImmutableDictionary<string, int> Points) : IRoomCall;

public sealed class QuizHub(IRooms rooms) : Hub
{
    public async Task<IEnumerable<ListedGame>> Lobby() => (await rooms.ListAsync<GameRoom, Game>()).Rooms
        .Where(game => game.State.Players.Length > 0)
        .Select(game => new ListedGame(game.Id, game.State.Round, game.State.Question is not null, game.State.Players));
    public IAsyncEnumerable<RoomChange> Leaderboard(CancellationToken cancel) =>
        rooms.Get<LeaderboardRoom>("all").As(Context.UserIdentifier).WatchChangesAsync(cancellation: cancel);
    public DateTimeOffset Now() => DateTimeOffset.UtcNow;
    public Task<bool> IsFree(string game) => RoomOf(game).CallAsync(new IsFree());
    public Task Start(string game, string key) => RoomOf(game).CallOnceAsync(new Start(), key);
    public Task<int> Guess(string game, int round, string choice, string key) => RoomOf(game).CallOnceAsync(new Guess(round, choice), key);
    public async Task<IAsyncEnumerable<RoomChange>> Play(string game, CancellationToken cancel)
    {
        await RoomOf(game).SubscribeAsync(Context);
        return RoomOf(game).WatchChangesAsync(cancellation: cancel);
    }

    private IRoomRef RoomOf(string game) => rooms.Get<GameRoom>(game).As(Context.UserIdentifier);
}

[Room("game")]
public sealed class GameRoom(Question[] questions) : Room<Game>, IRoomView<GameView>
{
    private const int MaxPlayers = 8;
    private static readonly TimeSpan TimeToAnswer = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan TimeToReturn = TimeSpan.FromMinutes(1);

    private bool HaveAllAnswered => State.Players.All(State.Answered.Contains);

    private bool IsFinished => State is { Round: > 0, Question: null };

    public GameView View(string? viewer) => new(
        State.Round, State.Question, State.Players, State.Answered, State.Points,
        State.LastAnswers.GetValueOrDefault(viewer ?? ""), State.ClosesAt, State.WasInterrupted);

    public bool Handle(IsFree question) => State is { Round: 0, Players: [] };

    // Several players can click at the same time, and each gets what they asked for.
    public void Handle(Start start)
    {
        if (State.Round == 0)
            Alarms.Set("next", Now);
    }

    public int Handle(Guess guess)
    {
        var player = Caller!;
        if (State.Question?.Choices.Contains(guess.Choice) != true || guess.Round != State.Round || !State.Players.Except(State.Answered).Contains(player))
            throw Refuse("You cannot answer this question.", "closed");
        var secondsLeft = Math.Max(0, (State.ClosesAt - Now).Seconds);
        var won = guess.Choice == questions[State.Round - 1].Answer ? 100 + (10 * secondsLeft) : 0;
        Save(State with
        {
            Answered = [.. State.Answered, player],
            Points = State.Points.SetItem(player, State.Points.GetValueOrDefault(player) + won),
            LastAnswers = State.LastAnswers.SetItem(player, new Answer(guess.Round, guess.Choice, won)),
        });
        if (HaveAllAnswered)
            Alarms.Set("next", TimeSpan.FromSeconds(1));
        return won;
    }

    protected override Game Initial() => new(Round: 0, Question: null, Players: [], Answered: [], Points: []);

    // No player could answer while the room was down, so the open question gets its time again.
    protected override ValueTask OnStartAsync(CancellationToken cancel)
    {
        if (State.Question is not null && !HaveAllAnswered)
            StartClock(wasInterrupted: true);
        return default;
    }

    protected override ValueTask OnSubscribedAsync(Subscriber player, CancellationToken cancel)
    {
        UpdatePlayers();
        return State.Players.Length <= MaxPlayers ? default : throw Refuse("The game is full.", "full");
    }

    protected override ValueTask OnUnsubscribedAsync(Subscriber player, CancellationToken cancel)
    {
        UpdatePlayers();
        return default;
    }

    protected override ValueTask OnAlarmAsync(string name, CancellationToken cancel)
    {
        if (name == "next")
            AskNext();
        else if (State.Question is null && Subscribers.Count == 0)
            Delete();
        return default;
    }

    private void AskNext()
    {
        var question = State.Round < questions.Length ? questions[State.Round] with { Answer = null } : null;

        // All who were asked a question are ranked, also without an answer.
        var asked = State.Question is null ? [] : State.Players;
        var points = State.Points.SetItems(asked.Except(State.Points.Keys).Select(player => KeyValuePair.Create(player, 0)));
        Save(State with { Round = State.Round + 1, Question = question, Points = points, Players = [], Answered = [], WasInterrupted = false });
        UpdatePlayers();
        if (question is null)
            Send<LeaderboardRoom>("all", new Finished(State.Points));
        else
            StartClock(wasInterrupted: false);
    }

    private void StartClock(bool wasInterrupted)
    {
        Save(State with { ClosesAt = Now + TimeToAnswer, WasInterrupted = wasInterrupted });
        Alarms.Set("next", State.ClosesAt);
    }

    // A player who reloads or reconnects is gone for a moment. An open question waits for that player, and so does an empty game.
    private void UpdatePlayers()
    {
        var kept = State.Question is null ? [] : State.Players;

        // A visitor of a finished game only looks at the result.
        var present = Subscribers.Select(player => player.User!).Where(user => !IsFinished || State.Points.ContainsKey(user));
        Save(State with { Players = [.. kept.Union(present)] });
        if (State.Players.Length == 0)
            Alarms.Set("abandoned", TimeToReturn);
    }
}

[Room("leaderboard")]
public sealed class LeaderboardRoom : Room<KeyValuePair<string, int>[]>, IRoomView<KeyValuePair<string, int>[]>
{
    public KeyValuePair<string, int>[] View(string? viewer) => State;
    public void Handle(Finished game) => Save([.. State.Concat(game.Points).OrderByDescending(score => score.Value).DistinctBy(score => score.Key).Take(10)]);

    protected override KeyValuePair<string, int>[] Initial() => [];
}
