namespace ClusterActors.FleetTests.Nodes;

/// <summary>The samples do what they say.</summary>
public static class SampleSpecs
{
    // It runs without ASP.NET Core, whose parts are not among the published programs, so it is started where it was built.
    private static readonly string Sketch = Programs.Built("samples/Sketch");

    [Fact]
    public static async Task The_Notes_sample_hosts_its_own_node_and_stores_notes()
    {
        var port = FreePort.Next();
        await using var node = await NodeProcess.RunProgramAsync(
            Programs.Published("Notes"),
            "node=notes-1", "port=[0]", $"clustersPort={port}", $"clustersServer=[\"127.0.0.1:{port}\"]", "store.reserve=0", "backup.copies=0");
        await using var client = await TextClient.ConnectAsync(node);
        Assert.Equal("Commands: put NAME TEXT, get NAME, or ask NODE NAME", await client.ReceiveAsync());

        // The news goes to every client at once, this one included; the answer follows when the handler has returned.
        Assert.Equal("Bo has a new note.", await client.AskAsync("put Bo call me"));
        Assert.Equal("Saved.", await client.ReceiveAsync());
        Assert.Equal("call me", await client.AskAsync("get Bo"));
        await Fleet.SeesAsync(node.Manager, "notes-1", Protocol.Messages.ServerState.Up);
        Assert.Equal("notes-1 replied: call me", await client.AskAsync("ask notes-1 Bo"));
        Assert.Equal("There is no note for Al.", await client.AskAsync("get Al"));

        node.Send(Signal.Terminate);

        Assert.Equal(0, await node.EndAsync());
    }

    [SkippableFact]
    public static async Task The_Sketch_sample_works_for_players_on_two_workers()
    {
        Skip.IfNot(Browser.IsThere, "needs chromium");
        string[] page = ["port=[0]", "worker.page=sketch.html"];
        await using var first = await NodeProcess.RunHostAsync(Sketch, ["node=sketch-1", "clustersPort=0", "clustersServer=[]", .. page]);
        await using var second = await NodeProcess.RunHostAsync(
            Sketch, ["node=sketch-2", "clustersRole=1", "clustersPort=0", $"clustersServer=[\"{first.Manager}\"]", .. page]);
        await Fleet.SeesAsync(first.Manager, "sketch-2", Protocol.Messages.ServerState.Up);
        await using var browser = Browser.Start();
        using var ann = await JoinAsync(first, "Ann");
        using var bo = await JoinAsync(second, "Bo");
        await ann.HoldsAsync("document.getElementById('people').textContent === 'AnnBo'");

        await ann.RunAsync("document.getElementById('big').click()");
        await ann.HoldsAsync("document.getElementById('hint').textContent.length > 2");
        var word = await ann.RunAsync("document.getElementById('hint').textContent");
        await bo.HoldsAsync($"document.getElementById('hint').textContent === '{new string('_', word.Length)}'");
        await ann.RunAsync("say({ line: [100, 100, 900, 100], color: '#e03131' })");
        await bo.HoldsAsync("ink.getImageData(500, 100, 1, 1).data[0] === 0xe0");
        using var late = await JoinAsync(second, "Cy");
        await late.HoldsAsync("ink.getImageData(500, 100, 1, 1).data[0] === 0xe0");

        await GuessAsync(bo, "a cat?");
        await ann.HoldsAsync("document.getElementById('news').textContent.includes('a cat?')");
        await GuessAsync(bo, word.ToUpperInvariant());

        // Whoever finds it draws next, with a star.
        await ann.HoldsAsync("document.querySelector('.draws')?.textContent === 'Bo ★1'");
        await bo.HoldsAsync("!document.getElementById('colors').hidden");

        async Task<BrowserTab> JoinAsync(NodeProcess worker, string name)
        {
            var tab = await browser.OpenAsync($"http://127.0.0.1:{worker.BusinessPorts[0]}/");
            await tab.RunAsync($"document.getElementById('name').value = '{name}'");
            await tab.RunAsync("document.getElementById('join').requestSubmit()");
            await tab.HoldsAsync("document.getElementById('state').textContent === 'tea'");
            return tab;
        }

        static async Task GuessAsync(BrowserTab tab, string guess)
        {
            await tab.RunAsync($"document.getElementById('guess').value = '{guess}'");
            await tab.RunAsync("document.getElementById('try').requestSubmit()");
        }
    }
}
