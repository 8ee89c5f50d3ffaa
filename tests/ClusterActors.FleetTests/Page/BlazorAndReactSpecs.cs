using System.Diagnostics;
using ClusterActors.FleetTests.Deployment;
using ClusterActors.Node.Tests.Manual;

namespace ClusterActors.FleetTests.Page;

/// <summary>The examples of docs/develop/blazor-and-react.md, which are files of the sample WebShop.</summary>
/// <remarks><see cref="ThreeMachinesSpecs"/> checks that the Blazor page stays live in a browser.</remarks>
public sealed class BlazorAndReactSpecs : IAsyncLifetime, IDisposable
{
    private static readonly string Sample = Path.Combine(Repository.Root, "samples/WebShop");

    private readonly TemporaryFiles _files = new();
    private readonly string _shop = $"http://127.0.0.1:{FreePort.Next()}";
    private readonly ShopCustomer _customer = new();
    private Process? _instance;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _instance?.Kill(entireProcessTree: true);
        await (_instance?.WaitForExitAsync() ?? Task.CompletedTask);
    }

    public void Dispose()
    {
        _instance?.Dispose();
        _customer.Dispose();
        _files.Dispose();
    }

    [Theory]
    [InlineData("razor", "Components/Stock.razor")]
    [InlineData("js", "React/hooks.js")]
    [Trait("Category", "Gate")]
    public void The_manual_shows_the_file_of_the_sample(string language, string file) => Assert.Equal(
        File.ReadAllText(Path.Combine(Sample, file)).ReplaceLineEndings().Trim(),
        ManualPage.At("docs/develop/blazor-and-react.md").Examples(language).Single().Code.ReplaceLineEndings());

    [Fact]
    public async Task Server_rendering_of_the_Blazor_page_ends_with_the_view()
    {
        await StartShopAsync();
        await _customer.BuyAsync(_shop);

        // On a busy machine, the component can reach its time limit.
        await Eventually.HoldsAsync(
            async () => (await _customer.ReadAsync($"{_shop}/buy")).Contains("<b id=\"stock\">99</b>", StringComparison.Ordinal),
            () => "the rendered page has the stock");
    }

    [SkippableFact]
    public async Task The_React_page_asks_for_a_login_and_then_shows_each_sale_once()
    {
        Skip.IfNot(Browser.IsThere && Tools.Has("node") && Tools.Has("npm"), "needs chromium, Node.js and npm");
        await BuildReactPageAsync();
        await using var browser = Browser.Start("--no-proxy-server");
        await StartShopAsync();
        await _customer.BuyAsync(_shop);

        using var page = await browser.OpenAsync($"{_shop}/react/index.html");
        await page.HoldsAsync("(link => link !== null && (setTimeout(() => link.click()), true))(document.querySelector('a'))");
        await page.HoldsAcrossLoadsAsync(
            "(form => (form.elements.name.value = 'ann', setTimeout(() => form.submit()), true))(document.forms[0])");
        await page.HoldsAcrossLoadsAsync("document.querySelector('#state')?.textContent === 'live'");
        await page.ClickAsync("button", count: 2);
        await page.ClickAsync("button");

        await page.HoldsAsync("document.querySelector('#stock').textContent === '98' && document.querySelectorAll('li').length >= 2");
        Assert.Equal("bo bought one,ann bought one", await page.RunAsync("[...document.querySelectorAll('li')].map(line => line.textContent)"));
    }

    private async Task BuildReactPageAsync()
    {
        var folder = Directory.CreateDirectory(Path.Combine(_files.Root, "React")).FullName;
        foreach (var file in Directory.GetFiles(Path.Combine(Sample, "React")))
            File.Copy(file, Path.Combine(folder, Path.GetFileName(file)));
        var installed = await Tools.RunAsync("npm", folder, "install", "--no-audit", "--no-fund");
        Skip.IfNot(installed.ExitCode == 0, $"npm cannot install React: {installed.Output}");
        var built = await Tools.RunAsync("npm", folder, "run", "build", "--", Path.Combine(Repository.Root, "src/ClusterActors.Client/clusteractors.mjs"));
        Assert.True(built.ExitCode == 0, built.Output);
    }

    // The temporary folder is the content root, so the instance serves the React page from its wwwroot.
    private async Task StartShopAsync()
    {
        _instance = Tools.Start(
            "dotnet", _files.Root, Programs.Built("samples/WebShop"),
            $"--urls={_shop}", $"--ClusterActors:dataDirectory={Path.Combine(_files.Root, "data")}");
        _instance.BeginOutputReadLine();
        _instance.BeginErrorReadLine();
        await Eventually.HoldsAsync(IsHealthyAsync, () => "the shop is healthy");
        await _customer.SignInAsync(_shop, "bo");
    }

    private async Task<bool> IsHealthyAsync()
    {
        Assert.False(_instance!.HasExited, "The shop has exited.");
        try
        {
            return await _customer.ReadAsync($"{_shop}/health") == "Healthy";
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
