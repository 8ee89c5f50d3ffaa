using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace ClusterActors.FleetTests.Auction;

/// <summary>The auction as its README runs it, but on free ports: <c>clusteractors dev</c>, the backend, and a browser.</summary>
public sealed class RunningAuction : IAsyncDisposable
{
    private readonly ScratchFolder _folder = new();
    private readonly ConcurrentQueue<string> _output = [];
    private readonly List<Process> _processes = [];
    private readonly List<BrowserTab> _tabs = [];
    private readonly string _page = $"http://127.0.0.1:{FreePort.Next()}";
    private Browser? _browser;

    /// <summary>The cluster port of the manager.</summary>
    public string Manager => Find(@" status -m (\S+)");

    /// <summary>A named pipe that is the standard input of <c>dev</c>.</summary>
    public string Input => Path.Combine(_folder.Path, "input");

    private string Output => string.Join('\n', _output);

    public static void SkipWithoutTools()
    {
        Requires.Linux("env and sh");
        Skip.IfNot(Browser.IsThere, "needs chromium");
    }

    /// <summary>Starts the fleet and then the backend.</summary>
    /// <param name="clusteractors">The command line of the program.</param>
    /// <param name="folder">The folder that holds the projects Backend and Worker, which are built.</param>
    /// <param name="configuration">Their build configuration.</param>
    public async Task StartAsync(string[] clusteractors, string folder, string configuration)
    {
        var handler = $"Auction.Worker.AuctionHandler, {folder}/Worker/bin/{configuration}/net11.0/Auction.Worker.dll";
        await Tools.RunAsync("mkfifo", _folder.Path, Input);
        await RunAsync("\nready: ", Input, [$"Authentication__Schemes__Bearer__Authority={_page}", $"TMPDIR={_folder.Path}", .. clusteractors, "dev", "--random-ports", "--handler", handler]);
        await RunAsync(
            "Now listening",
            "/dev/null",
            [
                "dotnet", "run", "--no-build", "-c", configuration, "--project", $"{folder}/Backend", "--",
                $"--Urls={_page}", $"--SigningKeyFile={_folder.Path}/key.pem",
                $"--Fleet:Push={Find(@"manager +(http://\S+)")}", $"--Fleet:Hub=http{Find(@"manager +http://\S+ +ws(\S+)")}auction",
            ]);
        _browser = Browser.Start();
    }

    /// <summary>Signs in two bidders, and reloads the second page until they are on different workers.</summary>
    public async Task<(BrowserTab Ann, BrowserTab Bo)> JoinAsync()
    {
        var (ann, bo) = (await JoinAsync("Ann"), await JoinAsync("Bo"));
        for (var attempt = 0; await WorkerOfAsync(ann) == await WorkerOfAsync(bo); attempt++)
        {
            Assert.True(attempt < 20, "The manager sends both bidders to one worker.");
            await ReloadAsync(bo, "location.reload()");
        }

        return (ann, bo);
    }

    /// <summary>Kills a worker as <c>kill -9</c> does.</summary>
    public void Kill(string worker)
    {
        using var process = Process.GetProcessById(int.Parse(Find(worker + @" is running \(process (\d+)"), CultureInfo.InvariantCulture));
        process.Kill();
    }

    public static Task<string> WorkerOfAsync(BrowserTab tab) => tab.RunAsync("document.querySelector('#connection').textContent.split(' ').at(-1)");

    public static Task<string> HolderAsync(BrowserTab tab) => tab.RunAsync("document.querySelector('#room').textContent.split(' ').at(-1)");

    /// <summary>Presses a button as soon as it offers an amount.</summary>
    public static async Task PressAsync(BrowserTab tab, int amount)
    {
        var button = $"document.querySelector('#raises button[value=\"{amount}\"]:enabled')";
        await tab.HoldsAsync($"{button} !== null && ({button}.click(), true)");
    }

    /// <summary>Waits until a page lists exactly these bids, the latest first.</summary>
    public static Task ListsAsync(BrowserTab tab, string bids) =>
        tab.HoldsAsync($"[...document.querySelectorAll('#bids li')].map(row => row.textContent.replace('\\u20ac', ' ')).join(', ') === '{bids}'");

    public async ValueTask DisposeAsync()
    {
        _tabs.ForEach(tab => tab.Dispose());
        if (_browser is not null)
            await _browser.DisposeAsync();
        foreach (var process in _processes)
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync();
            process.Dispose();
        }

        _folder.Dispose();
    }

    // The flag is gone when the new page has loaded.
    private static async Task ReloadAsync(BrowserTab tab, string script)
    {
        await tab.RunAsync($"(window.isOld = true, setTimeout(() => {script}))");
        await Eventually.HoldsAsync(
            async () =>
            {
                try
                {
                    return await tab.RunAsync("!window.isOld && document.querySelector('#connection.online') !== null") == "true";
                }
                catch (InvalidOperationException)
                {
                    // The page was replaced during the question.
                    return false;
                }
            },
            () => "the page is connected");
    }

    private async Task<BrowserTab> JoinAsync(string name)
    {
        var tab = await _browser!.OpenAsync(_page);
        _tabs.Add(tab);
        await tab.HoldsAsync("!document.querySelector('#sign-in').hidden");
        await tab.RunAsync($"document.querySelector('#name').value = '{name}'");
        await ReloadAsync(tab, "document.querySelector('#sign-in').requestSubmit()");
        return tab;
    }

    private async Task RunAsync(string ready, string input, string[] command)
    {
        var process = Tools.Start("sh", _folder.Path, ["-c", "exec env \"$@\" <> \"$0\" 2>&1", input, .. command]);
        _processes.Add(process);
        process.OutputDataReceived += (_, line) => _output.Enqueue(line.Data ?? "");
        process.BeginOutputReadLine();
        await Eventually.HoldsAsync(() => process.HasExited || Output.Contains(ready, StringComparison.Ordinal), $"the output has {ready}");
        Assert.False(process.HasExited, Output);
    }

    private string Find(string pattern) => Regex.Match(Output, pattern) is { Success: true } match
        ? match.Groups[1].Value
        : throw new InvalidOperationException($"{pattern} is not in:\n{Output}");
}
