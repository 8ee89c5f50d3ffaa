using ClusterActors.FleetTests.Deployment;
using ClusterActors.Rooms.Tests;

namespace ClusterActors.FleetTests.Bank;

/// <summary>The sample Bank in Chromium, as its README describes it.</summary>
public sealed class BankSampleSpecs(PostgreSqlServer server) : IClassFixture<PostgreSqlServer>
{
    private const string Table = "[...document.querySelectorAll('#rows td')].map(cell => cell.textContent).join('|')";

    [SkippableFact]
    public async Task A_payment_during_a_restart_reaches_the_table_once_and_a_removed_owner_sees_nothing()
    {
        Requires.Linux("signals");
        Skip.IfNot(Browser.IsThere, "needs chromium");
        using var data = new ScratchFolder();
        var port = FreePort.Next();
        await using var first = await StartAsync(port, data.Path);
        await using var browser = Browser.Start("--disable-background-timer-throttling");

        // Two host names have separate cookies.
        using var ann = await SignInAsync(browser, $"http://127.0.0.1:{port}/", "ann");
        using var bo = await SignInAsync(browser, $"http://localhost:{port}/", "bo");
        await SubmitAsync(ann, "transfer", "nobody", "1");
        await ShowsAsync(ann, "notice", "There is no account nobody.");
        await SubmitAsync(ann, "transfer", "bo", "101");
        await ShowsAsync(ann, "notice", "The account has only 100.");

        first.Send(Signal.Kill);
        await first.EndAsync();
        await SubmitAsync(ann, "transfer", "bo", "30");
        await ShowsAsync(ann, "waiting", "The payment of 30 to bo is waiting for the bank…");
        Assert.Equal("true", await ann.RunAsync("document.querySelector('#pay').disabled"));
        await SubmitAsync(ann, "share", "bo");
        await using var second = await StartAsync(port, data.Path);
        await ShowsAsync(bo, "lines", "ann sent 30 from ann");
        await ann.HoldsAsync($"{Table} === 'bo|bo|130|ann|ann, bo|70'");

        await bo.HoldsAsync($"{Table} === 'bo|bo|130|ann|ann, bo|70'");
        await bo.ClickAsync("#rows tr:last-child a", whilePressed: async () =>
        {
            await SubmitAsync(ann, "share", "cy");
            await bo.HoldsAsync($"{Table}.includes('cy')");
        });
        await ShowsAsync(bo, "balance", "70");
        await ann.HoldsAsync("(button => (button?.click(), button !== null))(document.querySelector('#owners button'))");
        await bo.HoldsAsync("!document.querySelector('#forbidden').hidden && !document.querySelector('section').textContent.includes('70')");
        await ShowsAsync(ann, "total", "200");
    }

    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_payment_without_a_reply_arrives_once_after_a_reload(bool hasArrived)
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        using var data = new ScratchFolder();
        var port = FreePort.Next();
        await using var bank = await StartAsync(port, data.Path);
        await using var browser = Browser.Start("--disable-background-timer-throttling");
        using var ann = await SignInAsync(browser, $"http://127.0.0.1:{port}/", "ann");
        using var bo = await SignInAsync(browser, $"http://localhost:{port}/", "bo");

        // The network loses the call, or its reply.
        await ann.RunAsync(hasArrived
            ? "(send => WebSocket.prototype.send = function (data) { if (data.includes('Transfer')) this.onmessage = null; send.call(this, data); })"
                + "(WebSocket.prototype.send)"
            : "WebSocket.prototype.send = () => {}");
        await SubmitAsync(ann, "transfer", "bo", "30");
        await ShowsAsync(bo, "balance", hasArrived ? "130" : "100");
        await ann.ReloadAsync();

        await ShowsAsync(ann, "balance", "70");
        await ann.HoldsAsync("!document.querySelector('#pay').disabled");
        await SubmitAsync(ann, "transfer", "bo", "1");
        await ShowsAsync(bo, "balance", "131");
    }

    [SkippableFact]
    public async Task A_fleet_with_a_new_data_directory_has_a_new_table()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        await using var browser = Browser.Start();
        foreach (var user in new[] { "ann", "bo" })
        {
            using var data = new ScratchFolder();
            var port = FreePort.Next();
            await using var bank = await StartAsync(port, data.Path);
            using var page = await SignInAsync(browser, $"http://127.0.0.1:{port}/", user);

            await page.HoldsAsync($"{Table} === '{user}|{user}|100'");
        }
    }

    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_waiting_payment_keeps_the_next_one_the_table_adds_up_and_a_tab_follows_the_login(bool onPostgreSql)
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        using var data = new ScratchFolder();
        var port = FreePort.Next();
        var address = $"http://127.0.0.1:{port}/";
        string[] settings = !onPostgreSql ? [] :
        [
            $"--ConnectionStrings:Fleet={await server.CreateSchemaAsync()}", $"--ConnectionStrings:PostgreSql={await server.CreateSchemaAsync()}",
            .. new[] { "host=127.0.0.1", $"clustersPort={FreePort.Next()}", "akkaPort=0" }.Select(NodeProcess.OfHost),
        ];
        await using var bank = await StartAsync(port, data.Path, settings);
        await using var browser = Browser.Start("--disable-background-timer-throttling");
        using var ann = await SignInAsync(browser, address, "ann");
        using (var http = new HttpClient())
        {
            for (var user = 0; user < 21; user++)
                (await http.PostAsync(new Uri($"{address}login?name=u{user}"), null)).EnsureSuccessStatusCode();
        }

        await ann.HoldMessagesAsync();
        await SubmitAsync(ann, "transfer", "u1", "30");
        await ann.RunAsync("document.forms.transfer.to.value = 'u2'");
        await ann.ReleaseMessagesAsync();
        await ShowsAsync(ann, "waiting", "");
        Assert.Equal("u2", await ann.RunAsync("document.forms.transfer.to.value"));

        await ann.HoldsAsync($"{Table}.startsWith('u1|u1|130')");
        await ShowsAsync(ann, "total", "2200");
        Assert.Equal(
            "2200", await ann.RunAsync("[...document.querySelectorAll('tbody td:last-child')].reduce((sum, cell) => sum + Number(cell.innerText), 0)"));

        using var other = await SignInAsync(browser, address, "u3");
        await ShowsAsync(ann, "status", "Signed in as u3");
        await ShowsAsync(ann, "balance", "100");
    }

    private static Task<NodeProcess> StartAsync(int port, string data, params string[] settings) =>
        SampleProcess.StartAsync("samples/Bank", SampleBank.Program, port, data, settings);

    private static async Task<BrowserTab> SignInAsync(Browser browser, string address, string user)
    {
        var page = await browser.OpenAsync(address);
        await SubmitAsync(page, "login", user);
        await ShowsAsync(page, "balance", "100");
        return page;
    }

    private static Task<string> SubmitAsync(BrowserTab page, string form, params string[] values) => page.RunAsync(
        $"(form => ({string.Concat(values.Select((value, index) => $"form[{index}].value = '{value}', "))}form.requestSubmit()))(document.forms.{form})");

    private static Task ShowsAsync(BrowserTab page, string id, string text) =>
        page.HoldsAcrossLoadsAsync($"document.querySelector('#{id}').textContent === '{text}'");
}
