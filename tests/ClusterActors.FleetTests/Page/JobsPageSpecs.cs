using ClusterActors.Node.Tests.Operator;
using ClusterActors.Rooms;
using ClusterActors.Web.Tests.Harness;

namespace ClusterActors.FleetTests.Page;

/// <summary>The panel of jobs and schedules in a real browser.</summary>
public sealed class JobsPageSpecs
{
    private const string States = "[...document.querySelectorAll('.jobs .list tbody td:nth-child(2)')].map(cell => cell.firstChild.textContent).sort().join()";

    [SkippableFact]
    public async Task An_operator_sees_jobs_in_each_state_as_text_and_controls_them_and_the_schedule()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        using var invoicing = new Invoicing();
        await using var app = new WebApp(services => invoicing.AddTo(services).AddClusterActors(), "Development");
        app.App.MapClusterActorsDashboard("/fleet");
        await app.StartAsync();
        await Invoicing.StartWorkAsync(app.Get<IRooms>());
        await app.Get<IRooms>().Get<Invoicing.InvoiceRoom>("queued").CallAsync(new Invoicing.Print());
        await using var browser = Browser.Start();
        using var page = await browser.OpenAsync($"{app.Client.BaseAddress}fleet/");

        await page.HoldsAsync($"{States} === 'failing,running,set aside,set aside,waiting'");
        await page.HoldsAsync("document.querySelector('.summary').textContent.includes('1 one-way call of invoice is set aside')");
        Assert.Contains("<i>No bank</i>", await page.RunAsync($"{RowOf(Invoicing.Markup)}.textContent"), StringComparison.Ordinal);
        Assert.Equal("null", await page.RunAsync("document.querySelector('.jobs b, .jobs i')"));

        await PressAsync(page, RowOf("unpaid"), "invoice/unpaid");
        await page.ShowsAsync("dialog .room h2", "invoice/unpaid");
        await page.PressAsync("dialog button", "Close");

        // The failure of an order goes away by itself.
        await page.RunAsync("window.realFetch = fetch, window.fetch = (url, init) => init.method === 'POST' ? Promise.reject() : realFetch(url, init)");
        await PressAsync(page, RowOf("Billing"), "Pause");
        await page.ShowsAsync(".jobs > .notice", "not responding");
        await page.RunAsync("window.fetch = realFetch");
        await page.HoldsAsync("document.querySelector('.jobs > .notice') === null");

        await page.RunAsync("window.confirm = () => true");
        invoicing.Mend();
        await PressAsync(page, RowOf("Billing"), "Pause");
        await PressAsync(page, RowOf("Billing"), "Run now");
        await PressAsync(page, RowOf("Billing"), "Resume");
        await PressAsync(page, RowOf(Invoicing.Markup), "Retry");
        await PressAsync(page, RowOf("unpaid"), "Cancel");
        await PressAsync(page, "document.querySelector('.jobs .ranges')", "Set aside");
        await page.HoldsAsync($"{RowOf("unpaid")}?.textContent.includes('An operator has cancelled')");
        await PressAsync(page, RowOf("unpaid"), "Drop");

        await page.HoldsAsync($"{States} === 'set aside'");
        await Eventually.EqualsAsync("billing mail", () => string.Join(' ', invoicing.Done.Order(StringComparer.Ordinal)), "the work that is done");
    }

    [SkippableFact]
    public async Task The_page_and_status_both_report_a_job_that_pauses_after_a_failure_and_one_that_is_set_aside()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        using var invoicing = new Invoicing();
        var settings = WebApp.Fleet(1)[0];
        await using var app = new WebApp(services => invoicing.AddTo(services).AddClusterActors(), "Development", settings);
        app.App.MapClusterActorsDashboard("/fleet");
        await app.StartAsync();
        await using var browser = Browser.Start();
        using var page = await browser.OpenAsync($"{app.Client.BaseAddress}fleet/");
        await page.ShowsAsync(".summary", "All is well");

        await Invoicing.StartWorkAsync(app.Get<IRooms>());

        foreach (var problem in new[] { "1 job of invoice is failing", "1 job of invoice is set aside" })
        {
            await page.ShowsAsync(".summary", problem);
            var captured = new CapturedConsole();
            var console = new CapturedConsole { Console = captured.Console with { Time = TimeProvider.System } };
            Assert.Equal(0, await console.RunAsync("status", "--json", "-m", settings[^1].Split('=')[1]));
            Assert.Contains(problem, captured.Output, StringComparison.Ordinal);
        }
    }

    private static string RowOf(string text) => $"[...document.querySelectorAll('.jobs tbody tr')].find(row => row.textContent.includes('{text}'))";

    // One script finds and presses the button, because the page can change between two.
    private static Task PressAsync(BrowserTab page, string parent, string text) => page.HoldsAsync(
        $"[...{parent}?.querySelectorAll('button:enabled') ?? []].some(button => button.textContent.startsWith('{text}') && !button.click())");
}
