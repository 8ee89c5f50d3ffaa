using ClusterActors.Rooms.Tests;
using static ClusterActors.FleetTests.AiChat.RunningAiChat;

namespace ClusterActors.FleetTests.AiChat;

/// <summary>The sample AiChat in Chromium.</summary>
public sealed class AiChatSpecs(PostgreSqlServer server) : IClassFixture<PostgreSqlServer>
{
    private const string Question = "Why <i>tides</i>?";

    // The text of each visible bubble, with its id or class.
    private const string Bubbles = "[...document.querySelectorAll('#lines p, #draft:not([hidden])')].map(p => `${p.id || p.className}: ${p.textContent}`).join(' | ')";

    [SkippableTheory]
    [InlineData(false)]
    public async Task A_page_ends_with_one_question_and_one_whole_answer_after_a_reload_and_a_kill(bool onPostgreSql)
    {
        Requires.Linux("signals");
        Skip.IfNot(Browser.IsThere, "needs chromium");
        await using var chat = new RunningAiChat();
        await chat.StartAsync(onPostgreSql ? await server.CreateSchemaAsync() : null);
        await using var browser = Browser.Start();
        using var page = await browser.OpenAsync(chat.Address);

        await page.HoldsAsync("document.querySelector('#model').textContent === 'mock'");
        await AskAsync(Question);
        await ShowsAsync($"user: {Question} | draft: {Beginning}");
        await AskAsync("And why twice a day?");
        await page.HoldsAsync("document.querySelector('#notice').textContent === 'Wait until this answer is complete.'");

        // The job runs on the room's instance. The page reloads until it is there too, so that it also loses its connection.
        do
        {
            await page.RunAsync("(window.isOld = true, setTimeout(() => location.reload()))");
            await ShowsAsync($"user: {Question} | draft: {Beginning}");
        }
        while (chat.Connected != chat.Requests.Last().Instance);
        var killed = chat.Connected;
        await chat.KillAsync(killed);
        await Eventually.HoldsAsync(() => Task.FromResult(chat.Requests.Last().Instance != killed), () => $"another instance asks the model\n{chat.Context}");
        chat.Finish();

        await ShowsAsync($"user: {Question} | assistant: {Beginning}{Ending}");
        Assert.All(chat.Requests, request => Assert.Equal(Question, Assert.Single(request.Body.GetProperty("messages").EnumerateArray()).GetProperty("content").ToString()));

        // A late duplicate would appear before the next answer.
        await AskAsync("Thanks");
        await ShowsAsync($"user: {Question} | assistant: {Beginning}{Ending} | user: Thanks | assistant: {Beginning}{Ending}");
        await page.RunAsync("(document.querySelector('#lines button').click(), true)");
        await ShowsAsync($"assistant: {Beginning}{Ending} | user: Thanks | assistant: {Beginning}{Ending}");

        Task AskAsync(string text) =>
            page.HoldsAsync($"(form => form.querySelector('button:enabled') !== null && (form.question.value = '{text}', form.requestSubmit(), true))(document.forms[0])");

        Task ShowsAsync(string expected)
        {
            var shown = "";
            return Eventually.HoldsAsync(
                async () =>
                {
                    try
                    {
                        return (shown = await page.RunAsync($"window.isOld ? 'the old page' : {Bubbles}")) == expected;
                    }
                    catch (InvalidOperationException)
                    {
                        // The page was replaced during the question.
                        return false;
                    }
                },
                () => $"the page shows \"{expected}\" and not \"{shown}\"\n{chat.Context}");
        }
    }

    [SkippableTheory]
    [Trait("Category", "Soak")]
    [InlineData(true)]
    public Task A_page_ends_with_one_whole_answer_on_PostgreSQL(bool onPostgreSql) =>
        A_page_ends_with_one_question_and_one_whole_answer_after_a_reload_and_a_kill(onPostgreSql);
}
