using ClusterActors.FleetTests.Deployment;

namespace ClusterActors.FleetTests.Bank;

/// <summary>The sample Bank in Chromium, as its README describes it.</summary>
public sealed class BankSampleSpecs
{
    private const string Table = "[...document.querySelectorAll('#rows td')].map(cell => cell.textContent).join('|')";

    [SkippableFact]
    public async Task A_payment_during_a_restart_reaches_the_table_once_and_a_removed_owner_is_refused()
    {
        Requires.Linux("signals");
        SampleBank.RequireItsRuntime();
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
        await SubmitAsync(ann, "share", "bo");
        await using var second = await StartAsync(port, data.Path);
        await ShowsAsync(bo, "lines", "ann sent 30 from ann");
        await ann.HoldsAsync($"{Table} === 'bo|bo|130|ann|ann, bo|70'");

        await bo.RunAsync("setTimeout(() => location.assign('?account=ann'))");
        await ShowsAsync(bo, "balance", "70");
        await ann.HoldsAsync("(button => (button?.click(), button !== null))(document.querySelector('#owners button'))");
        await bo.HoldsAsync("document.querySelector('#status').textContent.includes('forbidden')");
        await ShowsAsync(ann, "total", "200");
    }

    private static async Task<NodeProcess> StartAsync(int port, string data)
    {
        var bank = NodeProcess.StartTool(
            "dotnet", SampleBank.Folder, SampleBank.Program, $"--Urls=http://127.0.0.1:{port}", $"--ConnectionStrings:Sqlite=Data Source={data}/bank.db",
            NodeProcess.OfHost($"dataDirectory={data}"));
        try
        {
            await Eventually.HoldsAsync(() => Task.FromResult(bank.Output.Contains("Now listening", StringComparison.Ordinal)), () => bank.Output);
            return bank;
        }
        catch
        {
            await bank.DisposeAsync();
            throw;
        }
    }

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
        ThreeMachines.HoldsAcrossLoadsAsync(page, $"document.querySelector('#{id}').textContent === '{text}'");
}
