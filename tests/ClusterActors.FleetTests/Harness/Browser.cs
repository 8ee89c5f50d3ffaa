using System.Diagnostics;
using System.Globalization;

namespace ClusterActors.FleetTests.Harness;

/// <summary>A Chromium without a window and with a profile of its own; ends when it is disposed of.</summary>
public sealed class Browser : IAsyncDisposable
{
    private readonly ScratchFolder _folder = new();
    private readonly Process _process;

    private Browser(string[] pages)
    {
        string[] call =
        [
            "--headless",
            "--no-sandbox",
            "--disable-gpu",
            "--disable-quic",
            "--no-first-run",
            "--disable-background-networking",
            "--disable-component-update",
            "--disable-sync",
            $"--user-data-dir={Profile}",
            "--remote-debugging-port=0",
            .. pages,
        ];
        _process = Tools.Start("chromium", _folder.Path, call);
    }

    private string Profile => Path.Combine(_folder.Path, "profile");

    /// <summary>Whether there is one on this machine.</summary>
    public static bool IsThere => Tools.Has("chromium");

    /// <summary>Starts it with pages to open.</summary>
    public static Browser Start(params string[] pages) => new(pages);

    /// <summary>Opens a page in a tab that can be driven.</summary>
    public async Task<BrowserTab> OpenAsync(string address)
    {
        var file = Path.Combine(Profile, "DevToolsActivePort");
        var port = 0;
        await Eventually.HoldsAsync(
            async () => File.Exists(file) && int.TryParse((await File.ReadAllLinesAsync(file)).FirstOrDefault(), CultureInfo.InvariantCulture, out port),
            () => "the browser can be driven");
        return await BrowserTab.OpenAsync(port, address);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _process.Kill(entireProcessTree: true);
        await _process.WaitForExitAsync();
        _process.Dispose();
        _folder.Dispose();
    }
}
