using ClusterActors.Client.Tests;
using ClusterActors.Testing;
using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Operator;

public sealed class DashboardCommandSpecs : IDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly TemporaryFiles _files = new();
    private readonly CapturedConsole _console = new();

    public void Dispose()
    {
        _stop.Dispose();
        _files.Dispose();
    }

    [Fact]
    public async Task The_dashboard_serves_the_fleet_of_a_manager_until_it_is_stopped()
    {
        await using var manager = ScriptedServer.Start(connection => Managers.Reply(connection, "action=1000&count=0&epoch=0&manager=m&nodes=[]"));
        var run = _console.RunAsync(_stop.Token, "dashboard", "--port", "0", "--manager", manager.Address.ToString());
        using var browser = new HttpClient { BaseAddress = await AddressAsync() };

        Assert.StartsWith("""{"manager":"m",""", await browser.GetStringAsync(new Uri("/api/v1/fleet", UriKind.Relative)), StringComparison.Ordinal);
        Assert.StartsWith("""{"signedIn":false,"maySee":true,"maySteer":true,"node":"alice@ops-1",""", await browser.GetStringAsync(new Uri("/api/v1/session", UriKind.Relative)), StringComparison.Ordinal);

        await _stop.CancelAsync();
        Assert.Equal(0, await run.WaitAsync(Eventually.Limit));
    }

    [Fact]
    public async Task With_a_secret_the_printed_address_signs_in_only_the_first_browser()
    {
        var run = _console.RunAsync(_stop.Token, "dashboard", "--port", "0", "--manager", "127.0.0.1:1", "--viewer", "--secret-file", _files.Write("secret", "a-secret-for-this-test"));
        var address = await AddressAsync();
        using var browser = new HttpClient { BaseAddress = address };
        using var stranger = new HttpClient { BaseAddress = address };

        using (var entered = await browser.GetAsync(address))
            Assert.Equal("", entered.RequestMessage!.RequestUri!.Fragment);
        using (var late = await stranger.GetAsync(address))
            Assert.Equal("#used-link", late.RequestMessage!.RequestUri!.Fragment);

        Assert.StartsWith("""{"signedIn":true,"maySee":true,"maySteer":false,""", await browser.GetStringAsync(new Uri("/api/v1/session", UriKind.Relative)), StringComparison.Ordinal);
        Assert.Equal("""{"signedIn":false,"maySee":false,"maySteer":false}""", await stranger.GetStringAsync(new Uri("/api/v1/session", UriKind.Relative)));
        await _stop.CancelAsync();
        Assert.Equal(0, await run.WaitAsync(Eventually.Limit));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Without_the_fleet_secret_the_dashboard_streams_the_fleet_without_events()
    {
        await using var fleet = await TestFleet.StartAsync(
            workers: 0, "security.anonymousView=on", $"security.secretFile=\"{_files.Write("secret", "a-secret-for-this-test")}\"");
        var run = _console.RunAsync(_stop.Token, "dashboard", "--port", "0", "--manager", $"127.0.0.1:{fleet.ManagerPort}");
        using var browser = new HttpClient { BaseAddress = await AddressAsync() };

        using (var stream = new StreamReader(await browser.GetStreamAsync(new Uri("/api/v1/stream", UriKind.Relative))))
        {
            using var limit = new CancellationTokenSource(Eventually.Limit);
            while (await stream.ReadLineAsync(limit.Token) is not ("event: fleet" or null))
                continue;
            Assert.Contains("\"eventsHidden\":true", await stream.ReadLineAsync(limit.Token), StringComparison.Ordinal);
        }

        await _stop.CancelAsync();
        Assert.Equal(0, await run.WaitAsync(Eventually.Limit));
    }

    [Fact]
    public async Task An_invalid_port_is_refused()
    {
        Assert.Equal(2, await _console.RunAsync("dashboard", "--port", "70000"));
        Assert.Contains("--port '70000' must be a whole number from 0 to 65535.", _console.Errors, StringComparison.Ordinal);
    }

    private async Task<Uri> AddressAsync()
    {
        await Eventually.HoldsAsync(() => _console.Output.Contains(" in a browser", StringComparison.Ordinal), "the address is printed");
        return new Uri(_console.Output.Split(' ')[1]);
    }
}
