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
        await AskAsync(page, Question);
        await ShowsAsync(page, chat, $"user: {Question} | draft: {Beginning}");
        await AskAsync(page, "And why twice a day?");
        await page.HoldsAsync("document.querySelector('#notice').textContent === 'Wait until this answer is complete.'");

        // The job runs on the room's instance. The page reloads until it is there too, so that it also loses its connection.
        do
        {
            await page.RunAsync("(window.isOld = true, setTimeout(() => location.reload()))");
            await ShowsAsync(page, chat, $"user: {Question} | draft: {Beginning}");
        }
        while (chat.Connected != chat.Requests.Last().Instance);
        var killed = chat.Connected;
        await chat.KillAsync(killed);
        await Eventually.HoldsAsync(() => Task.FromResult(chat.Requests.Last().Instance != killed), () => $"another instance asks the model\n{chat.Context}");
        chat.Finish();

        await ShowsAsync(page, chat, $"user: {Question} | assistant: {Beginning}{Ending}");
        Assert.All(chat.Requests, request => Assert.Equal(Question, Assert.Single(request.Body.GetProperty("messages").EnumerateArray()).GetProperty("content").ToString()));

        // A late duplicate would appear before the next answer.
        await AskAsync(page, "Thanks");
        await ShowsAsync(page, chat, $"user: {Question} | assistant: {Beginning}{Ending} | user: Thanks | assistant: {Beginning}{Ending}");
        await page.RunAsync("(document.querySelector('#lines button').click(), true)");
        await ShowsAsync(page, chat, $"assistant: {Beginning}{Ending} | user: Thanks | assistant: {Beginning}{Ending}");
    }

    [SkippableTheory]
    [Trait("Category", "Soak")]
    [InlineData(true)]
    public Task A_page_ends_with_one_whole_answer_on_PostgreSQL(bool onPostgreSql) =>
        A_page_ends_with_one_question_and_one_whole_answer_after_a_reload_and_a_kill(onPostgreSql);

    [SkippableFact]
    public async Task A_question_shows_as_waiting_a_hanging_answer_can_be_stopped_a_broken_one_starts_again_and_an_erased_one_leaves_no_bubble()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        await using var chat = new RunningAiChat();
        await chat.StartAsync(database: null);
        await using var browser = Browser.Start();
        using var page = await browser.OpenAsync(chat.Address);
        const string Stopped = "user: One | error: The answer was stopped.";

        await page.HoldsAsync("document.querySelector('#model').textContent === 'mock'");
        await page.HoldMessagesAsync();
        await AskAsync(page, "One");
        await page.HoldsAsync("document.body.innerText.includes('Waiting to send “One”')");
        await page.ReleaseMessagesAsync();
        await page.HoldsAsync("!document.body.innerText.includes('Waiting')");
        await ShowsAsync(page, chat, $"user: One | draft: {Beginning}");
        await page.ClickAsync("#stop");
        await ShowsAsync(page, chat, Stopped);

        await AskAsync(page, "Two");
        await ShowsAsync(page, chat, $"{Stopped} | user: Two | draft: {Beginning}");
        chat.BreakOffOnce();
        chat.Finish();
        await ShowsAsync(page, chat, $"{Stopped} | user: Two | assistant: {Beginning}{Ending}");
        Assert.InRange(chat.Requests.Count, 3, int.MaxValue);

        await page.ClickAsync("#lines p:last-child button");
        await ShowsAsync(page, chat, $"{Stopped} | user: Two");
        await page.ReloadAsync();
        await page.HoldsAsync("document.querySelector('#model').textContent === 'mock'");
        await ShowsAsync(page, chat, $"{Stopped} | user: Two");
    }

    private static Task AskAsync(BrowserTab page, string text) =>
        page.HoldsAsync($"(form => form.querySelector('button:enabled') && (form.question.value = '{text}', form.requestSubmit(), true))(document.forms[0])");

    private static Task ShowsAsync(BrowserTab page, RunningAiChat chat, string expected)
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
