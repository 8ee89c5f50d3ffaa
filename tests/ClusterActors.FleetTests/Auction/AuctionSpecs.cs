using System.Globalization;
using System.Text.Json;
using ClusterActors.Node.Tests.Operator;
using static ClusterActors.FleetTests.Auction.RunningAuction;

namespace ClusterActors.FleetTests.Auction;

/// <summary>The sample Auction in Chromium, with Microsoft's client.</summary>
public sealed class AuctionSpecs
{
    private const string AllBids = "Ann 140, Bo 130, Ann 120, Bo 20, Ann 10";

    // Counts how often the page begins to show a winner.
    private const string CountSales = """
        (window.sales = 0, new MutationObserver(() => {
          const isSold = document.querySelector('#leader').textContent.endsWith(' won');
          if (isSold && !window.wasSold) sales++;
          window.wasSold = isSold;
        }).observe(document.querySelector('#leader'), { childList: true }))
        """;

    // A notice is shown for five seconds only.
    private const string RecordNotices = """
        (window.notices = [], new MutationObserver(() => notices.push(document.querySelector('#notice').textContent))
          .observe(document.querySelector('#notice'), { childList: true }))
        """;

    // Outbids the other page whenever it leads, and counts the bids.
    private const string KeepBidding = """
        (window.pressed = 0, window.bidding = setInterval(() => {
          const button = document.querySelector('#raises button:enabled');
          if (button && document.querySelector('#leader').textContent.endsWith(' leads')) pressed++, button.click();
        }, 100))
        """;

    /// <summary>Two bidders on different workers bid against each other while the worker that runs the lot is killed.</summary>
    public static async Task<(BrowserTab Ann, BrowserTab Bo)> BidThroughAKillAsync(RunningAuction auction)
    {
        var (ann, bo) = await auction.JoinAsync();
        await ann.HoldsAsync("document.querySelector('#picture').naturalWidth > 0");
        await PressAsync(ann, 10);
        await PressAsync(bo, 20);
        await ListsAsync(ann, "Bo 20, Ann 10");

        // The second click of a double click would bid 30.
        await ann.ClickAsync("#raises button", count: 2);
        var holder = await HolderAsync(ann);

        // This bid races with the kill. It is saved before it, with or without a reply, or after the failover.
        await PressAsync(ann, 120);
        auction.Kill(holder);
        await PressAsync(bo, 130);
        await PressAsync(ann, 140);

        foreach (var tab in new[] { ann, bo })
        {
            await ListsAsync(tab, AllBids);
            await tab.HoldsAsync("document.querySelector('#connection.online') !== null");
            Assert.DoesNotContain(holder, new[] { await HolderAsync(tab), await WorkerOfAsync(tab) });
        }

        return (ann, bo);
    }

    [SkippableFact]
    public async Task No_bid_is_lost_or_doubled_when_the_worker_is_killed_and_the_lot_closes_once_on_time()
    {
        SkipWithoutTools();
        await using var auction = new RunningAuction();
        await StartSampleAsync(auction);
        var (ann, bo) = await BidThroughAKillAsync(auction);
        await ann.RunAsync(CountSales);
        await bo.RunAsync(CountSales);

        await bo.RunAsync(RecordNotices);
        await RunAsync("send", "--hub", "/auction", "--user", "Bo", "--method", "notice", """["<b>Going</b> once"]""");
        await bo.HoldsAsync("notices.includes('<b>Going</b> once')");
        Assert.Matches(@"^(worker-\d~\S+  (Ann|Bo)\n){2}2 connections", await RunAsync("send", "--hub", "/auction", "--everyone", "--who"));

        await ann.HoldsAsync("document.querySelector('#leader').textContent === 'You won'");
        await bo.HoldsAsync("document.querySelector('#leader').textContent === 'Ann won'");
        var lot = await ann.RunAsync("document.querySelector('#lot').textContent");
        var state = JsonElement.Parse(await RunAsync("rooms", "show", "auction", $"lot-{lot.Split(' ')[1]}", "--json")).GetProperty("state");
        Assert.Equal(5, state.GetProperty("bidCount").GetInt32());
        Assert.InRange(state.GetProperty("closedAt").GetDateTimeOffset() - state.GetProperty("closesAt").GetDateTimeOffset(), TimeSpan.Zero, TimeSpan.FromSeconds(5));
        await ListsAsync(bo, AllBids);
        Assert.Equal(("1", "1"), (await ann.RunAsync("sales"), await bo.RunAsync("sales")));

        // The backend pushes the next item to both pages.
        await bo.RunAsync("document.querySelector('#next').click()");
        await ann.HoldsAsync($"document.querySelector('#lot').textContent !== '{lot}'");
        await PressAsync(bo, 50);
        await ListsAsync(ann, "Bo 50");

        await RunAsync("send", "--user", "Bo", "--disconnect");
        await bo.HoldsAsync("document.querySelector('#connection').textContent.endsWith('disconnected')");

        async Task<string> RunAsync(params string[] arguments)
        {
            var console = CapturedConsole.WithRealTime();
            Assert.True(await console.RunAsync([.. arguments, "--manager", auction.Manager]) == 0, console.Errors);
            return console.Output;
        }
    }

    [SkippableFact]
    [Trait("Category", "Soak")]
    public async Task A_rollout_restarts_the_workers_while_two_pages_keep_bidding_and_neither_shows_an_error()
    {
        SkipWithoutTools();
        await using var auction = new RunningAuction();
        await StartSampleAsync(auction);
        var (ann, bo) = await auction.JoinAsync();
        await PressAsync(ann, 10);
        BrowserTab[] tabs = [ann, bo];
        foreach (var tab in tabs)
            await tab.RunAsync($"({RecordNotices}, {KeepBidding})");

        var captured = CapturedConsole.WithRealTime(width: 200);
        var code = await Node.Operator.CommandLine.RunAsync(
            ["rollout", "--skip", "manager", "--manager", auction.Manager, "--", "sh", "-c", "echo restart $1 > \"$0\"", auction.Input, "{node}"],
            captured.Console with { WatchInterval = TimeSpan.FromMilliseconds(300) },
            (_, _) => throw new InvalidOperationException(),
            CancellationToken.None);
        Assert.True(code == 0 && captured.Output.Contains("node 2 of 2", StringComparison.Ordinal), captured.Output + captured.Errors);

        var bids = 1;
        foreach (var tab in tabs)
            bids += int.Parse(await tab.RunAsync("(clearInterval(bidding), pressed)"), CultureInfo.InvariantCulture);
        Assert.True(bids > 10, $"only {bids} bids");
        foreach (var tab in tabs)
        {
            // Each bid raises the price by 10.
            await tab.HoldsAsync($"document.querySelector('#price').textContent.replace(/\\D/g, '') === '{bids * 10}'");

            // A page announces a bid that takes five seconds. A busy machine can cause that once, but not each restart may.
            var notices = JsonSerializer.Deserialize<string[]>(await tab.RunAsync("JSON.stringify(notices.filter(Boolean))"))!;
            Assert.All(notices, notice => Assert.StartsWith("Still sending your bid", notice, StringComparison.Ordinal));
            Assert.True(notices.Length <= 1, string.Join('\n', notices));
        }
    }

    private static Task StartSampleAsync(RunningAuction auction) => auction.StartAsync(
        ["dotnet", Programs.Node],
        Path.Combine(Repository.Root, "samples/Auction"),
        new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name);
}
