using System.Text.RegularExpressions;

namespace ClusterActors.FleetTests.Dev;

/// <summary>A single instance of an application whose process stands still, as it does at a breakpoint.</summary>
public sealed class BreakpointSpecs
{
    private const string FleetOfOne = "clustersSwitch=1 clustersServer=[] clustersPort=0 akkaPort=0 authority.lease=2s links.timeout=1s manager.forgetAfter=1s";

    // Longer than every timeout of the instance. Akka's failure detector has the longest, 6 s.
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(8);

    // A test cannot attach a debugger, so ten minutes stand in for the limit that calls then have.
    [Theory]
    [InlineData("", "00:10:00")]
    public async Task A_pause_inside_a_room_call_that_outlasts_all_timeouts_loses_no_room(string settings, string callTimeout)
    {
        using var folder = new ScratchFolder();
        var program = Programs.Published("ClusterActors.PausedApp");
        string[] sets = ["fleetStore.timeout=3s", "store.stallTimeout=3s", .. settings.Split(' ', StringSplitOptions.RemoveEmptyEntries)];
        Requires.Linux("signals and /proc");
        await using var app = await NodeProcess.RunToolAsync(
            "dotnet", folder.Path, [program, "--urls=http://127.0.0.1:0", "--environment=Development", $"--Rooms:CallTimeout={callTimeout}", .. sets.Select(NodeProcess.OfHost)]);
        await app.PrintsAsync("Application started");
        using var http = new HttpClient(new HttpClientHandler { UseProxy = false, CheckCertificateRevocationList = true });
        (http.BaseAddress, http.Timeout) = (new Uri(app.Find(@"Now listening on: (\S+)").Single()), Eventually.Limit);
        async Task<string> CountAsync(string room)
        {
            using var reply = await http.PostAsync(new Uri(room, UriKind.Relative), null);
            return await reply.Content.ReadAsStringAsync();
        }

        // The first call opens the store and compiles its code, which can outlast the short timeouts on a busy machine.
        await Eventually.HoldsAsync(
            async () => (await CountAsync("warm-up")).StartsWith("saved", StringComparison.Ordinal),
            () => $"a room replies\n{app.Output}");
        Assert.Equal("saved 1, in memory 1", await CountAsync("paused"));
        Assert.Equal("saved 1, in memory 1", await CountAsync("other"));

        var running = CountAsync("paused?pauses=true");
        await Eventually.HoldsAsync(() => File.ReadAllText($"/proc/{app.Id}/status").Contains("State:\tT", StringComparison.Ordinal), "the process is stopped");
        await Task.Delay(Pause);
        app.Send(Signal.Continue);

        // The caller may give up at its limit, but the call still takes effect once.
        Assert.Matches(callTimeout == "00:10:00" ? "^saved 2," : "^(saved 2,|Timeout$)", await running);

        // The member of a fleet has a lease, so it loads its rooms again. A single instance keeps their objects.
        string Expected(int count) => settings == FleetOfOne ? $"saved {count}," : $"saved {count}, in memory {count}";
        Assert.StartsWith(Expected(3), await CountAsync("paused"), StringComparison.Ordinal);
        Assert.StartsWith(Expected(2), await CountAsync("other"), StringComparison.Ordinal);
        Assert.DoesNotMatch(new Regex("^(fail|crit):", RegexOptions.Multiline), app.Output);
    }

    [Theory]
    [Trait("Category", "Soak")]
    [InlineData("", "00:00:05")]
    [InlineData(FleetOfOne, "00:10:00")]
    public Task A_pause_loses_no_room_with_a_short_call_timeout_or_in_a_fleet_of_one(string settings, string callTimeout) =>
        A_pause_inside_a_room_call_that_outlasts_all_timeouts_loses_no_room(settings, callTimeout);
}
