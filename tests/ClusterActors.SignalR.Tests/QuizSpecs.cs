using System.Net;
using ClusterActors.Rooms;
using ClusterActors.SignalR.Client;
using ClusterActors.SignalR.Tests.Harness;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ClusterActors.SignalR.Tests;

/// <summary>The sample Quiz, as its page uses it.</summary>
public sealed class QuizSpecs
{
    private sealed class QuizApp : WebApplicationFactory<QuizHub>
    {
        protected override void ConfigureWebHost(IWebHostBuilder builder) => builder.ConfigureLogging(logging => logging.ClearProviders());
    }

    [SkippableFact]
    public async Task Two_players_meet_in_the_lobby_and_reach_the_leaderboard()
    {
        Skip.If(Environment.Version.Major > 10, "needs .NET 10, for which AddValidation has generated the sample's code");
        await using var app = new QuizApp();
        using var http = app.CreateClient(new() { HandleCookies = false });
        Assert.Equal(HttpStatusCode.Unauthorized, (await http.PostAsync("/quiz/negotiate", null)).StatusCode);
        Assert.Equal(HttpStatusCode.BadRequest, (await http.PostAsync($"/login?name={new string('x', 21)}", null)).StatusCode);
        await using var ann = await SignInAsync("ann");
        await using var bo = await SignInAsync("bo");
        using var limit = new CancellationTokenSource(Eventually.Limit);

        await WaitForRoundAsync(0);
        var listed = Assert.Single(await bo.CallAsync<ListedRoom<Game>[]>("Lobby"));
        Assert.Equal(["ann", "bo"], (await bo.Connection.WatchAsync<Game>("Play", [listed.Id]).FirstAsync(game => game.Players.Length > 1, limit.Token)).Players);
        await bo.CallAsync("Start", listed.Id);
        foreach (var (index, question) in app.Services.GetRequiredService<Question[]>().Index())
        {
            var asked = (await WaitForRoundAsync(index + 1)).Question!;
            Assert.Equal((question.Text, null), (asked.Text, asked.Answer));
            var won = await ann.CallAsync<int>("Guess", "friday", index + 1, asked.Choices.Single(choice => choice == question.Answer), $"guess {index}");
            Assert.InRange(won, 100, 250);
            Assert.Equal(won, await ann.CallAsync<int>("Guess", "friday", index + 1, question.Answer, $"guess {index}"));
            var refusal = await Assert.ThrowsAsync<HubException>(() => ann.CallAsync<int>("Guess", "friday", index + 1, question.Answer, "another guess"));
            Assert.Equal("You cannot answer this question. (closed)", refusal.Message);
            Assert.Equal(0, await bo.CallAsync<int>("Guess", "friday", index + 1, "no idea", $"guess {index}"));
        }

        var result = await WaitForRoundAsync(6);
        await Task.WhenAll(ann.Connection.StopAsync(), bo.Connection.StopAsync());

        await using var visitor = await SignInAsync("cy");
        var rooms = app.Services.GetRequiredService<IRooms>();
        while ((await rooms.ListAsync<GameRoom, Game>()).Rooms.Count > 0)
            await Task.Delay(10, limit.Token);
        var best = await visitor.Connection.WatchAsync<KeyValuePair<string, int>[]>("Leaderboard", []).FirstAsync(scores => scores.Length > 0, limit.Token);
        Assert.Equal([new("ann", result.Points["ann"]), new("bo", 0)], best);

        ValueTask<Game> WaitForRoundAsync(int round) => ann.Connection.WatchAsync<Game>("Play", ["friday"]).FirstAsync(game => game.Round == round, limit.Token);

        async Task<HubClient> SignInAsync(string name)
        {
            using var login = await http.PostAsync($"/login?name={name}", null);
            return await HubClient.ConnectAsync(app.Server, "/quiz", cookie: login.Headers.GetValues("Set-Cookie").Single().Split(';')[0]);
        }
    }
}
