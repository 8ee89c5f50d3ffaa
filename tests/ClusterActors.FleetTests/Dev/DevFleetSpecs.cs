using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace ClusterActors.FleetTests.Dev;

/// <summary>The command <c>dev</c> with real processes. Random ports keep it apart from a fleet that the developer runs.</summary>
public sealed class DevFleetSpecs : IDisposable
{
    private readonly ScratchFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Nodes_can_be_killed_stopped_and_started_while_the_fleet_serves()
    {
        var commands = Path.Combine(_folder.Path, "commands");
        Requires.Linux("named pipes");
        Assert.Equal(0, (await Tools.RunAsync("mkfifo", _folder.Path, commands)).ExitCode);
        await using var dev = Start($"<> '{commands}'");
        async Task TypeAsync(string command, string expected)
        {
            var before = dev.Output.Length;
            await Tools.RunAsync("sh", _folder.Path, "-c", $"echo {command} > commands");
            await dev.PrintsAsync(expected, before);
        }

        await dev.PrintsAsync("\nready: 3 nodes, handler chat");
        await TypeAsync("try 'op=put&key=a&value=b' --origin worker-2 --timeout 60", "\n< ");
        await dev.PrintsAsync("\n< ok=1");
        var managers = dev.Find(" status (-m .*)").Single().Split(' ');
        async Task<string> TryAsync()
        {
            await using var client = NodeProcess.Start(["try", "op=enter&room=lobby&name=Bo", "--timeout", "60", .. managers]);
            Assert.True(await client.EndAsync() == 0, client.Output);
            return client.Output;
        }

        using var http = new HttpClient(new HttpClientHandler { UseProxy = false, CheckCertificateRevocationList = true });
        var addresses = dev.Find(@"(http://\S+)");
        Assert.Equal(5, addresses.Count);
        foreach (var address in addresses)
            Assert.Contains("<title>", await http.GetStringAsync(new Uri(address)), StringComparison.Ordinal);
        Assert.Contains("event=entered", await TryAsync(), StringComparison.Ordinal);

        await TypeAsync("kill worker-9", "Unknown node 'worker-9'. The nodes are manager, worker-1, worker-2.");
        await TypeAsync("start manager", "manager is already running.");
        await TypeAsync("stop worker-2", "worker-2 has stopped.");
        Assert.Contains("node=worker-1", await TryAsync(), StringComparison.Ordinal);
        await TypeAsync("start worker-2", "worker-2 is running");
        await TypeAsync("kill manager", "manager was killed.");
        await dev.PrintsAsync("worker-1 is the leader.");
        Assert.Contains("event=entered", await TryAsync(), StringComparison.Ordinal);
        await TypeAsync("restart manager", "manager is running");

        using (var worker = Process.GetProcessById(Children(dev, "worker-1")[0]))
            worker.Kill();
        await dev.PrintsAsync("worker-1 was killed by signal 9.");

        // The store of worker-2 now waits for its replica on worker-1, and the chat must not.
        await TypeAsync("kill worker-2", "worker-2 was killed.");
        await TypeAsync("start worker-2", "worker-2 is running");
        Assert.Contains("node=worker-2", await TryAsync(), StringComparison.Ordinal);

        await TypeAsync("quit", "Stopping the nodes");
        Assert.Equal(0, await dev.EndAsync());
        await NothingIsLeftAsync(dev);
    }

    [Theory]
    [InlineData(Signal.Kill, "< /dev/null", 137)]
    public async Task A_signal_leaves_no_node_and_no_data(Signal signal, string input, int exitCode)
    {
        await using var dev = Start(input, "--workers", "1", "--handler", "data");
        await dev.PrintsAsync("\nready: 2 nodes, handler data");
        Assert.True(Directory.Exists(Path.Combine(DataOf(dev), "worker-1")));
        Assert.Equal(2, Children(dev).Count(IsRunning));

        dev.Send(signal);

        Assert.Equal(exitCode, await dev.EndAsync());
        await NothingIsLeftAsync(dev);
    }

    [Theory]
    [Trait("Category", "Soak")]
    [InlineData(Signal.Interrupt, "< /dev/null", 0)]
    [InlineData(Signal.Terminate, "< /dev/null", 0)]
    [InlineData(Signal.HangUp, "< /dev/null", 0)]
    public Task Another_signal_leaves_no_node_and_no_data(Signal signal, string input, int exitCode) =>
        A_signal_leaves_no_node_and_no_data(signal, input, exitCode);

    [Fact]
    public async Task A_handler_that_cannot_be_loaded_stops_the_fleet()
    {
        await using var dev = Start("< /dev/null", "--workers", "1", "--handler", "No.Such, Thing");

        Assert.Equal(2, await dev.EndAsync());
        Assert.Matches(@"worker-1 \| .*No\.Such", dev.Output);
        Assert.DoesNotContain("ready: ", dev.Output, StringComparison.Ordinal);
        await NothingIsLeftAsync(dev);
    }

    private NodeProcess Start(string input, params string[] options) => NodeProcess.StartWithin(
        ["env", "--default-signal=HUP", $"TMPDIR={_folder.Path}", "sh", "-c", $"exec \"$@\" {input}", "sh"], ["dev", "--random-ports", .. options]);

    internal static Task NothingIsLeftAsync(NodeProcess dev) =>
        Eventually.HoldsAsync(() => !Children(dev).Any(IsRunning) && !Directory.Exists(DataOf(dev)), "the nodes and their data are gone");

    private static string DataOf(NodeProcess dev) => dev.Find("temporary data in (.*)").Single();

    private static List<int> Children(NodeProcess dev, string node = "") =>
        [.. dev.Find(node + @" is running \(process (\d+)").Select(id => int.Parse(id, CultureInfo.InvariantCulture))];

    // In a container without an init process, an orphan that has exited stays as a zombie.
    private static bool IsRunning(int process)
    {
        try
        {
            return !File.ReadAllText($"/proc/{process}/status").Contains("State:\tZ", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }
}
