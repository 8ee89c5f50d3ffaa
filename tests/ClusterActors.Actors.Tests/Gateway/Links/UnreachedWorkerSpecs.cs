using System.Diagnostics;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.Core;

namespace ClusterActors.Actors.Tests.Gateway.Links;

/// <summary>A worker whose address takes no connection, beside one with a higher load that does (PROTOCOL.md section 4.2).</summary>
public sealed class UnreachedWorkerSpecs : IAsyncLifetime
{
    private static readonly string KeyOfFar = Enumerable.Range(0, 100).Select(n => $"key-{n}").First(key =>
        Rendezvous.Score(Rendezvous.Hash(key), Rendezvous.Hash("far")) > Rendezvous.Score(Rendezvous.Hash(key), Rendezvous.Hash("near")));

    private TestNode? _manager;
    private TestNode? _worker;
    private FramePeer? _far;

    private int Port => _manager!.ClusterPort;

    public async Task InitializeAsync()
    {
        _manager = await TestNode.StartManagerAsync("report.interval = 500ms");
        _worker = await TestNode.StartWorkerAsync([Port], "node = near, worker.maxClientCount = 1000");
        _far = await FramePeer.OpenAsync(Port, host: "127.0.0.1:9999");
        await ReportAsync();
        await Fleet.ShowsAsync(Port, "near", "up");
    }

    public async Task DisposeAsync()
    {
        _far!.Dispose();
        await _worker!.DisposeAsync();
        await _manager!.DisposeAsync();
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_client_that_avoids_an_unreachable_worker_gets_another_and_the_status_notes_the_problem()
    {
        using var asker = await FramePeer.OpenAsync(Port);
        var notes = "";
        for (var watch = Stopwatch.StartNew(); notes.Length == 0 && watch.Elapsed < Eventually.Limit;)
        {
            // Somebody is sent there by the key and never arrives; somebody else says so at once.
            await ReportAsync();
            await asker.AskAsync($"action=0&key={KeyOfFar}");
            var other = await asker.AskAsync($"action=0&key={KeyOfFar}&avoid=far");
            Assert.Equal("near", other["node"]);
            using (await FramePeer.OpenAsync(_worker!.BusinessPort, lease: other["lease"]))
                await Task.Delay(50);
            if ((await Fleet.FindAsync(Port, "far"))?.TryGetProperty("notes", out var told) == true)
                notes = told[0].GetString()!;
        }

        Assert.Matches(@"^unreached: none of its last \d+ leases was claimed, .* 127\.0\.0\.1:9\?$", notes);
        await _manager!.HasLoggedAsync("clients do not seem to reach server far at 127.0.0.1:9");
    }

    // Port 9 of this machine: nobody listens there.
    private Task<Parameters> ReportAsync() => _far!.AskAsync("action=1&node=far&port=9&maxClientCount=10000&role=1");
}
