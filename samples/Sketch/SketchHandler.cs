using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text.Json;
using ClusterActors.Actors.Worker;

namespace Sketch;

/// <summary>
/// A drawing game. One player in a room draws a word, and the player who guesses it draws next. Players may be connected to
/// different workers. The drawer's worker holds the round and checks the guesses.
/// </summary>
public sealed class SketchHandler(TimeProvider time) : IAsyncBusinessHandler, IClientGate
{
    /// <summary>A message from the page. It sets the fields of one action.</summary>
    private sealed record Said(string? Enter, JsonElement? Draw, int[]? Line, string? Color, string? Guess);

    /// <summary>A message between workers: a player has joined, guessed or started to draw.</summary>
    private sealed record Notice(string Room, string By, string? Guess = null, long Draws = 0);

    private sealed record Stroke(int[] Line, string? Color);

    private sealed record Round(string Drawer, long Since, string Word, JsonElement Stars)
    {
        public ImmutableList<Stroke> Strokes { get; init; } = [];
    }

    private const int MostStrokes = 20_000;

    private static readonly string[] Words =
    [
        "apple", "balloon", "bicycle", "bridge", "cactus", "camera", "candle", "castle", "cloud", "dragon", "elephant", "fish", "giraffe", "guitar", "hammer", "house",
        "island", "ladder", "lighthouse", "moon", "mushroom", "octopus", "pirate", "pizza", "rainbow", "robot", "rocket", "sailboat", "snail", "snowman", "spider", "tractor",
        "train", "tree", "umbrella", "volcano", "whale", "windmill",
    ];

    private readonly ConcurrentDictionary<string, Round> _rounds = new(StringComparer.Ordinal);
    private IBusinessHost? _host;

    private IBusinessHost Host => _host!;

    public void Start(IBusinessHost host) => _host = host;

    // The name is not verified. Use signed tokens if identity matters.
    public ValueTask<ClientAdmission> AdmitAsync(ClientRequest request, CancellationToken cancellation) => ValueTask.FromResult(
        request.Token is { Length: > 0 and <= 30 } name ? ClientAdmission.Accept(name) : ClientAdmission.Refuse("Enter a name of 1 to 30 characters.", 401));

    public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
    {
        var (said, user, room) = (message.Json<Said>(), client.Admission.User!, client.State as string);
        if (said is { Enter: { Length: > 0 and <= 30 } entered } && room is null)
        {
            client.State = entered;

            // After this call, all workers know that the player is in the room.
            await Host.Groups.AddAsync(client, entered);
            Tell(new Notice(entered, user));
            await ShowPeopleAsync(entered);
        }
        else if (room is null)
        {
            client.Close("Enter a room first.");
        }
        else if (said is { Draw: { } stars })
        {
            Begin(room, new Round(user, time.GetUtcNow().Ticks, Words[Random.Shared.Next(Words.Length)], stars));
        }
        else if (said is { Guess: { Length: > 0 and <= 60 } guess })
        {
            Tell(new Notice(room, user, guess));
        }
        else if (said is { Line: { Length: <= 400 } line } && _rounds.TryGetValue(room, out var round) && round.Drawer == user && round.Strokes.Count < MostStrokes)
        {
            var stroke = new Stroke(line, said.Color);
            _rounds.TryUpdate(room, round with { Strokes = round.Strokes.Add(stroke) }, round);
            Host.SendJsonToGroup(room, new { strokes = new[] { stroke }, since = round.Since });
        }
    }

    public async ValueTask OnDisconnectedAsync(IClient client)
    {
        if (client.State is not string room)
            return;
        Host.Groups.Remove(client, room);
        if (_rounds.TryGetValue(room, out var round) && round.Drawer == client.Admission.User && _rounds.TryRemove(KeyValuePair.Create(room, round)))
            Host.SendJsonToGroup(room, new { left = round.Drawer, round.Word });
        await ShowPeopleAsync(room);
    }

    public ValueTask<ExchangeReply> OnExchangeAsync(string from, ExchangeMessage message)
    {
        Take(JsonSerializer.Deserialize<Notice>(message.Text)!);
        return ValueTask.FromResult<ExchangeReply>("");
    }

    private void Begin(string room, Round round)
    {
        Tell(new Notice(room, round.Drawer, Draws: round.Since));
        _rounds[room] = round;
        Host.SendJsonToGroup(room, Show(round));
        Host.SendJsonToUser(round.Drawer, new { round.Word, round.Since });
    }

    // Any worker may hold the round, including this one.
    private void Tell(Notice notice)
    {
        Take(notice);
        Host.TellWorkers(JsonSerializer.Serialize(notice));
    }

    private void Take(Notice notice)
    {
        if (!_rounds.TryGetValue(notice.Room, out var round))
            return;
        if (notice.Draws > round.Since)
            _rounds.TryRemove(KeyValuePair.Create(notice.Room, round));
        else if (notice is { Guess: null, Draws: 0 })
            Host.SendJsonToUser(notice.By, Show(round));
        else if (notice.Guess is { } guess && !guess.Trim().Equals(round.Word, StringComparison.OrdinalIgnoreCase))
            Host.SendJsonToGroup(notice.Room, new { guess, notice.By });
        else if (notice.Guess is not null && notice.By != round.Drawer && _rounds.TryRemove(KeyValuePair.Create(notice.Room, round)))
            Host.SendJsonToGroup(notice.Room, new { solved = notice.By, round.Word });
    }

    private static object Show(Round round) => new { draws = round.Drawer, round.Since, round.Stars, letters = round.Word.Length, round.Strokes };

    private async Task ShowPeopleAsync(string room) => Host.SendJsonToGroup(room, new { people = (await Host.Groups.WhoIsInAsync(room)).Users });
}
