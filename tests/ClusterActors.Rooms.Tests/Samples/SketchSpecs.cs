using ClusterActors.Testing;
using Sketch;

namespace ClusterActors.Rooms.Tests;

public class SketchSpecs
{
    [Fact]
    public async Task The_player_who_guesses_the_word_gets_a_star_and_draws_next()
    {
        await using var room = TestRoom.Start<SketchRoom>();
        var word = await room.As("ann").CallAsync(new Move(Draw: true));

        Assert.Null(await room.As("bo").CallAsync(new Move(Draw: true)));
        Assert.Null(await room.As("ann").CallAsync(new Move(Guess: word!)));
        Assert.Null(await room.As("bo").CallAsync(new Move(Guess: "a cat?")));
        Assert.DoesNotContain(room.Published, text => text.Contains(word!, StringComparison.Ordinal));
        await room.RestartAsync();
        Assert.Equal(word, await room.As("ann").CallAsync(new Move(Enter: "test")));
        Assert.NotNull(await room.As("bo").CallAsync(new Move(Guess: $" {word!.ToUpperInvariant()}")));

        var game = await room.GetStateAsync<Game>();
        Assert.Equal(("bo", 1), (game!.Drawer, game.Stars["bo"]));
    }

    [Fact]
    public async Task A_late_player_sees_the_strokes_of_the_drawer_only()
    {
        await using var room = TestRoom.Start<SketchRoom>();
        await room.As("ann").CallAsync(new Move(Draw: true));
        await room.As("ann").CallAsync(new Move(Line: [1, 2], Color: "#e03131"));
        await room.As("bo").CallAsync(new Move(Line: [3, 4], Color: "#e03131"));

        Assert.Null(await room.As("cy").CallAsync(new Move(Enter: "test")));

        Assert.EndsWith("""
            "strokes":[{"line":[1,2],"color":"#e03131"}]}
            """, room.Published[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_game_ends_after_two_minutes_without_the_right_guess()
    {
        await using var room = TestRoom.Start<SketchRoom>();
        var word = await room.As("ann").CallAsync(new Move(Draw: true));

        await room.AdvanceAsync(TimeSpan.FromMinutes(2));
        Assert.Contains($"ran out of time. The word was: {word}", room.Published[^1], StringComparison.Ordinal);
        Assert.Null(await room.GetStateAsync<Game>());
    }
}
