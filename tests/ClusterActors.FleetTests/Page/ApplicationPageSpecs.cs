using ClusterActors.Rooms;
using ClusterActors.Web.Tests.Harness;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.FleetTests.Page;

/// <summary>The first screen of a web application in a real browser.</summary>
public sealed class ApplicationPageSpecs
{
    private const string Markup = "<img src=x>";

    public sealed record Offer(int Amount) : IRoomCall;

    [Room("lot")]
    public sealed class LotRoom : Room<int>
    {
        public void Handle(Offer offer) => Save(offer.Amount switch
        {
            0 => throw Refuse("Offer more."),
            13 => throw new InvalidOperationException($"{Markup} is unlucky."),
            _ => offer.Amount,
        });

        protected override int Initial() => 0;
    }

    public sealed class LotRows : IRoomProjection<int>
    {
        public Task ApplyAsync(IReadOnlyList<SavedRoom<int>> rooms, CancellationToken cancel) =>
            rooms.Any(room => room.State > 100) ? throw new OverflowException("The column is too small.") : Task.CompletedTask;
    }

    /// <summary>Holds each delivery while a test has closed it.</summary>
    public sealed class HeldRows(TaskCompletionSource[] gate) : IRoomProjection<int>
    {
        public Task ApplyAsync(IReadOnlyList<SavedRoom<int>> rooms, CancellationToken cancel) => gate[0].Task.WaitAsync(cancel);
    }

    public sealed class LotHub(IRooms rooms) : Hub
    {
        public Task Bid(string lot, int amount) => rooms.Get<LotRoom>(lot).CallAsync(new Offer(amount));
    }

    [SkippableFact]
    public async Task A_refusal_leaves_all_well_and_a_failure_is_shown_as_text_with_its_place()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        await using var app = new WebApp(services => services.AddRoomProjection<LotRoom, LotRows>().AddSignalR().AddClusterActors(), "Development");
        app.App.MapHub<LotHub>("/lots");
        app.App.MapClusterActorsDashboard("/fleet");
        await app.StartAsync();
        await using var hub = new HubConnectionBuilder().WithUrl($"{app.Client.BaseAddress}lots").Build();
        await hub.StartAsync();
        await using var browser = Browser.Start();
        using var page = await browser.OpenAsync($"{app.Client.BaseAddress}fleet/");
        await ShowsAsync(page, ".summary", "All is well");

        await hub.InvokeAsync("Bid", Markup, 5);
        await Assert.ThrowsAsync<HubException>(() => hub.InvokeAsync("Bid", Markup, 0));
        await page.HoldsAsync("document.querySelector('.hubs [data-name=refused]')?.textContent === '1'");
        await ShowsAsync(page, ".summary", "All is well");
        await ShowsAsync(page, ".busiest", $"lot/{Markup}");
        Assert.DoesNotContain("Handler", await page.RunAsync("document.querySelector('.plots').textContent"), StringComparison.Ordinal);

        await Assert.ThrowsAsync<HubException>(() => hub.InvokeAsync("Bid", Markup, 13));
        await ShowsAsync(page, ".summary", "LotHub.Bid: 1 of 3 calls failed");
        await page.PressAsync(".errors .name", "InvalidOperationException");
        await ShowsAsync(page, ".errors pre", "LotRoom.Handle");
        await ShowsAsync(page, ".errors", $"{Markup} is unlucky.");
        await page.PressAsync(".errors .link", Markup);
        await ShowsAsync(page, "dialog .room pre", "5");
        Assert.Equal("null", await page.RunAsync("document.querySelector('main img')"));

        await hub.InvokeAsync("Bid", "piano", 500);
        await ShowsAsync(page, ".summary", "fails for 1 room");
        await ShowsAsync(page, ".projections .held", "piano");
    }

    [SkippableFact]
    public async Task A_projection_is_not_up_to_date_while_it_is_rebuilt()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        TaskCompletionSource[] gate = [new()];
        gate[0].SetResult();
        await using var app = new WebApp(services => services.AddSingleton(gate).AddRoomProjection<LotRoom, HeldRows>().AddClusterActors(), "Development");
        app.App.MapClusterActorsDashboard("/fleet");
        await app.StartAsync();
        await app.Get<IRooms>().Get<LotRoom>("lamp").CallAsync(new Offer(5));
        await using var browser = Browser.Start();
        using var page = await browser.OpenAsync($"{app.Client.BaseAddress}fleet/");
        await ShowsAsync(page, ".projections", "Rebuilt");
        await ShowsAsync(page, ".projections .state", "up to date");

        gate[0] = new();
        await page.RunAsync("window.confirm = () => true");
        await page.PressAsync(".projections button", "Rebuild");

        await ShowsAsync(page, ".projections .state", "rebuilding");
        await ShowsAsync(page, ".summary", "The projection lot/HeldRows is being rebuilt");
        gate[0].SetResult();
        await ShowsAsync(page, ".projections .state", "up to date");
    }

    private static Task ShowsAsync(BrowserTab page, string selector, string text) =>
        page.HoldsAsync($"document.querySelector('{selector}')?.textContent.includes('{text}')");
}
