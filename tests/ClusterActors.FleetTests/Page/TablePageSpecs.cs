using ClusterActors.Rooms;
using ClusterActors.Web.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.FleetTests.Page;

public sealed class TablePageSpecs
{
    public sealed record Stock(int Count) : IRoomCall;

    [Room("pantry")]
    public sealed class PantryRoom : Room<int>
    {
        [RoomTable("jars")]
        private readonly RoomTable<string> _jars = new();

        public void Handle(Stock stock)
        {
            for (var number = 0; number < stock.Count; number++)
                _jars.Put($"{number:D3}{Markup}", Markup);
        }

        protected override int Initial() => 0;
    }

    private const string Markup = "<img src=x>&";

    [SkippableFact]
    public async Task The_rows_of_a_table_are_shown_as_text_page_by_page()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        await using var app = new WebApp(services => services.AddRoom<PantryRoom>().AddClusterActors(), "Development");
        app.App.MapClusterActorsDashboard("/fleet");
        await app.StartAsync();
        await app.Get<IRooms>().Get<PantryRoom>("a").CallAsync(new Stock(60));
        await using var browser = Browser.Start();
        using var page = await browser.OpenAsync($"{app.Client.BaseAddress}fleet/");

        await page.PressAsync(".rooms button", "pantry");
        await page.PressAsync(".browser form li button", "a");
        await page.PressAsync(".room li button", "jars60 rows");
        await page.ShowsAsync(".room .rows li:nth-child(50)", $"049{Markup}");
        await page.PressAsync(".room .actions button", "Next");
        await page.ShowsAsync(".room .rows li:last-child", $"059{Markup}");
        await page.PressAsync(".room .actions button", "Previous");

        await page.ShowsAsync(".room .rows li", $"000{Markup}");
        Assert.Equal("null", await page.RunAsync("document.querySelector('main img')"));
    }
}
