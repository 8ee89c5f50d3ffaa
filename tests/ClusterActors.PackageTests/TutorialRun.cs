using System.Text.Json;
using ClusterActors.Node.Tests.Manual;

namespace ClusterActors.PackageTests;

/// <summary>Follows the tutorial in an empty folder. The commands, files and expected texts come from the page.</summary>
/// <remarks>The shell has a home of its own, so that the tool and the templates are not installed for the machine's user.</remarks>
/// <param name="packages">The folder with the packages.</param>
/// <param name="cache">The folder into which NuGet unpacks them.</param>
internal sealed class TutorialRun(string packages, string cache) : IDisposable
{
    private static readonly TimeSpan BuildLimit = TimeSpan.FromMinutes(10);

    private readonly ScratchFolder _folder = new();
    private readonly ScratchFolder _home = new();

    private static ManualPage Page => ManualPage.At("docs/start/tutorial.md");

    private string Input => Path.Combine(_home.Path, "input");

    public void Dispose()
    {
        _folder.Dispose();
        _home.Dispose();
    }

    public async Task RunAsync()
    {
        var commands = Page.Examples("sh").Select(example => example.Code).ToList();
        var texts = Page.Examples("text").Select(example => example.Code).ToList();
        Assert.Equal((2, 2), (commands.Count, texts.Count));
        await PrepareAsync();

        await File.WriteAllTextAsync(Path.Combine(_folder.Path, "nuget.config"), Page.Examples("xml").Single().Code);
        await ShellAsync(commands[0]);
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, "Shop/Program.cs"), Page.Examples("csharp").Last().Code);
        await AddBugAsync();

        // Other tests run at the same time, so this is the one option that the page does not have.
        await using var dev = NodeProcess.StartTool("env", _folder.Path, InShell($"exec {commands[1]} --random-ports <> '{Input}'"));
        await dev.PrintsAsync("Starting 3 nodes");
        await dev.PrintsAsync("\nready: 3 nodes");
        var address = dev.Find(@"application +(\S+/)")[0];
        await using var browser = Browser.Start();
        using var ann = await browser.OpenAsync(address);
        using var bo = await browser.OpenAsync(address);

        using (var dashboard = await browser.OpenAsync(dev.Find(@"dashboard +(http\S+)")[0]))
            await BreakAsync(ann, dashboard);

        await BidAsync(ann, "Ann", 10);
        await ShowsAsync(bo, "Ann", 10);
        await BidAsync(bo, "Bo", 20);
        await ShowsAsync(ann, "Bo", 20);
        await BidAsync(ann, "Ann", 15);
        await ann.HoldsAsync($"document.querySelector('#error').textContent === '{texts[0]}'");

        var holder = await HolderAsync(dev);
        await ShellAsync($"echo '{texts[1].Replace("app-2", holder, StringComparison.Ordinal)}' > '{Input}'");
        await dev.PrintsAsync($"{holder} was killed.");

        await BidAsync(ann, "Ann", 30);
        await ShowsAsync(bo, "Ann", 30);
        await ShowsAsync(ann, "Ann", 30);
        using var http = new HttpClient(new HttpClientHandler { UseProxy = false, CheckCertificateRevocationList = true });
        Assert.Equal(Page.Examples("json").Single().Code, await http.GetStringAsync(new Uri($"{address}lots")));

        dev.Send(Signal.Terminate);
        Assert.Equal(0, await dev.EndAsync());
        await RenameAsync();
    }

    // The script is true if the page was connected.
    private static string Bid(string name, int amount) =>
        $"(form => form.querySelector('button:enabled') !== null && (form.bidder.value = '{name}', form.amount.value = {amount}, form.requestSubmit(), true))(document.forms[0])";

    private static Task BidAsync(BrowserTab tab, string name, int amount) => tab.HoldsAsync(Bid(name, amount));

    private static Task ShowsAsync(BrowserTab tab, string name, int price) =>
        tab.HoldsAsync($"document.querySelector('#price').textContent === '{price}' && document.querySelector('#bidder').textContent === '{name} leads'");

    private static async Task BreakAsync(BrowserTab bidder, BrowserTab dashboard)
    {
        await BidAsync(bidder, "Ann", 13);

        await dashboard.HoldsAsync("/RoomHub.auction.Bid: .* failed/.test(document.querySelector('.summary')?.textContent)");
        await dashboard.HoldsAsync("document.querySelector('.errors')?.textContent.includes('auction/lamp')");
        await dashboard.PressAsync(".errors .name", "InvalidOperationException");
        await dashboard.HoldsAsync("/AuctionRoom.Handle.*AuctionRoom.cs:line/.test(document.querySelector('.errors pre')?.textContent)");
        await bidder.HoldsAsync("document.querySelector('#error').textContent === 'An error has occurred on the server. Nothing has changed.'");
    }

    /// <summary>Renames a member in C#, starts the application, and expects the compiler's error at the line of the page.</summary>
    private async Task RenameAsync()
    {
        var check = Page.CodeSpans.Single(span => span.StartsWith("tsc ", StringComparison.Ordinal));
        await ShellAsync(check);
        await ShellAsync("sed -i 's/Amount/Offer/g' Shop/AuctionRoom.cs");
        await using (var dev = NodeProcess.StartTool("env", _folder.Path, InShell($"exec clusteractors dev --project Shop --random-ports <> '{Input}'")))
        {
            await dev.PrintsAsync("Starting 3 nodes");
            await dev.PrintsAsync("\nready: 3 nodes");
            dev.Send(Signal.Terminate);
            Assert.Equal(0, await dev.EndAsync());
        }

        var page = await File.ReadAllLinesAsync(Path.Combine(_folder.Path, "Shop/wwwroot/auction.js"));
        var line = Array.FindIndex(page, text => text.Contains("auction.call(", StringComparison.Ordinal)) + 1;
        Assert.Matches($@"^Shop/wwwroot/auction\.js\({line},\d+\): error [\s\S]*'amount' does not exist in type 'BidInput'", await ShellAsync($"! {check}"));
    }

    /// <summary>Adds the bug of the last step. It affects no other step, so adding it first saves a build and a start.</summary>
    private async Task AddBugAsync()
    {
        const string Handle = "Handle(Bid bid)\n    {";
        var file = Path.Combine(_folder.Path, "Shop/AuctionRoom.cs");
        var bug = Page.CodeSpans.Single(span => span.StartsWith("if (bid.Amount == 13)", StringComparison.Ordinal));
        var source = (await File.ReadAllTextAsync(file)).ReplaceLineEndings("\n");
        Assert.Contains(Handle, source, StringComparison.Ordinal);
        await File.WriteAllTextAsync(file, source.Replace(Handle, $"{Handle}\n        {bug}", StringComparison.Ordinal));
    }

    private async Task PrepareAsync()
    {
        Directory.CreateSymbolicLink(Path.Combine(_folder.Path, "packages"), packages);
        await ShellAsync($"mkfifo '{Input}'");

        // The package sources of the machine's user stay in effect.
        var home = Environment.GetEnvironmentVariable("DOTNET_CLI_HOME") ?? Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        var sources = Path.Combine(home, ".nuget/NuGet");
        if (Directory.Exists(sources))
            Directory.CreateSymbolicLink(Path.Combine(Directory.CreateDirectory(Path.Combine(_home.Path, ".nuget")).FullName, "NuGet"), sources);
    }

    /// <summary>Returns the instance that runs the room, as the dashboard shows it.</summary>
    private async Task<string> HolderAsync(NodeProcess dev)
    {
        var shown = await ShellAsync($"clusteractors rooms show auction lamp --json {dev.Find(" status (-m .*)")[0]}");
        return JsonElement.Parse(shown).GetProperty("node").ToString();
    }

    private async Task<string> ShellAsync(string script)
    {
        var (exitCode, output) = await Tools.RunAsync(BuildLimit, "env", _folder.Path, InShell(script));
        Assert.True(exitCode == 0, $"{script}\n{output}");
        return output;
    }

    private string[] InShell(string script) =>
    [
        $"DOTNET_CLI_HOME={_home.Path}", $"TMPDIR={_home.Path}", $"NUGET_PACKAGES={cache}", "DOTNET_NOLOGO=1",
        "DOTNET_ADD_GLOBAL_TOOLS_TO_PATH=false", "DOTNET_GENERATE_ASPNET_CERTIFICATE=false",
        $"PATH={_home.Path}/.dotnet/tools:{Environment.GetEnvironmentVariable("PATH")}", "sh", "-ec", script,
    ];
}
