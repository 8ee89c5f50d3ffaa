using ClusterActors.FleetTests.Bank;
using ClusterActors.FleetTests.Deployment;

namespace ClusterActors.FleetTests.Page;

/// <summary>The pages of the samples and of the template in Chromium, with a user who double-clicks and reloads.</summary>
public sealed class SamplePagesSpecs : IDisposable
{
    private const string Template = "templates/content/web";

    private readonly ScratchFolder _data = new();
    private readonly int _port = FreePort.Next();

    private static string TemplateProgram => Programs.Built("tests/apps/ClusterActors.TestShop");

    private string Address => $"http://127.0.0.1:{_port}/";

    public void Dispose() => _data.Dispose();

    [SkippableFact]
    public async Task Each_sample_at_the_same_address_shows_its_own_page()
    {
        await using var browser = StartBrowser();
        (string Folder, string Program, string Title, string File)[] samples =
        [
            (Template, TemplateProgram, "Shop-1", ""),
            ("samples/AiChat", Programs.Published("AiChat"), "AI chat", ""),
            ("samples/Auction/Backend", Programs.Built("samples/Auction/Backend", "Auction.Backend"), "Auction", ""),
            ("samples/Bank", SampleBank.Program, "Bank", ""),
            ("samples/Chat", Programs.Built("samples/Chat"), "Chat", ""),
            ("samples/Quiz", Programs.Built("samples/Quiz"), "Quiz", ""),
            ("samples/WebShop", Programs.Built("samples/WebShop"), "Sign in to WebShop", "shop.js"),
        ];
        foreach (var (folder, program, title, file) in samples)
        {
            using var data = new ScratchFolder();
            await using var sample = await SampleProcess.StartAsync(folder, program, _port, data.Path, $"--SigningKeyFile={data.Path}/key.pem");
            using var page = await browser.OpenAsync(Address);

            Assert.Equal(title, await page.RunAsync("document.title"));

            // A browser does not trust its copy of a file that was checked out a moment ago, with or without the header.
            Assert.Equal("no-cache", await page.RunAsync(
                $"(get => (get.open('GET', '/{file}', false), get.send(), get.getResponseHeader('Cache-Control')))(new XMLHttpRequest())"));
            await page.RunAsync("setTimeout(() => location.assign('about:blank'))");
        }
    }

    [SkippableFact]
    public async Task The_template_bids_once_for_a_double_click_and_shows_a_bid_that_waits()
    {
        await using var browser = StartBrowser();
        await using var shop = await SampleProcess.StartAsync(Template, TemplateProgram, _port, _data.Path);
        using var page = await browser.OpenAsync(Address);
        await page.RunAsync("(form => (form.bidder.value = 'Ann', form.amount.value = 10))(document.forms[0])");
        await page.RunAsync("(window.bids = 0, addEventListener('submit', () => window.bids++))");

        await page.ClickAsync("button");
        await ShowsAsync(page, "#price", "10");
        await page.ClickAsync("button", count: 2);

        Assert.Equal("1", await page.RunAsync("window.bids"));
        await page.ClickAsync("button");
        await ShowsAsync(page, "#error", "Bid more than 10.");

        await page.RunAsync("Object.assign(document.forms[0].amount, { value: 20 }).dispatchEvent(new Event('input', { bubbles: true }))");
        await ShowsAsync(page, "#error", "");
        await page.HoldMessagesAsync();
        await page.ClickAsync("button");
        await ShowsAsync(page, "#waiting", "Your bid of 20 is waiting for the server…");
        await page.ReleaseMessagesAsync();
        await ShowsAsync(page, "#waiting", "");
        await ShowsAsync(page, "#price", "20");
    }

    [SkippableFact]
    public async Task A_double_click_in_WebShop_buys_once()
    {
        await using var browser = StartBrowser();
        await using var shop = await StartAsync("samples/WebShop", "--environment=Development");
        using var page = await browser.OpenAsync($"{Address}buy");
        await SignInToShopAsync(page, "ann", "");
        await ShowsAsync(page, "#stock", "100");

        await page.ClickAsync("#buy");
        await ShowsAsync(page, "#result", "Thank you. 99 left.");
        await page.ClickAsync("#buy", count: 2);

        using var customer = new ShopCustomer();
        await customer.SignInAsync(Address.TrimEnd('/'), "bo");
        Assert.Equal(98, await customer.BuyAsync(Address.TrimEnd('/')));
        await ShowsAsync(page, "#stock", "98");
        await page.ClickAsync("#buy");
        await ShowsAsync(page, "#result", "Thank you. 97 left.");
    }

