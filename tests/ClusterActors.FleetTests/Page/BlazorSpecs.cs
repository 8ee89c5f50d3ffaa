using System.Diagnostics;
using ClusterActors.FleetTests.Deployment;
using ClusterActors.Node.Tests.Manual;

namespace ClusterActors.FleetTests.Page;

/// <summary>The Blazor example of docs/develop/blazor-and-react.md, which is a file of the sample WebShop.</summary>
/// <remarks><see cref="ThreeMachinesSpecs"/> checks that the Blazor page stays live in a browser.</remarks>
public sealed class BlazorSpecs : IAsyncLifetime, IDisposable
{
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

    [Fact]
    [Trait("Category", "Gate")]
    public void The_manual_shows_the_file_of_the_sample() => Assert.Equal(
        File.ReadAllText(Repository.PathOf("samples/WebShop/Components/Stock.razor")).ReplaceLineEndings().Trim(),
        ManualPage.At("docs/develop/blazor-and-react.md").Examples("razor").Single().Code.ReplaceLineEndings());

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
