using System.Net;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Client;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.Testing;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR.Tests;

/// <summary>The sample Quiz, as its page uses it.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class QuizSpecs
{
    private sealed class QuizApp : WebApplicationFactory<QuizHub>
    {
        protected override void ConfigureWebHost(IWebHostBuilder builder) => builder.ConfigureLogging(logging => logging.ClearProviders());
    }

    [SkippableFact]
    public async Task Two_players_meet_in_the_lobby_and_reach_the_leaderboard()
    {
        await using var app = new QuizApp();
        using var http = app.CreateClient(new() { HandleCookies = false });
        Assert.Equal(HttpStatusCode.Unauthorized, (await http.PostAsync("/quiz/negotiate", null)).StatusCode);
        Assert.Equal(HttpStatusCode.BadRequest, (await http.PostAsync($"/login?name={new string('x', 21)}", null)).StatusCode);
        await using var ann = await SignInAsync("ann");
        await using var bo = await SignInAsync("bo");
        using var limit = new CancellationTokenSource(Eventually.Limit);

        await WaitForRoundAsync(0);
        var listed = Assert.Single(await bo.CallAsync<ListedGame[]>("Lobby"));
        Assert.Equal(["ann", "bo"], (await bo.Connection.WatchAsync<GameView>("Play", [listed.Id])
            .FirstAsync(game => game.Players.Length > 1, limit.Token)).Players);
        await bo.CallAsync("Start", listed.Id, "start");
        foreach (var (index, question) in app.Services.GetRequiredService<Question[]>().Index())
        {
            var asked = (await WaitForRoundAsync(index + 1)).Question!;
            Assert.Equal((question.Text, null), (asked.Text, asked.Answer));
            var won = await ann.CallAsync<int>("Guess", "friday", index + 1, asked.Choices.Single(choice => choice == question.Answer), $"guess {index}");
            Assert.InRange(won, 100, 250);
            Assert.Equal(won, await ann.CallAsync<int>("Guess", "friday", index + 1, question.Answer, $"guess {index}"));
            var refusal = await Assert.ThrowsAsync<HubException>(() => ann.CallAsync<int>("Guess", "friday", index + 1, question.Answer, "another guess"));
            Assert.Equal("You cannot answer this question. (closed)", refusal.Message);
            var wrong = asked.Choices.First(choice => choice != question.Answer);
            Assert.Equal(0, await bo.CallAsync<int>("Guess", "friday", index + 1, wrong, $"guess {index}"));
        }

        var result = await WaitForRoundAsync(6);
        await Task.WhenAll(ann.Connection.StopAsync(), bo.Connection.StopAsync());

        await using var visitor = await SignInAsync("cy");
        while ((await visitor.CallAsync<ListedGame[]>("Lobby")).Length > 0)
            await Task.Delay(10, limit.Token);
        var best = await visitor.Connection.WatchAsync<KeyValuePair<string, int>[]>("Leaderboard", []).FirstAsync(scores => scores.Length > 0, limit.Token);
        Assert.Equal([new("ann", result.Points["ann"]), new("bo", 0)], best);

        ValueTask<GameView> WaitForRoundAsync(int round) =>
            ann.Connection.WatchAsync<GameView>("Play", ["friday"]).FirstAsync(game => game.Round == round, limit.Token);

        async Task<HubClient> SignInAsync(string name)
        {
            using var login = await http.PostAsync($"/login?name={name}", null);
            return await HubClient.ConnectAsync(app.Server, "/quiz", cookie: login.Headers.GetValues("Set-Cookie").Single().Split(';')[0]);
        }
    }

    [Fact]
    public async Task A_question_waits_for_a_player_who_reloads_and_shows_no_answer_to_the_others()
    {
        await using var room = StartRoom();
        await room.SubscribeAsync("ann");
        var bo = await room.SubscribeAsync("bo");
        await StartGameAsync(room);

        await room.UnsubscribeAsync(bo);
        await room.As("ann").CallAsync(new Guess(1, "Yes"));
        await room.AdvanceAsync(TimeSpan.FromSeconds(5));

        Assert.Equal("Yes", (await room.GetViewAsync<GameView>("ann")).LastAnswer?.Choice);
        Assert.Null((await room.GetViewAsync<GameView>("bo")).LastAnswer);
        Assert.InRange(await room.As("bo").CallAsync(new Guess(1, "Yes")), 190, 200);
    }

    [Fact]
    public async Task A_question_gets_its_time_again_when_its_room_restarts()
    {
        await using var room = StartRoom();
        await room.SubscribeAsync("ann");
        await StartGameAsync(room);
        await room.AdvanceAsync(TimeSpan.FromSeconds(14));

        await room.RestartAsync();

        Assert.True((await room.GetViewAsync<GameView>("ann")).WasInterrupted);
        await room.AdvanceAsync(TimeSpan.FromSeconds(14));
        Assert.InRange(await room.As("ann").CallAsync(new Guess(1, "Yes")), 100, 110);
    }

    [Fact]
    public async Task A_finished_game_is_deleted_a_minute_after_its_last_player_has_left()
    {
        await using var room = StartRoom();
        var ann = await room.SubscribeAsync("ann");
        await StartGameAsync(room);
        await room.AdvanceAsync(TimeSpan.FromSeconds(16));

        await room.UnsubscribeAsync(ann);

        await room.AdvanceAsync(TimeSpan.FromSeconds(59));
        Assert.Equal(2, (await room.GetStateAsync<Game>())?.Round);
        await room.AdvanceAsync(TimeSpan.FromSeconds(2));
        Assert.Null(await room.GetStateAsync<Game>());
    }

    [Fact]
    public async Task A_visitor_of_a_finished_game_is_no_player_and_sees_the_result_until_leaving()
    {
        await using var room = StartRoom();
        var ann = await room.SubscribeAsync("ann");
        await StartGameAsync(room);
        await room.AdvanceAsync(TimeSpan.FromSeconds(16));
        await room.UnsubscribeAsync(ann);

        var visitor = await room.SubscribeAsync("cy");
        await room.AdvanceAsync(TimeSpan.FromSeconds(61));

        var result = await room.GetViewAsync<GameView>("cy");
        Assert.Equal(["ann"], result.Players.Union(result.Points.Keys));
        await room.UnsubscribeAsync(visitor);
        await room.AdvanceAsync(TimeSpan.FromSeconds(61));
        Assert.Null(await room.GetStateAsync<Game>());
    }

    private static TestRoom StartRoom() => TestRoom.Start<GameRoom>(
        services: services => services.AddRoom<LeaderboardRoom>().AddSingleton(new[] { new Question("Is it?", ["Yes", "No"], "Yes") }));

    // The second call is that of another player, or of a double click.
    private static async Task StartGameAsync(TestRoom room)
    {
        await room.CallAsync(new Start());
        await room.AdvanceAsync(TimeSpan.FromMilliseconds(1));
        await room.CallAsync(new Start());
    }
}