    [SkippableFact]
    public async Task A_purchase_in_WebShop_whose_reply_is_lost_in_a_crash_is_not_made_again()
    {
        Requires.Linux("signals");
        await using var browser = StartBrowser();
        await using var first = await StartAsync("samples/WebShop", "--environment=Development");
        using var page = await browser.OpenAsync($"{Address}buy");
        await SignInToShopAsync(page, "ann", "");
        await page.HoldsAcrossLoadsAsync("document.querySelector('#buy')?.disabled === false");
        using var home = await browser.OpenAsync(Address);

        // The network loses the result, and all that follows it.
        await page.RunAsync("""
            (send => WebSocket.prototype.send = function (data) {
              const receive = this.onmessage;
              this.onmessage = event => new TextDecoder().decode(event.data).includes('Thank you') ? this.onmessage = null : receive(event);
              (WebSocket.prototype.send = send).call(this, data);
            })(WebSocket.prototype.send)
            """);
        await page.ClickAsync("#buy");
        await ShowsAsync(home, "#stock", "99");
        await page.RunAsync("window.isOld = true");
        first.Send(Signal.Kill);
        await first.EndAsync();
        await using var second = await StartAsync("samples/WebShop", "--environment=Development");
        await page.HoldsAcrossLoadsAsync("!window.isOld && document.querySelector('#buy')?.disabled === false");

        await page.ClickAsync("#buy");
        await ShowsAsync(page, "#result", "Thank you. 99 left.");
        await page.ClickAsync("#buy");
        await ShowsAsync(page, "#result", "Thank you. 98 left.");
    }

    [SkippableFact]
    public async Task The_tabs_of_WebShop_follow_the_login()
    {
        await using var browser = StartBrowser();
        await using var shop = await StartAsync("samples/WebShop", "--environment=Development");
        using var home = await browser.OpenAsync(Address);
        await SignInToShopAsync(home, "ann", "");
        await ShowsAsync(home, "#user", "ann");
        using var buy = await browser.OpenAsync($"{Address}buy");
        await buy.RunAsync("window.isOld = true");

        using var other = await browser.OpenAsync($"{Address}Login");
        await SignInToShopAsync(other, "bo", "");

        await ShowsAsync(home, "#user", "bo");
        await buy.HoldsAcrossLoadsAsync("!window.isOld && document.querySelector('#buy')?.disabled === false");
        await buy.ClickAsync("#buy");
        await ShowsAsync(home, "#sales", "bo bought one, 99 left");
        await other.ClickAsync("#sign-out button");
        await ShowsAsync(buy, "h1", "Sign in");
        await ShowsAsync(home, "h1", "Sign in");
    }

    [SkippableFact]
    public async Task WebShop_fits_a_phone_leads_from_a_customer_to_the_dashboard_and_reports_a_failed_announcement()
    {
        Requires.Linux("signals");
        await using var browser = StartBrowser();
        await using var shop = await StartAsync("samples/WebShop", "--environment=Development");
        using var page = await browser.OpenAsync(Address);
        await page.SendAsync("Emulation.setDeviceMetricsOverride", new { width = 360, height = 700, deviceScaleFactor = 1, mobile = true });
        await SignInToShopAsync(page, new string('w', 40), "");
        await ShowsAsync(page, "#state", "live");

        Assert.Equal("360,false", await page.RunAsync("[document.documentElement.scrollWidth, document.body.innerText.includes('Dashboard')]"));
        await page.RunAsync("setTimeout(() => location.assign('/fleet/'))");
        await ShowsAsync(page, "#hint", "You are signed in as a customer. The dashboard needs the password.");
        await SignInToShopAsync(page, "ann", "admin");
        await page.HoldsAcrossLoadsAsync("location.pathname === '/fleet/' && document.querySelector('.summary') !== null");

        using var home = await browser.OpenAsync(Address);
        Assert.Contains("Dashboard", await home.RunAsync("document.body.innerText"), StringComparison.Ordinal);

        shop.Send(Signal.Kill);
        await shop.EndAsync();
        await home.RunAsync("(form => (form.elements.text.value = 'Sale', form.requestSubmit()))(document.forms.announce)");
        await ShowsAsync(home, "#error", "The shop did not reply, so the announcement may not have been sent.");
    }

