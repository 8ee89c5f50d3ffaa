using System.Diagnostics;
using Xunit.Abstractions;

namespace ClusterActors.FleetTests.Deployment;

/// <summary>A page in a real browser, behind the load balancers of docs/operate/three-machines.md, while its instance fails.</summary>
public sealed class LivePageSpecs(ITestOutputHelper output)
{
    public enum Fault
    {
        Freeze,
        Kill,
        Stop,
        Drain,
    }

    // Records each status that the page shows.
    private const string RecordStatus = """
        (window.shown = [], new MutationObserver(() => shown.push(document.querySelector('#state').textContent))
          .observe(document.querySelector('#state'), { childList: true }))
        """;

    private const string Sales = "[...document.querySelectorAll('#sales li')].map(line => line.textContent).reverse().join('; ')";

    private readonly List<string> _sales = [];

    [SkippableTheory]
    [InlineData("haproxy", new[] { Fault.Freeze, Fault.Drain })]
    public async Task After_each_fault_of_its_instance_the_page_is_live_with_the_right_view_and_history(string balancer, Fault[] faults)
    {
        Requires.Linux("signals and several loopback addresses");
        Skip.IfNot(Browser.IsThere && Tools.Has(balancer), $"needs chromium and {balancer}");
        await using var machines = new ThreeMachines(balancer);
        try
        {
            await using var browser = machines.StartBrowser();
            await machines.StartAsync();
            using var home = await machines.SignInAsync(browser);
            using var customer = new ShopCustomer();
            await customer.SignInAsync(machines.AddressOf(1), "bo");
            await home.RunAsync(RecordStatus);

            foreach (var fault in faults)
            {
                // After this sale, the page needs the longest time to notice a silence.
                await ExpectAsync(home, await customer.BuyAsync(machines.AddressOf(1)));
                var failed = await ThreeMachines.MachineOfAsync(home);
                await home.RunAsync("shown.length = 0");
                var clock = Stopwatch.StartNew();
                await CauseAsync(fault, machines, browser, failed);

                await ExpectAsync(home, await customer.BuyAsync(machines.AddressOf(ThreeMachines.All.First(machine => machine != failed))));
                await home.HoldsAsync("shown.includes('reconnecting') && shown.at(-1) === 'live'");
                output.WriteLine($"{fault}: live after {clock.Elapsed.TotalSeconds:F1} s");
                Assert.NotEqual(failed, await ThreeMachines.MachineOfAsync(home));
                Assert.Equal("false", await home.RunAsync("shown.includes('refused')"));
                await RepairAsync(fault, machines, failed);
            }
        }
        finally
        {
            output.WriteLine(machines.Output);
        }
    }

    [SkippableTheory]
    [Trait("Category", "Soak")]
    [InlineData("nginx", new[] { Fault.Freeze, Fault.Kill, Fault.Stop, Fault.Drain })]
    public Task The_page_is_live_after_each_fault_behind_another_balancer(string balancer, Fault[] faults) =>
        After_each_fault_of_its_instance_the_page_is_live_with_the_right_view_and_history(balancer, faults);

    private static Task CauseAsync(Fault fault, ThreeMachines machines, Browser browser, int machine) => fault switch
    {
        Fault.Freeze => machines.SignalAsync(machine, Signal.Stop),
        Fault.Kill => machines.StopAsync(machine, Signal.Kill),
        Fault.Stop => machines.StopAsync(machine, Signal.Terminate),
        _ => machines.DrainAsync(browser, machine),
    };

    // A drain is the last fault.
    private static async Task RepairAsync(Fault fault, ThreeMachines machines, int machine)
    {
        if (fault == Fault.Freeze)
            await machines.StopAsync(machine, Signal.Kill);
        if (fault != Fault.Drain)
            await machines.StartAsync(machine);
    }

    private async Task ExpectAsync(BrowserTab home, int left)
    {
        _sales.Add($"bo bought one, {left} left");
        Assert.Equal(100 - _sales.Count, left);
        await home.HoldsAsync($"document.querySelector('#stock').textContent === '{left}' && {Sales}.endsWith(' {left} left')");
        await home.HoldsAsync("document.querySelector('#state').textContent === 'live'");
        Assert.Equal(string.Join("; ", _sales), await home.RunAsync(Sales));
    }
}
