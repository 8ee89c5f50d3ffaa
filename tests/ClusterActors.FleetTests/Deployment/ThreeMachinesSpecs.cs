using System.Diagnostics;
using Xunit.Abstractions;

namespace ClusterActors.FleetTests.Deployment;

/// <summary>Runs docs/operate/three-machines.md with a real browser.</summary>
public sealed class ThreeMachinesSpecs(ITestOutputHelper output)
{
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private int _stock = 100;

    [SkippableFact]
    public async Task The_shop_and_its_login_survive_a_kill_a_drain_and_a_restart_of_every_instance()
    {
        Requires.Linux("signals and several loopback addresses");
        Skip.IfNot(Browser.IsThere && Tools.Has("nginx"), "needs chromium and nginx");
        await using var machines = new ThreeMachines("nginx");
        try
        {
            await using var browser = machines.StartBrowser();
            await machines.StartAsync();
            output.WriteLine($"{_clock.Elapsed.TotalSeconds:F0} s: all instances are healthy");
            using var home = await machines.SignInAsync(browser);
            using var blazor = await browser.OpenAsync($"{machines.Site}/buy");
            await UseAsync(home, blazor, "start");

            // Both pages come from one address, so their connections are on the same instance.
            var first = await ThreeMachines.MachineOfAsync(home);
            await blazor.RunAsync("window.isStale = true");
            await machines.StopAsync(first, Signal.Kill);
            await UseAsync(home, blazor, "kill", without: first);
            await machines.StartAsync(first);

            // nginx prefers the first instance again, and must now pass it over.
            await machines.DrainAsync(browser, first);
            await home.RunAsync("hub.stop().then(() => startWithRetry(hub))");
            await UseAsync(home, blazor, "drain", without: first);

            foreach (var machine in ThreeMachines.All)
            {
                Assert.Equal(0, await machines.StopAsync(machine, Signal.Terminate));
                await machines.StartAsync(machine);

                // The circuit may or may not have been on this instance.
                await blazor.HoldsAcrossLoadsAsync("(window.isStale = true, location.reload(), true)");
                await UseAsync(home, blazor, $"restart of {machine}");
            }
        }
        finally
        {
            output.WriteLine(machines.Output);
        }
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
                    $"hub.state === 'Connected' && !(window.used = hub.connectionId).startsWith('{ThreeMachines.NodeOf(without)}') "
                    + "&& document.querySelector('#state').textContent === 'live'");
                await home.RunAsync($"(form => (form.elements.text.value = '{text}', form.requestSubmit()))(document.forms[0])");
                await home.HoldsAsync($"{isShown} || hub.connectionId !== window.used");
            }
        }

        // Blazor reloads a page whose circuit is lost.
        await blazor.HoldsAcrossLoadsAsync("!window.isStale && document.querySelector('#buy')?.disabled === false");
        await blazor.RunAsync("document.querySelector('#buy').click()");
        _stock--;
        await blazor.HoldsAsync($"document.querySelector('#result').textContent === 'Thank you. {_stock} left.'");
        await blazor.HoldsAsync($"document.querySelector('#stock').textContent === '{_stock}'");
        await home.HoldsAsync($"document.querySelector('#stock').textContent === '{_stock}'");
        output.WriteLine($"{_clock.Elapsed.TotalSeconds:F0} s: the shop works after the {step}");
    }
}