    [SkippableFact]
    public async Task Quiz_keeps_the_own_answer_the_clock_and_the_result_through_reloads_and_a_crash()
    {
        Requires.Linux("signals");
        await using var browser = StartBrowser();
        await using var first = await StartAsync("samples/Quiz");

        // Two host names have separate cookies.
        using var ann = await JoinAsync(Address, "ann");
        using var bo = await JoinAsync($"http://localhost:{_port}/", "bo");
        await ann.ClickAsync("#start");
        await ann.ClickAsync("#choices button:nth-child(2)");
        await ann.HoldsAsync("document.querySelector('#choices .right') !== null && document.querySelector('#clock').value < 14");

        await ann.ReloadAsync();
        await ann.HoldsAsync("document.querySelector('#choices .right')?.value === 'Mercury'");
        Assert.Equal("true,true", await ann.RunAsync("[document.querySelector('#clock').value < 14.5, document.querySelector('#notice').hidden]"));
        await bo.ClickAsync("#choices button");
        await ShowsAsync(ann, "#round", "friday · Question 2");

        first.Send(Signal.Kill);
        await first.EndAsync();
        await using var second = await StartAsync("samples/Quiz");
        await ShowsAsync(ann, "#remark", "The game was interrupted, so this question has its full time again.");
        foreach (var round in Enumerable.Range(2, 4))
        {
            foreach (var player in new[] { ann, bo })
            {
                await ShowsAsync(player, "#round", $"friday · Question {round}");
                await player.HoldsAsync("document.querySelector('#notice').hidden");
                await player.ClickAsync("#choices button");
            }
        }

        await ShowsAsync(ann, "#title", "ann wins!");
        await bo.RunAsync("setTimeout(() => location.assign('./'))");
        await ann.HoldsAsync("document.querySelector('#players').textContent.includes('left')");
        await ann.ReloadAsync();
        await ShowsAsync(ann, "#title", "ann wins!");

        await bo.HoldsAcrossLoadsAsync("document.querySelector('#lobby').checkVisibility()");
        await bo.RunAsync("(form => (form.game.value = 'friday', form.requestSubmit()))(document.querySelector('#lobby form'))");
        await ShowsAsync(bo, "#notice", "There is already a game named friday. Choose another name.");
        await bo.RunAsync("(form => (form.game.value = 'monday', form.requestSubmit()))(document.querySelector('#lobby form'))");
        await ShowsAsync(bo, "#title", "Waiting for players");

        // Another tab signs in as another player.
        using var other = await browser.OpenAsync(Address);
        await other.RunAsync("(form => (form.player.value = 'cy', form.requestSubmit()))(document.forms[0])");
        await ShowsAsync(ann, "#me", "cy");

        async Task<BrowserTab> JoinAsync(string address, string name)
        {
            var page = await browser.OpenAsync($"{address}?game=friday");
            await page.RunAsync($"(form => (form.player.value = '{name}', form.requestSubmit()))(document.forms[0])");
            await ShowsAsync(page, "#title", "Waiting for players");
            return page;
        }
    }

    private static Browser StartBrowser()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        return Browser.Start("--no-proxy-server", "--disable-background-timer-throttling");
    }

    private static Task<string> SignInToShopAsync(BrowserTab page, string name, string password) => page.RunAsync(
        $"(form => (form.elements.name.value = '{name}', form.password.value = '{password}', setTimeout(() => form.submit())))(document.forms[0])");

    private static Task ShowsAsync(BrowserTab page, string selector, string text) =>
        page.HoldsAcrossLoadsAsync($"document.readyState === 'complete' && document.querySelector('{selector}').textContent === '{text}'");

    private Task<NodeProcess> StartAsync(string sample, params string[] arguments) =>
        SampleProcess.StartAsync(sample, Programs.Built(sample), _port, _data.Path, arguments);
}
