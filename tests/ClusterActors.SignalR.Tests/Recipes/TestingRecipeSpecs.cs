using ClusterActors.Actors;
using ClusterActors.SignalR.Client;
using ClusterActors.TestSupport;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Shop.Tests;

namespace ClusterActors.SignalR.Tests.Recipes;

/// <summary>The manual's recipes for testing a hub, against the main template. <see cref="AuctionHubTests"/> is the first one.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class TestingRecipeSpecs
{
    [Fact]
    public void The_manual_shows_the_code_that_runs_here()
    {
        var page = Read("docs/develop/testing.md");
        var inMemory = page.Split("```csharp\n").Single(block => block.Contains("CreateWebSocketClient", StringComparison.Ordinal)).Split("```")[0];

        Assert.Contains(Read("tests/ClusterActors.SignalR.Tests/Recipes/AuctionHubTests.cs"), page, StringComparison.Ordinal);
        Assert.Contains(
            string.Concat(inMemory.TrimEnd().Split('\n').Select(line => $"        {line}\n")),
            Read("tests/ClusterActors.SignalR.Tests/Recipes/TestingRecipeSpecs.cs"),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Test_classes_run_the_recipe_in_parallel_with_their_own_data_and_leave_no_files()
    {
        var directories = await Task.WhenAll(Enumerable.Range(0, 2).Select(_ => Task.Run(async () =>
        {
            await using var app = new ShopApp();
            await new AuctionHubTests(app).A_bid_reaches_another_client_and_a_lower_one_is_refused();
            Assert.Empty(Directory.GetDirectories(app.Services.GetRequiredService<IWebHostEnvironment>().ContentRootPath, ".clusteractors"));
            return NodeRegistration.NodeOf(app.Services).Setup.Settings.DataDirectory;
        })));

        // The application's own thread disposes of its services too, and can be the one that removes the directory.
        await Eventually.HoldsAsync(() => !directories.Any(Directory.Exists), "the data directories are removed");
    }

    [Fact]
    public async Task A_client_reaches_the_server_in_memory_through_its_WebSocket()
    {
        await using var factory = new WebApplicationFactory<global::AuctionRoom>();
        var connection = new HubConnectionBuilder().WithUrl("http://localhost/rooms", options =>
        {
            options.HttpMessageHandlerFactory = _ => factory.Server.CreateHandler();
            options.WebSocketFactory = (context, cancel) => new(factory.Server.CreateWebSocketClient().ConnectAsync(context.Uri, cancel));
        }).Build();
        await using (connection)
        {
            await connection.StartAsync();
            var lamp = connection.GetRoom("auction", "lamp");
            await lamp.CallAsync("Bid", new global::Bid("Ann", 120));

            Assert.Equal(120, (await lamp.WatchAsync<global::Auction>().FirstAsync()).Price);
        }
    }

    [Fact]
    public async Task The_template_has_the_types_that_its_start_writes()
    {
        await using var factory = new WebApplicationFactory<global::AuctionRoom>();

        var written = Path.Combine(factory.Services.GetRequiredService<IWebHostEnvironment>().ContentRootPath, "rooms.d.ts");

        Assert.Equal(Read(written), Read("templates/content/web/rooms.d.ts"));
    }

    private static string Read(string path) => File.ReadAllText(Path.Combine(Repository.Root, path)).ReplaceLineEndings("\n");
}
