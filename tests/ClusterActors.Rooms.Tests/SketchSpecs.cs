using ClusterActors.Testing;
using Sketch;

namespace ClusterActors.Rooms.Tests;

public class SketchSpecs
{
    [Fact]
    public async Task The_player_who_guesses_the_word_gets_a_star_and_draws_next()
    {
        await using var room = TestRoom.Start<SketchRoom>();
        var word = await room.CallAsync(new Draw("ann"));

        Assert.Null(await room.CallAsync(new Draw("bo")));
        Assert.Null(await room.CallAsync(new Guess("ann", word!)));
        Assert.Null(await room.CallAsync(new Guess("bo", "a cat?")));
        Assert.DoesNotContain(room.Published, text => text.Contains(word!, StringComparison.Ordinal));
        await room.RestartAsync();
        Assert.Equal(word, await room.CallAsync(new Enter("ann")));
        Assert.NotNull(await room.CallAsync(new Guess("bo", $" {word!.ToUpperInvariant()}")));

        var game = await room.GetStateAsync<Game>();
        Assert.Equal(("bo", 1), (game!.Drawer, game.Stars["bo"]));
    }

    [Fact]
    public async Task A_late_player_sees_the_strokes_of_the_drawer_only()
    {
        await using var room = TestRoom.Start<SketchRoom>();
        await room.CallAsync(new Draw("ann"));
        await room.CallAsync(new Stroke("ann", [1, 2], "#e03131"));
        await room.CallAsync(new Stroke("bo", [3, 4], "#e03131"));

        Assert.Null(await room.CallAsync(new Enter("cy")));

        Assert.EndsWith("""
            "strokes":[{"user":"ann","line":[1,2],"color":"#e03131"}]}
            """, room.Published[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_round_ends_after_two_minutes_and_the_room_is_deleted_a_day_later()
    {
        await using var room = TestRoom.Start<SketchRoom>();
        var word = await room.CallAsync(new Draw("ann"));

        await room.AdvanceAsync(TimeSpan.FromMinutes(2));
        Assert.Contains($"ran out of time. The word was: {word}", room.Published[^1], StringComparison.Ordinal);
        Assert.Null((await room.GetStateAsync<Game>())!.Drawer);
        await room.AdvanceAsync(TimeSpan.FromDays(1));
        Assert.Null(await room.GetStateAsync<Game>());
    }
}
