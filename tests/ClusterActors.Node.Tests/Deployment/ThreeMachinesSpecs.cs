using System.Diagnostics;
using ClusterActors.Node.Tests.Page;
using ClusterActors.Node.Tests.Processes;
using Xunit.Abstractions;

namespace ClusterActors.Node.Tests.Deployment;

/// <summary>Runs docs/operate/three-machines.md with a real browser.</summary>
[Trait("Category", "Slow")]
public sealed class ThreeMachinesSpecs(ITestOutputHelper output)
{
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private int _stock = 100;

    [SkippableFact]
    public async Task The_shop_and_its_login_survive_a_kill_a_drain_and_a_restart_of_every_instance()
    {
        Requires.Linux("signals and several loopback addresses");
        Skip.IfNot(Browser.IsThere && Tools.Has("nginx"), "needs chromium and nginx");
        await using var machines = new ThreeMachines();
        try
        {
            await using var browser = machines.StartBrowser();
            await machines.StartAsync();
            output.WriteLine($"{_clock.Elapsed.TotalSeconds:F0} s: all instances are healthy");
            using var home = await browser.OpenAsync(machines.Site);
            await home.RunAsync($"(form => (form.elements.name.value = 'ann', form.password.value = '{ThreeMachines.AdminPassword}', form.submit()))(document.forms[0])");
            await HoldsAcrossLoadsAsync(home, "document.querySelector('#user')?.textContent === 'ann'");
            using var blazor = await browser.OpenAsync($"{machines.Site}/buy");
            await UseAsync(home, blazor, "start");

            // Both pages come from one address, so their connections are on the same instance.
            var first = await MachineOfAsync(home);
            await blazor.RunAsync("window.isStale = true");
            await machines.StopAsync(first, Signal.Kill);
            await UseAsync(home, blazor, "kill", without: first);
            await machines.StartAsync(first);

            // nginx prefers the first instance again, and must now pass it over.
            await DrainAsync(browser, machines, first);
            await home.RunAsync("hub.stop()");
            await UseAsync(home, blazor, "drain", without: first);

            foreach (var machine in ThreeMachines.All)
            {
                Assert.Equal(0, await machines.StopAsync(machine, Signal.Terminate));
                await machines.StartAsync(machine);

                // The circuit may or may not have been on this instance.
                await HoldsAcrossLoadsAsync(blazor, "(window.isStale = true, location.reload(), true)");
                await UseAsync(home, blazor, $"restart of {machine}");
            }
        }
        finally
        {
            output.WriteLine(machines.Output);
        }
    }

    // A script fails if its page is replaced meanwhile.
    private static Task HoldsAcrossLoadsAsync(BrowserTab tab, string script) => Fleet.HoldsAsync(
        async () =>
        {
            try
            {
                return await tab.RunAsync(script) == "true";
            }
            catch (InvalidOperationException)
            {
                return false;
            }
        },
        () => script);

    // A connection id starts with the id of its node.
    private static async Task<int> MachineOfAsync(BrowserTab home)
    {
        var id = await home.RunAsync("hub.connectionId");
        return ThreeMachines.All.Single(machine => id.StartsWith(ThreeMachines.NodeOf(machine), StringComparison.Ordinal));
    }

    private static async Task DrainAsync(Browser browser, ThreeMachines machines, int machine)
    {
        using var dashboard = await browser.OpenAsync($"{machines.Site}/fleet");
        await PageSpecs.PressAsync(dashboard, ".server button", ThreeMachines.NodeOf(machine));
        await PageSpecs.PressAsync(dashboard, ".actions button", "Drain");
        await PageSpecs.PressAsync(dashboard, "dialog .first", "Drain");
        await dashboard.HoldsAsync("document.querySelector('.events').textContent.includes('ann@127.0.0.1')");
        await Fleet.HoldsAsync(async () => !await machines.IsHealthyAsync(machine), () => "the draining instance is unhealthy");
    }

    /// <summary>Sends announcements through the controller, and buys on the Blazor page. The home page must receive both.</summary>
    private async Task UseAsync(BrowserTab home, BrowserTab blazor, string step, int without = 0)
    {
        // nginx sends these requests to each instance in turn, and each must accept the cookie.
        foreach (var text in ThreeMachines.All.Select(number => $"{step}, number {number}"))
        {
            // If the killed instance had the room, a gap can close the new connection once more.
            var isShown = $"document.querySelector('#announcements').textContent.includes('ann: {text}')";
            while (await home.RunAsync(isShown) != "true")
            {
                await home.HoldsAsync(
                    $"hub.state === 'Connected' && !(window.used = hub.connectionId).startsWith('{ThreeMachines.NodeOf(without)}') && document.querySelector('#state').textContent === 'live'");
                await home.RunAsync($"(form => (form.elements.text.value = '{text}', form.requestSubmit()))(document.forms[0])");
                await home.HoldsAsync($"{isShown} || hub.connectionId !== window.used");
            }
        }

        // Blazor reloads a page whose circuit is lost.
        await HoldsAcrossLoadsAsync(blazor, "!window.isStale && document.querySelector('#buy')?.disabled === false");
        await blazor.RunAsync("document.querySelector('#buy').click()");
        _stock--;
        await blazor.HoldsAsync($"document.querySelector('#result').textContent === 'Thank you. {_stock} left.'");
        await home.HoldsAsync($"document.querySelector('#stock').textContent === '{_stock}'");
        output.WriteLine($"{_clock.Elapsed.TotalSeconds:F0} s: the shop works after the {step}");
    }
}
