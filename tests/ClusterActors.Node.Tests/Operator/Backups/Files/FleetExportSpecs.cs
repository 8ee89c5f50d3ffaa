using System.Collections.Concurrent;
using System.Text;
using System.Text.Json;
using ClusterActors.Node.Operator.Backups.Files;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Inventory;
using ClusterActors.Protocol.Messages;
using ClusterActors.TestSupport;
using static ClusterActors.Node.Tests.Operator.Backups.Files.ExportFiles;

namespace ClusterActors.Node.Tests.Operator.Backups.Files;

[Trait("Category", "Slow")]
[Trait("Category", "Gate")]
public sealed class FleetExportSpecs : IAsyncLifetime, IDisposable
{
    private readonly ScratchFolder _folder = new();
    private readonly MockFleet _fleet = new();

    private string FilePath => Path.Combine(_folder.Path, "fleet.backup");

    public Task InitializeAsync()
    {
        _fleet.AddWorker("a");
        _fleet.AddWorker("b");
        _fleet.Partitions = [Served("fleet/0", "a"), Served("fleet/1", "b")];
        _fleet.Page = Page;
        return Task.CompletedTask;
    }

    public async Task DisposeAsync() => await _fleet.DisposeAsync();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_file_has_every_partition_and_local_store_and_the_backup_is_recorded()
    {
        _fleet.LocalStores = [Served("a", "a"), new("gone", OriginState.Waiting) { Primary = "b", IsInCustody = true }];

        var (code, output, errors) = await _fleet.RunAsync("backup", "export", FilePath);

        Assert.Equal((0, ""), (code, errors));
        Assert.Contains(
            $"fleet store: 4 entries in 2 partitions\nlocal store a: 2 entries\nlocal store gone: 2 entries\nexport of the fleet: done, 8 entries in {FilePath}\n"
            + "The fleet store is a snapshot of one moment, ", output, StringComparison.Ordinal);
        Assert.Contains("\nEach local store is a snapshot of its own, taken between ", output, StringComparison.Ordinal);
        Assert.Equal([.. From("fleet/0", "a"), .. From("fleet/1", "b"), .. From("a", "a"), .. From("gone", "b")], await EntriesOfAsync(FilePath));
        Assert.Equal(["alice@ops-1"], _fleet.Recorded);
    }

    [Fact]
    public async Task All_partitions_pause_before_any_resumes_and_again_if_one_pause_has_ended_early()
    {
        var steps = new ConcurrentQueue<string>();
        _fleet.Pausing = (origin, step) =>
        {
            steps.Enqueue(step.GetType().Name);
            return step is BackupMessage.Resume && origin == "fleet/1" && steps.Count <= 4 ? "too late" : null;
        };

        var (code, _, errors) = await _fleet.RunAsync("backup", "export", FilePath);

        Assert.Equal((0, "", "Pause Pause Resume Resume Pause Pause Resume Resume"), (code, errors, string.Join(' ', steps)));
        Assert.True((await ExportFile.VerifyAsync(FilePath, default)).Fleet!.IsOneMoment);
    }

