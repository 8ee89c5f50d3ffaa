using ClusterActors.Testing;
using ClusterActors.TestSupport;

namespace ClusterActors.Node.Tests.Testing;

public sealed class EvidenceSpecs : IDisposable
{
    private readonly TemporaryFiles _files = new();

    private string Folder => Path.Combine(_files.Root, "evidence");

    public void Dispose() => _files.Dispose();

    [Fact]
    public void A_failed_test_keeps_the_whole_log_of_a_shared_node_and_lists_only_its_own_warnings()
    {
        using (var evidence = new Evidence(Folder))
        {
            var log = Evidence.OpenLog("../worker 1");
            evidence.BeginTest("passes");
            log("[WARNING] earlier");
            evidence.BeginTest("fails");
            Array.ForEach(["[INFO] fine", "warn: Category[0]", "      The disk is full."], log);
            Assert.EndsWith(Path.Combine(Folder, "02-fails"), evidence.Fail("Expected 2"), StringComparison.Ordinal);
        }

        Assert.Matches("(?s)earlier.*fine.*disk is full", Read("*worker_1.log"));
        Assert.Matches(@"\A.*warn: .*\n.*The disk is full\.\s*\z", Read("warnings.txt"));
        Assert.Matches(@"longest stall of the machine took \d+ ms.*\nExpected 2", Read("failure.txt"));
    }

    [Fact]
    public void Half_of_a_surrogate_pair_is_written_as_a_replacement_character()
    {
        using var evidence = new Evidence(Folder);

        Evidence.OpenLog("worker")("[WARNING] a\ud83db");
        evidence.Fail("Actual: a\ud83db");

        Assert.All(["*.log", "warnings.txt", "failure.txt"], file => Assert.Contains("a\ufffdb", Read(file), StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_logs_of_processes_and_hosts_are_on_disk_during_a_test_and_are_deleted_if_it_passes()
    {
        Requires.Linux("echo");
        using (new Evidence(Folder))
        {
            using var process = Tools.Start("echo", _files.Root, "node=first");
            process.BeginOutputReadLine();
            await process.WaitForExitAsync();
            await using var fleet = await TestFleet.StartAsync(workers: 0);

            Assert.Matches(@"\n\S+ node=first\n", Read("*-first.log"));
            await Eventually.HoldsAsync(() => Read("*-node.log").Contains("[INFO]", StringComparison.Ordinal), "the manager's log is on disk");
        }

        Assert.False(Directory.Exists(Folder));
    }

    private string Read(string pattern) => string.Concat(Directory.GetFiles(Folder, pattern, SearchOption.AllDirectories).Select(File.ReadAllText));
}