    [Fact]
    public async Task A_backup_that_cannot_be_one_moment_fails_and_leaves_no_file()
    {
        _fleet.Pausing = (origin, _) => origin == "fleet/1" ? "too late" : null;

        var (code, _, errors) = await _fleet.RunAsync("backup", "export", FilePath, "--wait", "0");

        Assert.Equal((1, 0, 0), (code, Directory.GetFiles(_folder.Path).Length, _fleet.Recorded.Count));
        Assert.StartsWith(
            "Cannot read all partitions at one moment. fleet/1 failed in the last attempt: too late. No file was written.", errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_link_of_a_partition_that_waits_for_its_turn_answers_pings()
    {
        _fleet.PingedPartition = "fleet/1";

        var (code, _, errors) = await _fleet.RunAsync("backup", "export", FilePath, "--wait", "0");

        Assert.Equal((0, ""), (code, errors));
    }

    [Fact]
    public async Task A_partition_without_a_primary_fails_the_backup_and_pauses_no_other()
    {
        _fleet.Partitions = [Served("fleet/0", "a"), new("fleet/1", OriginState.Waiting)];
        var hasPaused = false;
        _fleet.Pausing = (_, _) =>
        {
            hasPaused = true;
            return null;
        };

        var (code, _, errors) = await _fleet.RunAsync("backup", "export", FilePath, "--wait", "0");

        Assert.Equal((1, false), (code, hasPaused));
        Assert.StartsWith("Cannot read fleet/1: it has no reachable primary. No file was written.", errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task All_partitions_are_read_again_if_one_moves(bool isLinkLost)
    {
        var pauses = 0;
        _fleet.Pausing = (origin, step) =>
        {
            if (origin == "fleet/0" && step is BackupMessage.Pause)
                pauses++;
            return null;
        };
        _fleet.Page = (node, origin, after) =>
        {
            if ((node, origin, after) != ("b", "fleet/1", "k1"))
                return Page(node, origin, after);
            _fleet.Partitions = [Served("fleet/0", "a"), Served("fleet/1", "a")];
            return isLinkLost ? throw new IOException() : Records(("only-at-the-old-primary", new byte[500], 0));
        };

        Assert.Equal(0, (await _fleet.RunAsync("backup", "export", FilePath)).Code);

        Assert.Equal([.. From("fleet/0", "a"), .. From("fleet/1", "a")], await EntriesOfAsync(FilePath));
        Assert.Equal(2, pauses);
    }

    [Fact]
    public async Task A_store_without_a_primary_fails_the_backup_until_it_is_skipped()
    {
        _fleet.LocalStores = [new("gone", OriginState.Waiting) { Primary = "gone", Problem = "gone is lost", Action = "Adopt it" }];

        var failed = await _fleet.RunAsync("backup", "export", FilePath, "--wait", "0");
        Assert.Equal(
            (1, "Cannot read gone: gone is lost. Adopt it. No file was written. Fix the problem, or use --skip gone for a backup without it.\n"), (failed.Code, failed.Errors));
        Assert.Empty(Directory.GetFiles(_folder.Path));
        Assert.StartsWith("--skip gnoe: the fleet has no such", (await _fleet.RunAsync("backup", "export", FilePath, "--skip", "gnoe")).Errors, StringComparison.Ordinal);

        var (code, output, errors) = await _fleet.RunAsync("backup", "export", FilePath, "--skip", "gone", "--json");
        Assert.Equal((0, "The file lacks gone, so it does not count as the fleet's last backup.\n"), (code, errors));
        var json = JsonElement.Parse(output);
        Assert.Equal((4, false, """["gone"]"""), (json.GetProperty("count").GetInt32(), json.GetProperty("recorded").GetBoolean(), json.GetProperty("skipped").GetRawText()));
        Assert.Empty(_fleet.Recorded);
        Assert.Contains("gone: not in the file, because the export skipped it\n", (await _fleet.RunAsync("backup", "import", FilePath, "--dry-run")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_secret_is_reported_without_waiting()
    {
        await WriteFleetAsync(FilePath + "2", ("fleet/0", [("a", "1", 0)]));
        _fleet.NeedsSecret = true;

        var (export, import) = (await _fleet.RunAsync("backup", "export", FilePath), await _fleet.RunAsync("backup", "import", FilePath + "2"));

        Assert.Equal((1, 1), (export.Code, import.Code));
        Assert.EndsWith("refused (not-authorized): use --secret-file.\n", export.Errors, StringComparison.Ordinal);
        Assert.StartsWith("Cannot import into the fleet store. The worker at ", import.Errors, StringComparison.Ordinal);
    }

    private static StoreView Served(string name, string primary) => new(name, OriginState.Serving) { Primary = primary };

    // Each store has two pages, and its values name the worker that sent them.
    private static ReadOnlyMemory<byte> Page(string node, string origin, string after) => after switch
    {
        "" => Records(("k1", Encoding.UTF8.GetBytes(node), 0)),
        "k1" => Records(("k2", Encoding.UTF8.GetBytes(node), 77)),
        _ => default,
    };

    private static (string, string, string, long)[] From(string store, string node) => [(store, "k1", node, 0), (store, "k2", node, 77)];
}
